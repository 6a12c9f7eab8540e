// Generates large and awkward variants of valid objects: long lists, long names and extreme numbers.

import * as fc from 'fast-check';
import type { ServedKind } from '../../actors/kinds/served-kinds.ts';
import { goodObject } from '../actors/api/good-objects.ts';
import { steadyContainer } from './steady-workloads.ts';

const labels = { app: 'web' };
const matchExpressions = [{ key: 'team', operator: 'NotIn', values: ['a'] }];
const selector = { matchLabels: labels, matchExpressions };
const term = { labelSelector: selector, topologyKey: 'kubernetes.io/hostname', namespaces: ['x'] };

const podSpec = {
  containers: [
    {
      ...steadyContainer,
      args: ['$(A)'],
      env: [{ name: 'A', value: '$(A)$(A)' }],
      envFrom: [{ configMapRef: { name: 'web', optional: true } }],
      ports: [{ containerPort: 80 }],
      volumeMounts: [{ name: 'data', mountPath: '/data' }],
      livenessProbe: { tcpSocket: { port: 80 }, periodSeconds: 10, initialDelaySeconds: 1 },
    },
  ],
  volumes: [{ name: 'data', configMap: { name: 'web', optional: true } }],
  tolerations: [{ key: 'a', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 10 }],
  hostAliases: [{ ip: '192.0.2.1', hostnames: ['a'] }],
  terminationGracePeriodSeconds: 1,
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
    },
    podAntiAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm: term }],
    },
  },
};
const template = { metadata: { labels }, spec: podSpec };
const workload = { selector, template, minReadySeconds: 1, revisionHistoryLimit: 1 };
const job = {
  template: { spec: { ...podSpec, restartPolicy: 'Never' } },
  completionMode: 'Indexed',
  completions: 2,
  parallelism: 1,
  activeDeadlineSeconds: 100,
  ttlSecondsAfterFinished: 100,
};
const peers = [
  { podSelector: selector },
  { ipBlock: { cidr: '10.0.0.0/8', except: ['10.1.0.0/32'] } },
];
const rules = [{ apiGroups: ['a'], resources: ['b'], verbs: ['get'], resourceNames: ['c'] }];
const resources = { requests: { storage: '1Mi' } };

/** Objects with most of the lists that controllers and nodes expand. Other kinds use their smallest valid object. */
const RICH: Readonly<Record<string, object>> = {
  Pod: { spec: podSpec },
  Deployment: { spec: { ...workload, replicas: 1, progressDeadlineSeconds: 600 } },
  ReplicaSet: { spec: { selector, template, replicas: 1 } },
  DaemonSet: { spec: workload },
  StatefulSet: {
    spec: {
      ...workload,
      replicas: 1,
      ordinals: { start: 0 },
      podManagementPolicy: 'Parallel',
      volumeClaimTemplates: [
        { metadata: { name: 'disk' }, spec: { accessModes: ['ReadWriteOnce'], resources } },
      ],
    },
  },
  Job: { spec: job },
  CronJob: {
    spec: { schedule: '* * * * *', startingDeadlineSeconds: 9, jobTemplate: { spec: job } },
  },
  Service: {
    spec: { selector: labels, ports: [{ name: 'a', port: 80 }], externalIPs: ['198.18.0.1'] },
  },
  NetworkPolicy: {
    spec: {
      podSelector: selector,
      ingress: [{ from: peers, ports: [{ port: 'a' }, { port: 80 }] }],
    },
  },
  ConfigMap: { data: { a: 'b' } },
  Secret: { stringData: { a: 'b' } },
  Role: { rules },
  ClusterRole: { rules },
  PodDisruptionBudget: { spec: { selector, minAvailable: 1 } },
};

const LARGEST = 2 ** 31 - 1;
const MAPS = new Set(['labels', 'annotations', 'data', 'stringData']);
const IDENTIFYING = new Set([
  '',
  'name',
  'key',
  'mountPath',
  'host',
  'path',
  'port',
  'containerPort',
]);

/** A copy of a list's item that differs from the other copies. */
export function numbered(value: unknown, n: number, key = ''): unknown {
  if (Array.isArray(value)) return value;
  if (typeof value === 'object' && value !== null) {
    return Object.fromEntries(Object.entries(value).map(([k, v]) => [k, numbered(v, n, k)]));
  }
  if (!IDENTIFYING.has(key)) return value;
  if (typeof value === 'number') return value + n;
  const address = /^(\d+\.\d+)\.\d+\.\d+(.*)$/.exec(String(value));
  return address ? `${address[1]}.${n >> 8}.${n & 255}${address[2]}` : `${String(value)}${n}`;
}

type Path = readonly string[];
interface Change {
  readonly path: Path;
  /** The length of a list, map or text, or the value of a number. */
  readonly size: number;
}

function changesOf(value: unknown, path: Path, listSize: number): readonly Change[] {
  if (typeof value === 'number') return [0, LARGEST].map((size) => ({ path, size }));
  if (typeof value === 'string') return [63, 253, 100_000].map((size) => ({ path, size }));
  if (typeof value !== 'object' || value === null) return [];
  const inner = Object.entries(value).flatMap(([key, one]) =>
    changesOf(one, [...path, key], listSize),
  );
  const isGrown = Array.isArray(value) || MAPS.has(path.at(-1) ?? '');
  // A list is chosen more often than a text.
  const sizes = isGrown ? [listSize, listSize, listSize, listSize / 10] : [];
  return [...inner, ...sizes.map((size) => ({ path, size }))];
}

function changed(value: unknown, { path: [key, ...rest], size }: Change): unknown {
  if (key !== undefined) {
    const copy = (Array.isArray(value) ? [...value] : { ...(value as object) }) as Record<
      string,
      unknown
    >;
    copy[key] = changed(copy[key], { path: rest, size });
    return copy;
  }
  if (typeof value === 'number') return size;
  if (typeof value === 'string') return value.padEnd(size, 'x');
  const more = Array.from({ length: size }, (_, n) => n + 1);
  if (!Array.isArray(value)) {
    return { ...(value as object), ...Object.fromEntries(more.map((n) => [`k${n}`, 'v'])) };
  }
  return [...value, ...more.map((n) => numbered(value[n % value.length], n))];
}

export interface Awkward {
  /** For a message: what was changed. */
  readonly changes: string;
  readonly object: { readonly metadata: { readonly name: string } };
}

/** Every list gets `size` items. Only the first item of a list has long lists itself. */
export function withAllListsGrown(value: unknown, size: number): unknown {
  if (Array.isArray(value)) {
    const more = Array.from({ length: value.length && size - 1 }, (_, n) =>
      numbered(value[0], n + 1),
    );
    return [...value.map((item) => withAllListsGrown(item, size)), ...more];
  }
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([k, v]) => [k, withAllListsGrown(v, size)]));
}

/** A valid object with many of its lists. */
export function richObject(names: ServedKind['names'], namespace: string): Awkward['object'] {
  const text = JSON.stringify(RICH[names.kind] ?? goodObject(names));
  const good = JSON.parse(
    text.replaceAll('"namespace":"default"', `"namespace":"${namespace}"`),
  ) as { metadata?: object };
  const metadata = { name: 'web', labels, ...good.metadata };
  return { ...good, metadata };
}

/** The valid object, then with each of its own numbers at the largest value, then with random changes. Some are invalid. */
export async function awkwardObjects(
  plain: Awkward['object'],
  { count, listSize }: { readonly count: number; readonly listSize: number },
): Promise<readonly Awkward[]> {
  const all = changesOf(plain, [], listSize);
  const extremes = all.filter(({ path, size }) => size === LARGEST && !path.includes('template'));
  const possible = fc.constantFrom(...all);
  const pairs = fc.uniqueArray(possible, {
    minLength: 1,
    maxLength: 2,
    selector: ({ path }) => path.join(),
  });
  const random = await fc.sample(pairs, { numRuns: count });
  return [[], ...extremes.map((one) => [one]), ...random].map((changes) => ({
    changes: changes.map(({ path, size }) => `${path.join('.')}=${size}`).join(' '),
    object: changes.reduce(changed, plain) as Awkward['object'],
  }));
}
