// Pod affinity and topology spread: which nodes remain, which are preferred, and how placements change that.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type {
  Affinity,
  Pod,
  PodAffinityTerm,
  PodSpec,
  TopologySpreadConstraint,
} from 'kubernetes-types/core/v1.d.ts';
import { explain } from '../../../../../actors/zone/scheduling/reasons.ts';
import { schedule } from '../../../../../actors/zone/scheduling/schedule.ts';
import type { PendingPod } from '../../../../../actors/zone/scheduling/demand.ts';
import { createSeededRandom } from '../../../../../runtime/index.ts';
import { clusterView, nodeView, runningPod, waitingPod, type NodeShape } from '../cluster.ts';
import { asStored } from '../../../../stored-objects.ts';

type Labels = Record<string, string>;

const ZONE = 'topology.kubernetes.io/zone';
const HOST = 'kubernetes.io/hostname';

/** Nodes `a1`, `a2` in zone a and so on; `x` is in no zone. */
const nodes = (names: string, shapes: Readonly<Record<string, NodeShape>> = {}) =>
  names.split(' ').map((name) => {
    const shape = shapes[name] ?? {};
    const zone = name === 'x' ? {} : { [ZONE]: name[0]! };
    return nodeView(name, { ...shape, labels: { ...zone, ...shape.labels } });
  });

/** Pods by node: `{ a1: 'web web db' }` are three pods with these values of the label `app`. */
const running = (apps: Labels, spec: Partial<PodSpec> = {}, more: Labels = {}): Pod[] =>
  Object.entries(apps).flatMap(([node, list]) =>
    list
      .split(' ')
      .map((app, at) => runningPod(`${node}-${app}-${at}`, node, { app, ...more }, spec)),
  );

const term = (app: string, topologyKey = ZONE, more: Partial<PodAffinityTerm> = {}) => ({
  topologyKey,
  labelSelector: { matchLabels: { app } },
  ...more,
});
const near = (...terms: PodAffinityTerm[]): Partial<PodSpec> => ({
  affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
});
const apart = (...terms: PodAffinityTerm[]): Partial<PodSpec> => ({
  affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
});
const rather = (
  which: 'podAffinity' | 'podAntiAffinity',
  podAffinityTerm: PodAffinityTerm,
  weight = 100,
): Partial<PodSpec> => {
  const preferredDuringSchedulingIgnoredDuringExecution = [{ weight, podAffinityTerm }];
  const affinity: Affinity = { [which]: { preferredDuringSchedulingIgnoredDuringExecution } };
  return { affinity };
};
const spread = (...wanted: Partial<TopologySpreadConstraint>[]): Partial<PodSpec> => ({
  topologySpreadConstraints: wanted.map((one) => ({
    maxSkew: 1,
    topologyKey: ZONE,
    whenUnsatisfiable: 'DoNotSchedule',
    labelSelector: { matchLabels: { app: 'web' } },
    ...one,
  })),
});

interface Case {
  readonly says: string;
  readonly nodes: string;
  readonly shapes?: Readonly<Record<string, NodeShape>>;
  readonly running?: readonly Pod[];
  readonly namespaces?: Readonly<Record<string, Labels>>;
  readonly labels?: Labels;
  readonly spec: Partial<PodSpec>;
  /** All nodes that may be chosen, or the message. */
  readonly expected: readonly string[] | string;
}

const NEAR = "node(s) didn't match pod affinity rules";
const APART = "node(s) didn't match pod anti-affinity rules";
const SHUNNED = "node(s) didn't satisfy existing pods anti-affinity rules";
const SPREAD = "node(s) didn't match pod topology spread constraints";
const elsewhere = (pods: Pod[], namespace: string): Pod[] =>
  pods.map((pod) => ({ ...pod, metadata: { ...pod.metadata, namespace } }));

const CASES: readonly Case[] = [
  {
    says: 'affinity leads to the places of such pods',
    nodes: 'a1 a2 b1',
    running: running({ a1: 'db' }),
    spec: near(term('db')),
    expected: ['a1', 'a2'],
  },
  {
    says: 'affinity by host name leads to their nodes',
    nodes: 'a1 a2 b1',
    running: running({ a1: 'db' }),
    spec: near(term('db', HOST)),
    expected: ['a1'],
  },
  {
    says: 'a pod waits for pods that are nowhere',
    nodes: 'a1 b1',
    spec: near(term('db')),
    expected: `0/2 nodes are available: 2 ${NEAR}.`,
  },
  {
    says: 'the first of pods that want each other goes anywhere with the label',
    nodes: 'a1 b1 x',
    labels: { app: 'db' },
    spec: near(term('db')),
    expected: ['a1', 'b1'],
  },
  {
    says: 'the second one goes where the first one is',
    nodes: 'a1 b1 x',
    running: running({ b1: 'db' }),
    labels: { app: 'db' },
    spec: near(term('db')),
    expected: ['b1'],
  },
  {
    says: 'a pod must match all terms together to be company',
    nodes: 'a1 b1',
    running: running({ a1: 'db', b1: 'cache' }),
    spec: near(term('db'), term('cache')),
    expected: `0/2 nodes are available: 2 ${NEAR}.`,
  },
  {
    says: 'pods of other namespaces are no company',
    nodes: 'a1 b1',
    running: elsewhere(running({ a1: 'db' }), 'other'),
    spec: near(term('db')),
    expected: `0/2 nodes are available: 2 ${NEAR}.`,
  },
  {
    says: 'unless the term names their namespace',
    nodes: 'a1 b1',
    running: elsewhere(running({ a1: 'db' }), 'other'),
    spec: near(term('db', ZONE, { namespaces: ['other'] })),
    expected: ['a1'],
  },
  {
    says: 'or selects it by its labels',
    nodes: 'a1 b1 c1',
    running: [
      ...elsewhere(running({ a1: 'db' }), 'blue-1'),
      ...elsewhere(running({ b1: 'db' }), 'green'),
    ],
    namespaces: { 'blue-1': { team: 'blue' }, green: { team: 'green' } },
    spec: near(term('db', ZONE, { namespaceSelector: { matchLabels: { team: 'blue' } } })),
    expected: ['a1'],
  },
  {
    says: 'an empty selector means all namespaces',
    nodes: 'a1 b1 c1',
    running: [
      ...elsewhere(running({ a1: 'db' }), 'blue-1'),
      ...elsewhere(running({ b1: 'db' }), 'green'),
    ],
    namespaces: { 'blue-1': {}, green: {}, default: {} },
    spec: near(term('db', ZONE, { namespaceSelector: {} })),
    expected: ['a1', 'b1'],
  },
  {
    says: 'matchLabelKeys adds the own value of a label',
    nodes: 'a1 b1',
    running: [
      ...running({ a1: 'db' }, {}, { version: '1' }),
      ...running({ b1: 'db' }, {}, { version: '2' }),
    ],
    labels: { version: '2' },
    spec: near(term('db', ZONE, { matchLabelKeys: ['version', 'unknown'] })),
    expected: ['b1'],
  },
  {
    says: 'mismatchLabelKeys excludes it',
    nodes: 'a1 b1 c1',
    running: [
      ...running({ a1: 'db' }, {}, { tenant: 'one' }),
      ...running({ b1: 'db' }, {}, { tenant: 'two' }),
    ],
    labels: { tenant: 'one' },
    spec: apart(term('db', ZONE, { mismatchLabelKeys: ['tenant'] })),
    expected: ['a1', 'c1'],
  },
  {
    says: 'anti-affinity keeps out of the places of such pods',
    nodes: 'a1 a2 b1',
    running: running({ a1: 'web' }),
    spec: apart(term('web')),
    expected: ['b1'],
  },
  {
    says: 'anti-affinity says when no place is left',
    nodes: 'a1 b1',
    running: running({ a1: 'web', b1: 'web' }),
    spec: apart(term('web')),
    expected: `0/2 nodes are available: 2 ${APART}.`,
  },
  {
    says: 'one matching term is enough to keep apart',
    nodes: 'a1 b1 c1',
    running: running({ a1: 'web', b1: 'db' }),
    spec: apart(term('web'), term('db')),
    expected: ['c1'],
  },
  {
    says: 'a node without the label has nobody to be apart from',
    nodes: 'a1 x',
    running: running({ a1: 'web', x: 'web' }),
    spec: apart(term('web')),
    expected: ['x'],
  },
  {
    says: 'running pods keep others away that say nothing themselves',
    nodes: 'a1 a2 b1',
    running: running({ a1: 'db' }, apart(term('web'))),
    labels: { app: 'web' },
    spec: {},
    expected: ['b1'],
  },
  {
    says: 'the reason names the pods that run',
    nodes: 'a1',
    running: running({ a1: 'db' }, apart(term('web'))),
    labels: { app: 'web' },
    spec: {},
    expected: `0/1 nodes are available: 1 ${SHUNNED}.`,
  },
  {
    says: 'a pod that has ended keeps nobody away',
    nodes: 'a1',
    running: running({ a1: 'db' }, apart(term('web'))).map((pod) => ({
      ...pod,
      status: { phase: 'Succeeded' },
    })),
    labels: { app: 'web' },
    spec: {},
    expected: ['a1'],
  },
  {
    says: 'a pod is drawn to the pods that it prefers',
    nodes: 'a1 b1 c1',
    running: running({ b1: 'cache' }),
    spec: rather('podAffinity', term('cache')),
    expected: ['b1'],
  },
  {
    says: 'a pod avoids the pods that it would rather not be near',
    nodes: 'a1 b1',
    running: running({ b1: 'noisy' }),
    spec: rather('podAntiAffinity', term('noisy'), 1),
    expected: ['a1'],
  },
  {
    says: 'running pods draw others by their own preferences',
    nodes: 'a1 b1 c1',
    running: running({ c1: 'db' }, rather('podAffinity', term('web'))),
    labels: { app: 'web' },
    spec: {},
    expected: ['c1'],
  },
  {
    says: 'spreading lets no place get ahead',
    nodes: 'a1 b1 c1',
    running: running({ a1: 'web', b1: 'web' }),
    labels: { app: 'web' },
    spec: spread({}),
    expected: ['c1'],
  },
  {
    says: 'a higher skew allows more',
    nodes: 'a1 b1',
    running: running({ a1: 'web web' }),
    labels: { app: 'web' },
    spec: spread({ maxSkew: 3 }),
    expected: ['a1', 'b1'],
  },
  {
    says: 'a node without the label is no place to spread to',
    nodes: 'x',
    labels: { app: 'web' },
    spec: spread({}),
    expected: `0/1 nodes are available: 1 ${SPREAD} (missing required label).`,
  },
  {
    says: 'a pod that is not counted itself may go where the skew is reached',
    nodes: 'a1 b1',
    running: running({ a1: 'web' }),
    labels: { app: 'other' },
    spec: spread({}),
    expected: ['a1', 'b1'],
  },
  {
    says: 'with too few domains the least counts as none',
    nodes: 'a1 b1',
    running: running({ a1: 'web', b1: 'web' }),
    labels: { app: 'web' },
    spec: spread({ minDomains: 3 }),
    expected: `0/2 nodes are available: 2 ${SPREAD}.`,
  },
  {
    says: 'all constraints must hold',
    nodes: 'a1 a2 b1 b2',
    running: running({ a1: 'web', a2: 'web', b1: 'web' }),
    labels: { app: 'web' },
    spec: spread({}, { topologyKey: HOST }),
    expected: ['b2'],
  },
  {
    says: 'nodes that the selector excludes do not count',
    nodes: 'a1 b1 c1',
    shapes: { a1: { labels: { disk: 'ssd' } }, b1: { labels: { disk: 'ssd' } } },
    running: running({ a1: 'web', b1: 'web' }),
    labels: { app: 'web' },
    spec: { ...spread({}), nodeSelector: { disk: 'ssd' } },
    expected: ['a1', 'b1'],
  },
  {
    says: 'they do with nodeAffinityPolicy Ignore',
    nodes: 'a1 b1 c1',
    shapes: { a1: { labels: { disk: 'ssd' } }, b1: { labels: { disk: 'ssd' } } },
    running: running({ a1: 'web', b1: 'web' }),
    labels: { app: 'web' },
    spec: { ...spread({ nodeAffinityPolicy: 'Ignore' }), nodeSelector: { disk: 'ssd' } },
    expected: `0/3 nodes are available: 1 node(s) didn't match Pod's node affinity/selector, 2 ${SPREAD}.`,
  },
  {
    says: 'tainted nodes count',
    nodes: 'a1 b1',
    shapes: { b1: { spec: { taints: [{ key: 'gpu', effect: 'NoSchedule' }] } } },
    running: running({ a1: 'web' }),
    labels: { app: 'web' },
    spec: spread({}),
    expected: `0/2 nodes are available: 1 ${SPREAD}, 1 node(s) had untolerated taint {gpu: }.`,
  },
  {
    says: 'they do not with nodeTaintsPolicy Honor',
    nodes: 'a1 b1',
    shapes: { b1: { spec: { taints: [{ key: 'gpu', effect: 'NoSchedule' }] } } },
    running: running({ a1: 'web' }),
    labels: { app: 'web' },
    spec: spread({ nodeTaintsPolicy: 'Honor' }),
    expected: ['a1'],
  },
  {
    says: 'pods that end are not counted',
    nodes: 'a1 b1',
    running: running({ a1: 'web' }).map((pod) => ({
      ...pod,
      metadata: { ...pod.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
    })),
    labels: { app: 'web' },
    spec: spread({}),
    expected: ['a1', 'b1'],
  },
  {
    says: 'matchLabelKeys spreads each revision by itself',
    nodes: 'a1 b1',
    running: running({ a1: 'web' }, {}, { hash: 'old' }),
    labels: { app: 'web', hash: 'new' },
    spec: spread({ matchLabelKeys: ['hash'] }),
    expected: ['a1', 'b1'],
  },
  {
    says: 'a preferred spread leads to the emptiest place, and never keeps a pod waiting',
    nodes: 'a1 b1',
    running: running({ a1: 'web web', b1: 'web' }),
    labels: { app: 'web' },
    spec: spread({ whenUnsatisfiable: 'ScheduleAnyway' }),
    expected: ['b1'],
  },
];

/** Every node that some seed chooses, or the message. */
function outcomes({ nodes: names, shapes, running = [], namespaces, spec, labels = {} }: Case) {
  // Several owners, so that pods are not spread for another reason than the one that is tested.
  const pod = waitingPod('p', spec, {}, 'set-2', labels);
  const view = clusterView(nodes(names, shapes), running.map(asStored), namespaces);
  // A node that is chosen is closed for the next try, until no equal one is left.
  const chosen = new Set<string>();
  for (let seed = 0; seed < 20; seed++) {
    const [decision] = schedule(view, [pod], createSeededRandom(seed));
    if (decision!.type === 'unplaced') return explain(decision!.reasons);
    chosen.add(decision!.node);
  }
  return [...chosen].sort();
}

describe('scheduling/affinity/affinity-and-topology-spread', () => {
  for (const one of CASES) {
    it(`decides that ${one.says}`, () => assert.deepEqual(outcomes(one), one.expected));
  }

  const place = (pods: readonly PendingPod[], names: string, there: readonly Pod[] = []) =>
    schedule(clusterView(nodes(names), there.map(asStored)), pods, createSeededRandom(3)).map(
      (one) => (one.type === 'placed' ? one.node : explain(one.reasons)),
    );

  it('keeps the pods of one batch apart as well, and says why the last one waits', () => {
    const pods = [1, 2, 3].map((at) =>
      waitingPod(`p${at}`, apart(term('web', HOST)), {}, 'set', { app: 'web' }),
    );
    const placed = place(pods, 'a1 b1');
    assert.deepEqual(placed.slice(0, 2).sort(), ['a1', 'b1']);
    assert.equal(placed[2], `0/2 nodes are available: 2 ${APART}.`);
  });

  it('keeps a pod away from one of its own batch that does not want it', () => {
    const shy = waitingPod('shy', apart(term('web')), {}, 'one', { app: 'shy' });
    const web = waitingPod('web', {}, {}, 'two', { app: 'web' });
    assert.equal(place([shy, web], 'a1 a2')[1], `0/2 nodes are available: 2 ${SHUNNED}.`);
  });

  it('places a pod beside one of the same batch, also when it was refused before', () => {
    const follower = (name: string) => waitingPod(name, near(term('db')), {}, 'one');
    const db = waitingPod('db', {}, {}, 'two', { app: 'db' });
    const [early, there, late] = place([follower('early'), db, follower('late')], 'a1 b1 c1');
    assert.equal(early, `0/3 nodes are available: 3 ${NEAR}.`);
    assert.equal(late, there);
  });

  it('fills topology domains in turn, and reopens them as the others catch up', () => {
    const pods = Array.from({ length: 9 }, (_, at) =>
      waitingPod(`p${at}`, spread({}), {}, 'set', { app: 'web' }),
    );
    const placed = place(pods, 'a1 a2 a3 b1 c1');
    for (let at = 0; at < 9; at += 3) {
      assert.deepEqual(
        placed
          .slice(at, at + 3)
          .map((name) => name[0]!)
          .sort(),
        ['a', 'b', 'c'],
      );
    }
  });

  it('lets a preference win over default spreading', () => {
    const pods = Array.from({ length: 20 }, (_, at) =>
      waitingPod(`p${at}`, rather('podAffinity', term('cache')), {}, 'set'),
    );
    const placed = place(pods, 'a1 a2 b1 b2 c1', running({ a1: 'cache' }));
    assert.ok(placed.every((name) => name.startsWith('a')));
  });

  const apps = fc.constantFrom('u', 'v', 'w');
  const keys = fc.constantFrom(ZONE, HOST);
  const specs = fc.record({
    app: apps,
    apart: fc.option(fc.tuple(apps, keys)),
    near: fc.option(fc.tuple(apps, keys)),
    skew: fc.option(fc.integer({ min: 1, max: 2 })),
  });

  it('breaks no rule of any pod, whoever comes first', async () => {
    await fc.assert(
      fc.property(fc.array(specs, { maxLength: 25 }), fc.nat(), (wanted, seed) => {
        const view = clusterView(nodes('a1 a2 b1 b2 c1'));
        const pods = wanted.map((one, at) => {
          const affinity: Affinity = {
            ...(one.apart && apart(term(...one.apart)).affinity),
            ...(one.near && near(term(...one.near)).affinity),
          };
          const labelSelector = { matchLabels: { app: one.app } };
          const even = one.skew === null ? {} : spread({ maxSkew: one.skew, labelSelector });
          return waitingPod(`p${at}`, { affinity, ...even }, {}, one.app, { app: one.app });
        });
        const there: { readonly app: string; readonly node: string; readonly at: number }[] = [];
        const isSame = (key: string, a: string, b: string) =>
          key === HOST ? a === b : a[0] === b[0];
        for (const [at, decision] of schedule(view, pods, createSeededRandom(seed)).entries()) {
          if (decision.type === 'unplaced') continue;
          const { node } = decision;
          const one = wanted[at]!;
          const company = (app: string, key: string) =>
            there.filter((other) => other.app === app && isSame(key, other.node, node));
          if (one.apart) assert.equal(company(...one.apart).length, 0);
          for (const other of there) {
            const shuns = wanted[other.at]!.apart;
            if (shuns?.[0] === one.app) assert.ok(!isSame(shuns[1], other.node, node));
          }
          if (one.near && company(...one.near).length === 0) {
            assert.equal(one.near[0], one.app);
            assert.ok(there.every(({ app }) => app !== one.app));
          }
          there.push({ app: one.app, node, at });
          if (one.skew === null) continue;
          const counts = ['a', 'b', 'c'].map(
            (zone) =>
              there.filter((other) => other.app === one.app && other.node[0] === zone).length,
          );
          const before = counts.map((count, i) => count - Number('abc'[i] === node[0]));
          assert.ok(counts['abc'.indexOf(node[0]!)]! - Math.min(...before) <= one.skew);
        }
      }),
      { numRuns: 200 },
    );
  });
});
