// Derives cli/compose/read/schema.generated.ts from the JSON schema of the Compose Specification.
// Usage: node scripts/derive-compose.mjs FILE > cli/compose/read/schema.generated.ts
//
// FILE is schema/compose-spec.json of the Go module github.com/compose-spec/compose-go/v2, in the version that the
// docker-compose of tests/clients/clients.ts is built with. Descriptions are left out.

import { readFileSync } from 'node:fs';

const ANNOTATIONS = new Set(['$schema', '$id', 'title', 'description']);

const schema = JSON.parse(readFileSync(process.argv[2], 'utf8'), (key, value) =>
  ANNOTATIONS.has(key) && typeof value === 'string' ? undefined : value,
);

process.stdout
  .write(`// The JSON schema of the Compose Specification (https://compose-spec.io), without its descriptions.
// Copyright 2020 The Compose Specification Authors. Licensed under the Apache License, Version 2.0.
// Written by scripts/derive-compose.mjs. Do not edit.

export const COMPOSE_SCHEMA: string = ${JSON.stringify(JSON.stringify(schema))};
`);
