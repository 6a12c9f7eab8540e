// Writes paths in the format of OpenAPI v3.

import type { JsonObject } from '../request/json-object.ts';
import { WORDS } from './document-v2.ts';
import type { Operation, Path } from './operations.ts';
import { PRETTY, type Parameter } from './parameters.ts';
import { referenceTo } from './schemas.ts';

const parameter = ({ in: location, name, type }: Parameter): JsonObject => ({
  in: location,
  name,
  schema: { type, uniqueItems: true },
  ...(location === 'path' ? { required: true } : {}),
});

const content = (types: readonly string[], schema: JsonObject): JsonObject =>
  Object.fromEntries(types.map((type) => [type, { schema }]));

function operation(made: Operation): JsonObject {
  const { body, answer, action } = made;
  const schema = answer === undefined ? { type: 'string' } : referenceTo('v3', answer);
  const responses = made.codes.map((code) => [
    String(code),
    { description: WORDS[code], content: content(made.produces, schema) },
  ]);
  return {
    tags: [made.tag],
    operationId: made.operationId,
    ...(made.parameters.length === 0 ? {} : { parameters: made.parameters.map(parameter) }),
    ...(body === undefined
      ? {}
      : {
          requestBody: {
            content: content(made.consumes, referenceTo('v3', body)),
            ...(action.startsWith('delete') ? {} : { required: true }),
          },
        }),
    responses: Object.fromEntries([
      ...responses,
      ['401', { description: 'Unauthorized' }],
    ]) as unknown,
    'x-kubernetes-action': action,
    'x-kubernetes-group-version-kind': made.kind,
  };
}

/** One path with its operations. */
export const pathItemV3 = ({ parameters, operations }: Path): JsonObject => ({
  parameters: [...parameters, PRETTY].map(parameter),
  ...Object.fromEntries(operations.map((made) => [made.method, operation(made)])),
});
