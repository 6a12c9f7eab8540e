// The contents of a cluster with many operators: CustomResourceDefinitions of realistic size, and objects of each kind.

import {
  integer,
  object,
  rules,
  text,
  version,
} from '../../conformance/kubernetes/custom-asking.ts';
import type { ApiServer } from './api-server.ts';
import { makeMany, makeNamespace } from './loads.ts';

export const definitions = 200;
export const customObjects = 20_000;
const kindsOfGroup = 10;

const numbered = <T>(prefix: string, length: number, value: T): Record<string, T> =>
  Object.fromEntries(Array.from({ length }, (_, at) => [`${prefix}${at}`, value]));

/** Some 50 kB, most of it descriptions. */
const spec = object(
  {
    size: { ...integer, default: 1 },
    ...numbered(
      'part',
      20,
      object(numbered('field', 12, { ...text, description: 'word '.repeat(35) })),
    ),
  },
  rules('self.size > 0'),
);

function namesAt(at: number) {
  const kind = at % definitions;
  const group = `operator${Math.floor(kind / kindsOfGroup)}.example.com`;
  return { group, names: { kind: `Thing${kind}`, plural: `things${kind}` } };
}

export async function bringKinds(server: ApiServer): Promise<void> {
  for (let at = 0; at < definitions; at++) {
    const { group, names } = namesAt(at);
    await server.ask('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: `${names.plural}.${group}` },
      spec: { group, names, scope: 'Namespaced', versions: [version(spec)] },
    });
  }
  await makeNamespace(server, 'brought');
  await makeMany(customObjects, (at) => {
    const { group, names } = namesAt(at);
    return server.ask('POST', `/apis/${group}/v1/namespaces/brought/${names.plural}`, {
      apiVersion: `${group}/v1`,
      kind: names.kind,
      metadata: { name: `thing-${at}` },
      spec: numbered('part', 4, numbered('field', 4, 'a usual value')),
    });
  });
}
