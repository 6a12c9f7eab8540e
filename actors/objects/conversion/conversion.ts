// Converts custom resources from their stored version to another version.
//
// Without a conversion webhook, versions differ only by their schemas. With one, the objects that it has not converted
// before are sent to it in batches.

import type { WebhookClientConfig } from 'kubernetes-types/apiextensions/v1.d.ts';
import { failed, ok, randomUuid, SkeinError } from '../../../runtime/index.ts';
import type { Random, Result } from '../../../runtime/index.ts';
import { apiVersionOf } from '../../kinds/kind-table.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { asDefined, type ServedKind } from '../../kinds/served-kinds.ts';
import { createBoundedCache } from '../../values/bounded-cache.ts';
import { readReview, reviewOf } from './conversion-review.ts';

const TIMEOUT_MS = 30_000;
/** The maximum size of one request: a response of the same size is far below the limit for webhook responses. */
const REQUEST_LENGTH_LIMIT = 1024 * 1024;
/** The size of the converted objects that are cached, in characters of JSON. */
const CONVERTED_LENGTH_LIMIT = 16 * 1024 * 1024;

export interface WebhookRequest {
  /** The webhook's id. Each webhook has its own queue, so that calls do not wait for another webhook. */
  readonly id: string;
  readonly client: WebhookClientConfig;
  readonly body: string;
  readonly timeoutMs: number;
}

export type CallConverter = (
  request: WebhookRequest,
) => Promise<Result<{ readonly status: number; readonly body: Buffer }>>;

/** Returns the objects in the version of `kind`, in the same order. Errors: unavailable, with the reason. */
export type Convert = (
  kind: ServedKind,
  objects: readonly KubernetesObject[],
) => Promise<Result<readonly KubernetesObject[]>>;

/** Whether the object needs a conversion webhook before it can be served as this kind. */
export const needsConverter = (
  { converter, names }: ServedKind,
  { apiVersion }: KubernetesObject,
): boolean => converter !== undefined && apiVersion !== apiVersionOf(names);

function* inParts(objects: readonly KubernetesObject[]): Generator<readonly KubernetesObject[]> {
  let part: KubernetesObject[] = [];
  let length = 0;
  for (const object of objects) {
    const more = JSON.stringify(object).length;
    if (part.length > 0 && length + more > REQUEST_LENGTH_LIMIT) {
      yield part;
      part = [];
      length = 0;
    }
    part.push(object);
    length += more;
  }
  if (part.length > 0) yield part;
}

/** Called after each call to a definition's conversion webhook, with the reason if it failed. */
export type ConverterListener = (definition: string, failure: string | undefined) => void;

export function createConversion(
  ask: CallConverter,
  random: Random,
  onCall: ConverterListener = () => undefined,
): Convert {
  const converted = createBoundedCache<{
    readonly object: KubernetesObject;
    readonly length: number;
  }>(CONVERTED_LENGTH_LIMIT, ({ length }) => length);

  const askFor = async (
    kind: ServedKind,
    objects: readonly KubernetesObject[],
  ): Promise<Result<readonly KubernetesObject[]>> => {
    const { conversionReviewVersions, clientConfig } = kind.converter!;
    const request = {
      uid: randomUuid(random),
      reviewVersions: conversionReviewVersions,
      apiVersion: apiVersionOf(kind.names),
      objects,
    };
    const body = reviewOf(request);
    if (!body.ok) return body;
    const client = clientConfig ?? {};
    const id = `conversion ${kind.id}`;
    const response = await ask({ id, client, body: body.value, timeoutMs: TIMEOUT_MS });
    if (!response.ok) return response;
    const { status } = response.value;
    if (status !== 200)
      return failed(new SkeinError('unavailable', `it responded with status ${status}`));
    return readReview(request, response.value.body.toString());
  };

  return async (kind, objects) => {
    const { id, names, definedAt } = kind;
    const apiVersion = apiVersionOf(names);
    const isThere = (object: KubernetesObject): boolean => object.apiVersion === apiVersion;
    const shaped = (object: KubernetesObject): KubernetesObject =>
      asDefined(kind, { ...object, kind: names.kind, apiVersion });
    if (kind.converter === undefined) {
      return ok(objects.map((object) => (isThere(object) ? object : shaped(object))));
    }
    /** The object's key in the conversion cache; undefined for an object that is not stored yet. */
    const markOf = ({ metadata }: KubernetesObject): string | undefined =>
      metadata?.resourceVersion === undefined
        ? undefined
        : `${id} ${metadata.uid} ${metadata.resourceVersion} ${apiVersion} ${definedAt}`;
    const results = objects.map((object) => {
      if (!needsConverter(kind, object)) return object;
      const mark = markOf(object);
      return mark === undefined ? undefined : converted.get(mark)?.object;
    });
    const open = results.flatMap((result, at) => (result === undefined ? [at] : []));
    let next = 0;
    for (const part of inParts(open.map((at) => objects[at]!))) {
      const response = await askFor(kind, part);
      onCall(id, response.ok ? undefined : response.error.message);
      if (!response.ok) {
        const why = `conversion webhook for ${id} failed: ${response.error.message}`;
        return failed(new SkeinError('unavailable', why));
      }
      for (const object of response.value.map(shaped)) {
        const at = open[next++]!;
        results[at] = object;
        const mark = markOf(objects[at]!);
        if (mark !== undefined)
          converted.set(mark, { object, length: JSON.stringify(object).length });
      }
    }
    return ok(results.map((result) => result!));
  };
}
