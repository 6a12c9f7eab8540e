// Shorthands for defining a custom kind and for requests on its objects. Each scenario has its own API group, named
// after its namespace.

import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { askingAt, MERGE } from './asking.ts';
import type { Question } from './question.ts';

const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

export const text = { type: 'string' };
export const integer = { type: 'integer' };

export const object = (properties: JsonObject, more: JsonObject = {}): JsonObject => ({
  type: 'object',
  properties,
  ...more,
});

export const listOf = (items: JsonObject, more: JsonObject = {}): JsonObject => ({
  type: 'array',
  items,
  ...more,
});

export const rules = (...all: readonly (string | JsonObject)[]): JsonObject => ({
  'x-kubernetes-validations': all.map((rule) => (typeof rule === 'string' ? { rule } : rule)),
});

/** The version that is stored, unless `more` says otherwise. */
export const version = (spec: JsonObject, more: JsonObject = {}): JsonObject => ({
  name: 'v1',
  served: true,
  storage: true,
  schema: { openAPIV3Schema: object({ spec, status: object({ ready: integer, selector: text }) }) },
  ...more,
});

export function askingCustom(namespace: string, versionName = 'v1') {
  const group = `${namespace}.example.com`;
  const definition = `${DEFINITIONS}/widgets.${group}`;
  const apiVersion = `${group}/${versionName}`;
  const asked = askingAt(`/apis/${apiVersion}/namespaces/${namespace}/widgets`, (name) => ({
    apiVersion,
    kind: 'Widget',
    metadata: { name },
  }));
  const define = (versions: readonly JsonObject[], more: JsonObject = {}): Question => ({
    method: 'POST',
    target: DEFINITIONS,
    body: {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `widgets.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { plural: 'widgets', kind: 'Widget' },
        versions,
        ...more,
      },
    },
  });
  return {
    ...asked,
    group,
    definition,
    define,
    tryToDefine: (...of: Parameters<typeof define>): Question => ({
      ...define(...of),
      target: `${DEFINITIONS}?dryRun=All`,
    }),
    redefine: (spec: JsonObject): Question => ({
      method: 'PATCH',
      target: definition,
      type: MERGE,
      body: { spec },
    }),
    /** A dry run stores nothing, so both servers have the same state afterwards. */
    tryToMake: (spec: unknown): Question => asked.make('tried', { spec }, '?dryRun=All'),
  };
}
