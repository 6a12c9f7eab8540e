// Writes paths in the format of OpenAPI v2.

import type { JsonObject } from '../request/json-object.ts';
import type { Operation, Path } from './operations.ts';
import { PRETTY, type Parameter } from './parameters.ts';
import { referenceTo } from './schemas.ts';

const parameter = ({ in: location, name, type }: Parameter): JsonObject => ({
  in: location,
  name,
  type,
  uniqueItems: true,
  ...(location === 'path' ? { required: true } : {}),
});

function operation(made: Operation): JsonObject {
  const { body, answer, action } = made;
  const schema = answer === undefined ? { type: 'string' } : referenceTo('v2', answer);
  const sent =
    body === undefined
      ? []
      : [
          {
            in: 'body',
            name: 'body',
            ...(action.startsWith('delete') ? {} : { required: true }),
            schema: referenceTo('v2', body),
          },
        ];
  const parameters = [...sent, ...made.parameters.map(parameter)];
  const responses = made.codes.map((code) => [String(code), { description: WORDS[code], schema }]);
  return {
    consumes: made.consumes,
    operationId: made.operationId,
    ...(parameters.length === 0 ? {} : { parameters }),
    produces: made.produces,
    responses: Object.fromEntries([
      ...responses,
      ['401', { description: 'Unauthorized' }],
    ]) as unknown,
    schemes: ['https'],
    tags: [made.tag],
    'x-kubernetes-action': action,
    'x-kubernetes-group-version-kind': made.kind,
  };
}

/** The HTTP reason phrases of status codes. */
export const WORDS: Readonly<Record<number, string>> = {
  200: 'OK',
  201: 'Created',
  202: 'Accepted',
};

/** One path with its operations. */
export const pathItemV2 = ({ parameters, operations }: Path): JsonObject => ({
  ...Object.fromEntries(operations.map((made) => [made.method, operation(made)])),
  parameters: [...parameters, PRETTY].map(parameter),
});
