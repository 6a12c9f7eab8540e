// Derives cli/compose/read/schema.generated.ts from the JSON schema of the Compose Specification.
// Usage: node scripts/derive-compose.mjs FILE > cli/compose/read/schema.generated.ts
//
// FILE is schema/compose-spec.json of github.com/compose-spec/compose-spec. Descriptions are left out, and each `allOf`
// becomes one closed map, so that an error can name the unknown key and the similar ones.

import { readFileSync } from 'node:fs';

const ANNOTATIONS = new Set(['$schema', '$id', 'title', 'description']);

const schema = JSON.parse(readFileSync(process.argv[2], 'utf8'), (key, value) =>
  ANNOTATIONS.has(key) && typeof value === 'string' ? undefined : value,
);

for (const definition of Object.values(schema.$defs).filter(({ allOf }) => allOf !== undefined)) {
  const parts = definition.allOf.map(({ $ref }) => schema.$defs[$ref.split('/').at(-1)]);
  Object.assign(definition, {
    type: 'object',
    properties: Object.assign({}, ...[...parts, definition].map(({ properties }) => properties)),
    patternProperties: { '^x-': {} },
    additionalProperties: false,
    allOf: undefined,
    unevaluatedProperties: undefined,
  });
}
delete schema.$defs.container_spec;
delete schema.$defs.workload_spec;
// The reader has a message of its own for a job without a trigger.
delete schema.$defs.job.properties.triggers.anyOf;

process.stdout
  .write(`// The JSON schema of the Compose Specification (https://compose-spec.io), without its descriptions.
// Copyright 2020 The Compose Specification Authors. Licensed under the Apache License, Version 2.0.
// Written by scripts/derive-compose.mjs. Do not edit.

export const COMPOSE_SCHEMA: string = ${JSON.stringify(JSON.stringify(schema))};
`);
