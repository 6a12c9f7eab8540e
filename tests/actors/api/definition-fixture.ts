// An API server that accepts CustomResourceDefinitions, and a small definition.

import type { WrittenSchema } from '../../../actors/kinds/custom/structural-schema.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { createFixture, type Fixture } from './api-fixture.ts';

export const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
export const PARTIES = '/apis/example.com/v1/namespaces/default/parties';

export interface VersionParts {
  readonly name?: string;
  readonly storage?: boolean;
  readonly [part: string]: unknown;
}

export const version = (spec: WrittenSchema, parts: VersionParts = {}): JsonObject => ({
  name: 'v1',
  served: true,
  storage: true,
  schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
  ...parts,
});

/** The definition of the kind Party, with these versions. */
export const definition = (...versions: readonly JsonObject[]): JsonObject => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'parties.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'parties', singular: 'party', kind: 'Party', shortNames: ['pt'] },
    versions,
  },
});

export async function createDefiningFixture(made?: JsonObject): Promise<Fixture> {
  const fixture = await createFixture();
  if (made === undefined) return fixture;
  const answer = await fixture.json('POST', DEFINITIONS, made);
  if (answer['kind'] === 'Status') throw new Error(JSON.stringify(answer));
  return fixture;
}
