// AdmissionReview: builds the request to a webhook and parses its response. Pure.

import type { ServedKind } from '../../kinds/served-kinds.ts';
import { describeRequest, type AdmissionRequest, type Refusal } from '../admission-request.ts';
import { shown } from '../presented-object.ts';
import { isObject, parseJson, withInt64Bounds } from '../../../runtime/index.ts';

const GROUP = 'admission.k8s.io';
const KIND = 'AdmissionReview';

type Json = Readonly<Record<string, unknown>>;
/** Drops fields that are empty strings, as Go's `omitempty` does. */
const withoutEmpty = (fields: Json): Json =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ''));

export function reviewOf(
  request: AdmissionRequest,
  form: ServedKind,
  version: string,
  uid: string,
): string {
  const { userInfo, ...fields } = describeRequest(request, form);
  return withInt64Bounds(
    JSON.stringify({
      kind: KIND,
      apiVersion: `${GROUP}/${version}`,
      request: {
        uid,
        ...withoutEmpty({ ...fields, userInfo: withoutEmpty(userInfo) }),
        object: shown(request, form, request.object) ?? null,
        oldObject: shown(request, form, request.old) ?? null,
      },
    }),
  );
}

export interface WebhookResponse {
  readonly isAllowed: boolean;
  /** The operations of a JSON patch. */
  readonly patch: unknown;
  readonly result: Json;
  readonly warnings: readonly string[];
  readonly annotations: Readonly<Record<string, string>>;
}

export interface Expected {
  readonly version: string;
  readonly uid: string;
  /** Whether the webhook may change the object. */
  readonly mayPatch: boolean;
}

/** Throws an error that says what is wrong with the response. */
export function readReview(body: string, { version, uid, mayPatch }: Expected): WebhookResponse {
  const review = parseJson(body);
  if (review === undefined) throw new Error('it is not JSON');
  const response = isObject(review) ? review['response'] : undefined;
  if (!isObject(review) || !isObject(response)) throw new Error('webhook response was absent');
  if (version === 'v1') checkIdentity(review, response, uid);
  const { patch = '', patchType } = response;
  if (!mayPatch && patch !== '') {
    throw new Error('validating webhook may not return response.patch');
  }
  if (!mayPatch && patchType !== undefined) {
    throw new Error('validating webhook may not return response.patchType');
  }
  return {
    isAllowed: response['allowed'] === true,
    patch: patch === '' ? undefined : readPatch(patch, patchType, version),
    result: isObject(response['status']) ? response['status'] : {},
    warnings: texts(response['warnings']),
    annotations: isObject(response['auditAnnotations'])
      ? (response['auditAnnotations'] as Record<string, string>)
      : {},
  };
}

const texts = (value: unknown): readonly string[] =>
  Array.isArray(value) ? value.filter((one) => typeof one === 'string') : [];

function checkIdentity(review: Json, response: Json, uid: string): void {
  if (response['uid'] !== uid) {
    const given = JSON.stringify(response['uid'] ?? '');
    throw new Error(`expected response.uid=${JSON.stringify(uid)}, got ${given}`);
  }
  const [apiVersion, kind] = [review['apiVersion'] ?? '', review['kind'] ?? ''] as string[];
  if (apiVersion === `${GROUP}/v1` && kind === KIND) return;
  throw new Error(
    `expected webhook response of ${GROUP}/v1, Kind=${KIND}, got ${apiVersion}, Kind=${kind}`,
  );
}

function readPatch(patch: unknown, patchType: unknown, version: string): unknown {
  if (version === 'v1' && patchType === undefined) {
    throw new Error('webhook returned response.patch but not response.patchType');
  }
  if (version === 'v1' && patchType !== 'JSONPatch') {
    throw new Error(`webhook returned invalid response.patchType of ${JSON.stringify(patchType)}`);
  }
  try {
    return JSON.parse(Buffer.from(String(patch), 'base64').toString());
  } catch {
    throw new Error('response.patch is not a JSON patch in base64');
  }
}

/** The refusal of a webhook, which may choose the status code and the message. */
export function refusalOf(name: string, result: Json): Refusal {
  const { code, reason = '', message = '', details } = result;
  const by = `admission webhook ${JSON.stringify(name)} denied the request`;
  const why = message === '' ? reason : message;
  return {
    code: typeof code === 'number' && code >= 400 && code < 600 ? code : 400,
    reason: String(reason),
    message: why === '' ? `${by} without explanation` : `${by}: ${String(why)}`,
    ...(isObject(details) && { details }),
  };
}
