// Decodes a request body into a plain object.

import { decodeText, isObject, readJson, readYamlContent } from '../../../runtime/index.ts';
import type { JsonObject } from './json-object.ts';
import { decodeProtobuf } from '../protobuf/decode.ts';
import { PROTOBUF_TYPE } from '../protobuf/messages.ts';
import { badRequest, tooLarge, unsupportedMediaType } from '../status.ts';
import { checkJsonText, checkShape, SHAPE_LIMITS, type Shape } from './body-shape.ts';

/** The largest body in bytes, as in Kubernetes. */
export const BODY_LIMIT_BYTES = 3 * 1024 * 1024;

/** The most values that the aliases of a YAML body may stand for. */
export const ALIASED_VALUES_LIMIT = 20_000;

/** The media type of a Content-Type header, without parameters. */
export const mediaTypeOf = (header: string | undefined): string =>
  (header ?? '').split(';', 1)[0]!.trim().toLowerCase();

/** Decodes a body as text. Throws 400 if the bytes are not valid text. */
export function textOf(body: Uint8Array): string {
  const text = decodeText(body);
  if (!text.ok) throw badRequest(`the body cannot be read: ${text.error.message}`);
  return text.value;
}

function parseJson(text: string, limits: Shape): unknown {
  // Each value takes two characters at least, so a short text is harmless.
  if (text.length > 2 * limits.keys) checkJsonText(text, limits);
  try {
    return JSON.parse(text);
  } catch (error) {
    throw badRequest(`the body is not valid JSON: ${(error as Error).message}`);
  }
}

const repetitions = new WeakMap<Uint8Array, readonly string[]>();

/** The repeated keys of a body that was decoded as YAML. Undefined if it was JSON, which is YAML too. */
export const repeatedYamlKeys = (body: Uint8Array): readonly string[] | undefined =>
  repetitions.get(body);

function yamlDocuments(body: Uint8Array, limits: Shape): readonly unknown[] {
  const text = textOf(body);
  if (/^\s*[{[]/.test(text)) checkJsonText(text, limits);
  const json = readJson(text);
  if (json !== undefined) return json;
  const content = readYamlContent(text, { ...limits, aliasedValues: ALIASED_VALUES_LIMIT });
  if (!content.ok) {
    if (content.error.code === 'too-large') throw tooLarge(`the body has ${content.error.message}`);
    throw badRequest(`the body is not valid YAML: ${content.error.message}`);
  }
  repetitions.set(body, content.value.repeatedKeys);
  return content.value.documents;
}

function parseYaml(body: Uint8Array, limits: Shape): unknown {
  const documents = yamlDocuments(body, limits);
  const { length } = documents;
  if (length !== 1) throw badRequest(`the body holds ${length} YAML documents; send one at a time`);
  return documents[0];
}

const JSON_TYPES: ReadonlySet<string> = new Set(['', 'application/json', 'text/json']);
const YAML_TYPES: ReadonlySet<string> = new Set(['application/yaml', 'text/yaml']);

/** Whether a body with this Content-Type header is YAML. */
export const isYaml = (contentType: string | undefined): boolean =>
  YAML_TYPES.has(mediaTypeOf(contentType));

const ACCEPTED_TYPES = ['application/json', 'application/yaml', PROTOBUF_TYPE].join(', ');

function parse(body: Uint8Array, contentType: string | undefined, limits: Shape): unknown {
  const mediaType = mediaTypeOf(contentType);
  if (mediaType === PROTOBUF_TYPE) return decodeProtobuf(body, limits);
  if (isYaml(contentType)) return parseYaml(body, limits);
  if (JSON_TYPES.has(mediaType)) return parseJson(textOf(body), limits);
  throw unsupportedMediaType(
    `the body of the request was in an unknown format - accepted media types include: ${ACCEPTED_TYPES}`,
  );
}

/** Decodes any JSON or YAML value, or a protobuf object. Throws 400, 413 or 415. */
export function decodeValue(
  body: Uint8Array,
  contentType: string | undefined,
  limits = SHAPE_LIMITS,
): unknown {
  if (body.length > BODY_LIMIT_BYTES) {
    throw tooLarge(`the body has ${body.length} bytes; ${BODY_LIMIT_BYTES} are allowed`);
  }
  const value = parse(body, contentType, limits);
  checkShape(value, 'the body', limits);
  return value;
}

/** Decodes a body that must be an object. Throws 400 for anything else. */
export function decodeObject(
  body: Uint8Array,
  contentType: string | undefined,
  limits = SHAPE_LIMITS,
): JsonObject {
  if (body.length === 0) throw badRequest('the request needs a body: send an object as JSON');
  const value = decodeValue(body, contentType, limits);
  if (!isObject(value)) throw badRequest('the body must be an object');
  return value;
}
