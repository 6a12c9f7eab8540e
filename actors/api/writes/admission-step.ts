// The admission step of a write: runs webhooks and policies on the object before it is committed.
//
//   make or decide --> does a webhook or policy match? --no--> committed
//                          | yes: with the newest data
//                      mutate --> prepared again, by all rules --> validate --> committed

import { ADMISSION_TIMEOUT_MS } from '../../admission/admission.ts';
import {
  isRefusal,
  type AdmissionRequest,
  type GroupVersionKind,
  type Operation,
  type Refusal,
} from '../../admission/admission-request.ts';
import type { Complete } from '../../admission/mutation-rounds.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import type { Exchange } from '../exchange.ts';
import type { JsonObject } from '../request/json-object.ts';
import { isDryRun } from '../request/parameters.ts';
import { StatusError } from '../status.ts';
import { apiWarning } from '../warning-codes.ts';

const OPTIONS = {
  create: 'CreateOptions',
  update: 'UpdateOptions',
  patch: 'PatchOptions',
  delete: 'DeleteOptions',
  deletecollection: 'DeleteOptions',
} as const;

const errorOf = ({ code, reason, message, details }: Refusal): StatusError =>
  new StatusError(code, reason, message, details);

/** Throws the result if it is a refusal, and otherwise returns it. */
function unrefused<T extends object | undefined>(result: T | Refusal): T {
  if (result !== undefined && isRefusal(result)) throw errorOf(result);
  return result;
}

function optionsOf({ route, request }: Exchange): object {
  const kind = OPTIONS[route.verb as keyof typeof OPTIONS] ?? OPTIONS.create;
  const said = (name: string) => {
    const value = request.query.get(name);
    return value === null || value === '' ? {} : { [name]: value };
  };
  const dryRun = request.query.getAll('dryRun');
  return {
    kind,
    apiVersion: 'meta.k8s.io/v1',
    ...(dryRun.length > 0 && { dryRun }),
    ...said('fieldManager'),
    ...said('fieldValidation'),
  };
}

/** The deadline for a request's webhook calls, across all its attempts. */
export const admissionDeadline = ({ gateway }: Exchange): number =>
  gateway.clock.monotonicMs() + ADMISSION_TIMEOUT_MS;

export interface Asked {
  readonly operation: Operation;
  readonly object: KubernetesObject | undefined;
  readonly old: KubernetesObject | undefined;
  readonly other?: GroupVersionKind | undefined;
  readonly untilMs: number;
}

function requestOf(exchange: Exchange, asked: Asked): AdmissionRequest {
  const { definition, route, user, request, warnings, annotations, releaseSeat } = exchange;
  const { operation, object, old, other, untilMs } = asked;
  return {
    operation,
    served: definition,
    subresource: route.subresource,
    ...(other !== undefined && { other }),
    namespace: route.namespace,
    name: route.name === '' ? (object?.metadata?.name ?? '') : route.name,
    user,
    options: operation === 'CONNECT' ? null : optionsOf(exchange),
    isDryRun: isDryRun(request.query.getAll('dryRun')),
    object,
    old,
    untilMs,
    observer: {
      warn: (text) => void warnings.push(apiWarning('as-in-kubernetes', text)),
      annotate: (key, value) => void annotations.set(key, value),
      waits: releaseSeat,
    },
  };
}

/** Whether any webhook or policy could match writes of this kind. */
export const mayNeedAdmission = ({ gateway, definition }: Exchange): boolean =>
  gateway.admission.isNeeded(definition.id);

/** Whether a webhook or a policy matches this write. */
export const needsAdmission = (exchange: Exchange, asked: Asked): boolean =>
  exchange.gateway.admission.concerns(requestOf(exchange, asked));

/** The object after all webhooks and policies. Throws their refusals, and the errors of `check`. */
export async function runAdmission(
  exchange: Exchange,
  asked: Asked,
  complete: Complete,
  check: (changed: KubernetesObject) => KubernetesObject,
): Promise<KubernetesObject | undefined> {
  const { admission } = exchange.gateway;
  const request = requestOf(exchange, asked);
  const changed = unrefused(await admission.mutate(request, complete));
  const object = changed === undefined ? undefined : check(changed);
  unrefused(await admission.validate({ ...request, object }));
  return object;
}

/**
 * Runs admission on a value that is not an object of the kind, such as a Binding or exec options. May mutate the value.
 */
export async function admitOther(
  exchange: Exchange,
  operation: 'CONNECT' | 'CREATE',
  other: GroupVersionKind,
  body: JsonObject,
): Promise<JsonObject> {
  const { group, version, kind } = other;
  const apiVersion = group === '' ? version : `${group}/${version}`;
  const { namespace, name } = exchange.route;
  const metadata = { name, namespace, ...(body['metadata'] as object | undefined) };
  const object = {
    apiVersion,
    kind,
    ...body,
    ...(operation === 'CREATE' && { metadata }),
  } as KubernetesObject;
  const asked = { operation, object, old: undefined, other, untilMs: admissionDeadline(exchange) };
  if (!mayNeedAdmission(exchange) || !needsAdmission(exchange, asked)) return body;
  const same = (made: KubernetesObject): KubernetesObject => made;
  return (await runAdmission(exchange, asked, same, same)) as JsonObject;
}

/** An object that may be invalid, with its validation error. */
export interface Draft {
  readonly object: KubernetesObject;
  readonly error?: StatusError;
}

/**
 * Builds an object. If webhooks or policies exist, an invalid object is kept as a draft, because they may add the
 * missing fields.
 */
export function draft(exchange: Exchange, make: (exchange: Exchange) => KubernetesObject): Draft {
  try {
    return { object: make(exchange) };
  } catch (error) {
    const isInvalid = error instanceof StatusError && error.status.reason === 'Invalid';
    if (!isInvalid || !mayNeedAdmission(exchange)) throw error;
    return { object: make({ ...exchange, isDraft: true }), error };
  }
}

/** Calls `work`, and returns a thrown refusal as a value. */
export function returned(work: () => KubernetesObject): KubernetesObject | Refusal {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    const { code, reason = '', message = '', details } = error.status;
    return { code, reason, message, ...(details !== undefined && { details }) };
  }
}
