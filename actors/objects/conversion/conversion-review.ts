// ConversionReview: builds the request to a conversion webhook and validates its response. Pure.

import { failedWith, isObject, ok, parseJson, withInt64Bounds } from '../../../runtime/index.ts';
import type { Result } from '../../../runtime/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';

/** The supported ConversionReview versions, in order of preference. The fields used here are the same in both. */
const REVIEW_VERSIONS = ['v1', 'v1beta1'] as const;

export interface ConversionRequest {
  readonly uid: string;
  /** The ConversionReview versions that the webhook understands. */
  readonly reviewVersions: readonly string[];
  readonly apiVersion: string;
  readonly objects: readonly KubernetesObject[];
}

const wrong = (why: string): Result<never> => failedWith('unavailable', why);

/** The body of the request. */
export function reviewOf(request: ConversionRequest): Result<string> {
  const { uid, reviewVersions, apiVersion, objects } = request;
  const version = REVIEW_VERSIONS.find((one) => reviewVersions.includes(one));
  if (version === undefined) {
    return wrong(`it supports ${reviewVersions.join(', ')}; v1 or v1beta1 is needed`);
  }
  return ok(
    withInt64Bounds(
      JSON.stringify({
        kind: 'ConversionReview',
        apiVersion: `apiextensions.k8s.io/${version}`,
        request: { uid, desiredAPIVersion: apiVersion, objects },
      }),
    ),
  );
}

/** The converted objects. A webhook may change labels and annotations, but no other metadata. */
export function readReview(
  { uid, apiVersion, objects }: ConversionRequest,
  body: string,
): Result<readonly KubernetesObject[]> {
  const parsed = parseJson(body);
  if (parsed === undefined) return wrong('the response is not JSON');
  const response = isObject(parsed) ? parsed['response'] : undefined;
  if (!isObject(response)) return wrong('the ConversionReview has no response');
  if (response['uid'] !== uid) return wrong('the response has the uid of another request');
  const result = isObject(response['result']) ? response['result'] : {};
  if (result['status'] !== 'Success') {
    const message = result['message'];
    return wrong(typeof message === 'string' ? message : 'the response gives no reason');
  }
  const converted = response['convertedObjects'];
  if (!Array.isArray(converted) || converted.length !== objects.length) {
    return wrong(`expected ${objects.length} converted objects`);
  }
  const settled: KubernetesObject[] = [];
  for (const [i, object] of converted.entries()) {
    const original = objects[i]!;
    if (!isObject(object) || object['apiVersion'] !== apiVersion) {
      return wrong(`converted object ${i} is not of ${apiVersion}`);
    }
    if (object['kind'] !== original.kind) return wrong(`converted object ${i} has another kind`);
    settled.push({ ...object, metadata: metadataOf(object, original) });
  }
  return ok(settled);
}

function metadataOf(
  { metadata }: KubernetesObject,
  original: KubernetesObject,
): NonNullable<KubernetesObject['metadata']> {
  const { labels: _labels, annotations: _annotations, ...retained } = original.metadata ?? {};
  return {
    ...retained,
    ...(metadata?.labels === undefined ? {} : { labels: metadata.labels }),
    ...(metadata?.annotations === undefined ? {} : { annotations: metadata.annotations }),
  };
}
