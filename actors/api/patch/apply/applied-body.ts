// Parses the body of a server-side apply and checks it against the schema.

import { isObject } from '../../../../runtime/index.ts';
import type { ObjectSchema } from '../../../kinds/kind-definition.ts';
import type { ApiRequest } from '../../request/api-request.ts';
import type { JsonObject } from '../../request/json-object.ts';
import { decodeObject } from '../../request/body.ts';
import { checkAgainstSchema } from '../../../kinds/schema/schema-validation.ts';
import { badRequest } from '../../status.ts';
import { fieldTypeOf } from './field-type.ts';
import { listProblem } from './object-fields.ts';
import type { Shape } from '../../request/body-shape.ts';

/** The version, kind and schema that the applied configuration must match. */
export interface Applicable {
  readonly apiVersion: string;
  readonly kind: string;
  readonly schema: string | ObjectSchema;
}

/** Parses YAML, which includes JSON. Throws 400 or 413. */
export const readAppliedBody = ({ body }: ApiRequest, limits?: Shape): JsonObject =>
  decodeObject(body, 'application/yaml', limits);

const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : value === undefined ? '' : JSON.stringify(value);

/** Refuses another kind or version, and a body with managedFields. Throws 400. */
export function checkAppliedKind(body: JsonObject, { apiVersion, kind }: Applicable): void {
  const given = { apiVersion: textOf(body['apiVersion']), kind: textOf(body['kind']) };
  if (given.kind !== kind) {
    throw badRequest(`invalid object type: ${given.apiVersion}, Kind=${given.kind}`);
  }
  if (given.apiVersion !== apiVersion) {
    throw badRequest(
      `Incorrect version specified in apply patch. Specified patch version: ${given.apiVersion}, ` +
        `expected: ${apiVersion}`,
    );
  }
  const metadata = body['metadata'] ?? {};
  if (!isObject(metadata)) throw badRequest('metadata must be an object');
  if ((metadata['managedFields'] ?? undefined) !== undefined) {
    throw badRequest('metadata.managedFields must be nil');
  }
}

/** Refuses unknown fields, wrong types, and list items without a unique key. Throws 400. */
export function checkAppliedFields(
  body: JsonObject,
  { apiVersion, kind, schema }: Applicable,
  location: string,
): void {
  const { unknownFields, malformed } =
    typeof schema === 'string' ? checkAgainstSchema(schema, body) : schema.read(body);
  const problems = [
    ...unknownFields.map((path) => `.${path}: field not declared in schema`),
    ...malformed.map(({ path, message }) => `.${path}: ${message}`),
  ];
  const listed = listProblem(body, fieldTypeOf(schema));
  if (problems.length === 0 && listed !== undefined) problems.push(listed);
  if (problems.length === 0) return;
  const detail = problems.length === 1 ? problems[0]! : `errors:\n  ${problems.join('\n  ')}`;
  throw badRequest(
    `failed to create typed patch object (${location}; ${apiVersion}, Kind=${kind}): ${detail}`,
  );
}
