// Content negotiation: encodes responses, including errors, as the client asks. Falls back to JSON.

import { isLargeForYaml, isObject, writeYaml, yamlPieces } from '../../runtime/index.ts';
import { encodeObject } from './protobuf/frames.ts';
import { CONTENT_TYPES, encodingOf } from './request/accept.ts';
import { bodyOf, type ApiResponse } from './request/api-request.ts';

/** Long protobuf lists are already encoded, since their items are cached. */
export function inAskedForm(accept: string | undefined, response: ApiResponse): ApiResponse {
  if (response.type !== 'json' && response.type !== 'list') return response;
  const answered = response.type === 'json' ? response.body : response.head;
  if (!isObject(answered) || typeof answered['kind'] !== 'string') return response;
  // The list of the core group's versions has no apiVersion in JSON.
  const { kind, apiVersion = 'v1' } = answered as { kind: string; apiVersion?: string };
  const encoding = encodingOf(accept, { apiVersion, kind }) ?? 'json';
  if (encoding === 'json') return response;
  const { status } = response;
  const type = String(response.headers['content-type']);
  const headers = {
    ...response.headers,
    'content-type': type.replace(CONTENT_TYPES.json, CONTENT_TYPES[encoding]),
  };
  if (encoding === 'protobuf') {
    const whole = bodyOf(response) as object;
    return { type: 'bytes', status, headers, bytes: encodeObject({ ...whole, apiVersion, kind }) };
  }
  if (response.type === 'list') return { ...response, headers, isYaml: true };
  return isLargeForYaml(answered)
    ? { type: 'pieces', status, headers, chunks: encoded(yamlPieces(answered)) }
    : { type: 'text', status, headers, text: writeYaml(answered) };
}

function* encoded(texts: Iterable<string>): Generator<Uint8Array> {
  for (const text of texts) yield Buffer.from(text);
}
