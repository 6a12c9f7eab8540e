// Generates values for any field of the schema: likely ones, unlikely ones, and a few of the wrong type.

import type { SchemaField } from '../../../actors/kinds/schema/schema.ts';
import type { Chance } from './chance.ts';
import { knownFields } from './known-schema.ts';

/** Strings that have a meaning in some field. */
const words = [
  ['Always', 'Never', 'OnFailure', 'IfNotPresent', 'File', 'FallbackToLogsOnError'],
  ['ClusterFirst', 'ClusterFirstWithHostNet', 'Default', 'None', 'Memory', 'Directory'],
  ['ClusterIP', 'NodePort', 'LoadBalancer', 'ExternalName', 'Cluster', 'Local', 'ClientIP'],
  ['TCP', 'UDP', 'SCTP', 'HTTP', 'HTTPS', 'IPv4', 'IPv6', 'SingleStack', 'PreferDualStack'],
  ['Recreate', 'RollingUpdate', 'OnDelete', 'Parallel', 'OrderedReady'],
  ['Equal', 'Exists', 'In', 'NotIn', 'DoesNotExist', 'Gt', 'Lt'],
  ['NoSchedule', 'NoExecute', 'PreferNoSchedule', 'DoNotSchedule', 'ScheduleAnyway'],
  ['Delete', 'Retain', 'Recycle', 'ReadWriteOnce', 'ReadOnlyMany', 'ReadWriteMany'],
  ['Block', 'Filesystem', 'Immediate', 'WaitForFirstConsumer', 'Allow', 'Forbid', 'Replace'],
  ['Prefix', 'Exact', 'ImplementationSpecific', 'Ingress', 'Egress', 'Opaque'],
  ['Resource', 'Pods', 'Utilization', 'Value', 'AverageValue', 'Container', 'Pod'],
  ['PreemptLowerPriority', 'True', 'False', 'Unknown', 'Bidirectional', 'ServiceAccount'],
  ['Restart', 'RestartContainer', 'NotRequired', 'PreferSameZone', 'Unmasked', 'linux', 'Honor'],
].flat();

const texts = [
  ['', 'a', 'web', 'data', 'c', 'Web', '-x', 'a.b', 'a_b', 'a b', 'example.com', '*.example.com'],
  ['example.com/x', 'a/b/c', '/data', '../x', '/a/../b', 'http', 'kubernetes.io/hostname'],
  ['10.0.0.1', '10.0.0.0/8', 'fd00::1', '300.1.1.1', '127.0.0.1', 'x'.repeat(64), 'x'.repeat(254)],
  ['cpu', 'memory', 'pods', 'storage', 'system-node-critical', 'default-scheduler', 'v1', '*'],
  ['*/5 * * * *', 'metadata.name', 'limits.cpu', 'status.podIP', 'ä'],
].flat();

const numbers = [
  -1, 0, 1, 2, 3, 5, 10, 30, 80, 100, 443, 1_000, 30_000, 65_535, 65_536, 2_147_483_647,
];
const quantities = ['0', '1', '2', '100m', '1Gi', '128Mi', '1.5', '1e3', '-1', '0.1m', 'x', '', 3];

const scalars: Readonly<Record<string, (chance: Chance) => unknown>> = {
  string: ({ pick, happens }) => pick(happens(0.5) ? words : texts),
  bytes: ({ pick }) => pick(['dmFsdWU=', '', '!', 'e30=']),
  boolean: ({ happens }) => happens(0.5),
  int32: ({ pick }) => pick(numbers),
  int64: ({ pick }) => pick(numbers),
  float: ({ pick }) => pick(numbers),
  quantity: ({ pick }) => pick(quantities),
  time: ({ pick }) => pick(['2020-01-01T00:00:00Z', '2020-01-01T01:00:00+01:00', 'yesterday']),
  microtime: ({ pick }) => pick(['2020-01-01T00:00:00.123456Z', '2020-01-01T00:00:00Z']),
  'int-or-string': ({ pick }) =>
    pick([0, 1, 80, -1, 65_536, '25%', '101%', 'http', '', 'a b', '80']),
  any: ({ pick }) => pick([{}, { a: 1 }]),
};

/** Of wrong types, so that reading fails. */
const oddities = [null, 'x', 7, 1.5, true, [], {}, ['x']];
const oddShare = 0.03;
/** Below this depth, objects have only required fields. */
const depthLimit = 3;

/** A value for a field, or for one item of it. */
export function valueFor(chance: Chance, { type, shape }: SchemaField, depth = 0): unknown {
  if (chance.happens(oddShare)) return structuredClone(chance.pick(oddities));
  const one = (): unknown => scalars[type]?.(chance) ?? objectOf(chance, type, depth + 1);
  if (shape === 'list') return Array.from({ length: chance.pick([0, 1, 1, 1, 2]) }, one);
  if (shape === 'map') {
    const length = chance.pick([0, 1, 1, 2]);
    return Object.fromEntries(Array.from({ length }, () => [chance.pick(texts), one()]));
  }
  return one();
}

/** An object with most of its required fields and some optional ones. */
function objectOf(chance: Chance, definition: string, depth: number): object {
  const fields = knownFields(definition);
  const share = depth > depthLimit ? 0 : Math.min(0.4, 2 / fields.length);
  return Object.fromEntries(
    fields
      .filter(([, { required }]) => chance.happens(required ? 0.95 : share))
      .map(([name, field]) => [name, valueFor(chance, field, depth)]),
  );
}
