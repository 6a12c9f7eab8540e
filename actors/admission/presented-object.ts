// Converts an object to the version that a webhook or a policy asked for, and converts the mutated object back.

import { apiVersionOf } from '../kinds/kind-table.ts';
import type { KubernetesObject } from '../kinds/kinds.ts';
import { asServed, readServed, type ServedKind } from '../kinds/served-kinds.ts';
import { needsConverter, type Convert } from '../objects/conversion/conversion.ts';
import { internalError, type AdmissionRequest, type Refusal } from './admission-request.ts';

export function shown(
  { other }: Pick<AdmissionRequest, 'other'>,
  form: ServedKind,
  object: KubernetesObject | undefined,
): KubernetesObject | undefined {
  if (object === undefined || other !== undefined) return object;
  const served = asServed(form, object);
  if (served.kind !== undefined && served.apiVersion !== undefined) return served;
  // Controllers omit the fields that the store adds, and webhooks could not read the object without them.
  return { ...served, apiVersion: apiVersionOf(form.names), kind: form.names.kind };
}

/** The object as it would be stored, with its defaults. Throws an error that says why it cannot be read. */
export function taken(
  { other }: Pick<AdmissionRequest, 'other'>,
  form: ServedKind,
  changed: unknown,
): KubernetesObject {
  if (typeof changed !== 'object' || changed === null) {
    throw new Error('the result of the mutation is not an object');
  }
  if (other !== undefined) return changed;
  const read = readServed(form, changed, 'Ignore', false);
  if (!read.ok) throw new Error(read.message);
  const object = structuredClone(read.object) as KubernetesObject;
  form.stored.strategy.setDefaults(object);
  return object;
}

/** The request with its objects in the version of `form`, for kinds that need a conversion webhook. */
export async function convertedRequest(
  convert: Convert,
  request: AdmissionRequest,
  form: ServedKind,
): Promise<AdmissionRequest | Refusal> {
  const { object, old, other } = request;
  const given = [object, old].filter((one) => one !== undefined);
  const isAsItIs = other !== undefined || !given.some((one) => needsConverter(form, one));
  if (isAsItIs) return request;
  const result = await convert(form, given);
  if (!result.ok) return internalError(result.error.message);
  const found = (one: KubernetesObject | undefined): KubernetesObject | undefined =>
    one === undefined ? undefined : result.value[given.indexOf(one)];
  return { ...request, object: found(object), old: found(old) };
}

/** Converts a mutated object back to the API version in which it is written. */
export async function convertedBack(
  convert: Convert,
  { served, other }: AdmissionRequest,
  changed: KubernetesObject,
): Promise<KubernetesObject | Refusal> {
  if (other !== undefined || !needsConverter(served, changed)) return changed;
  const result = await convert(served, [changed]);
  return result.ok ? result.value[0]! : internalError(result.error.message);
}
