// A zone with so many nodes that the host name is checked per node, and not per topology domain.

import { deepEqual, equal, ok } from 'node:assert/strict';
import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { schedule, type Decision } from '../../../../actors/zone/scheduling/schedule.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { clusterView, nodeView, runningPod, waitingPod } from './cluster.ts';

const ZONE = 'topology.kubernetes.io/zone';
const HOST = 'kubernetes.io/hostname';
const ZONES = 4;
const NODES = 200;

const nodes = Array.from({ length: NODES }, (_, at) =>
  nodeView(`n${at}`, { labels: { [ZONE]: `z${at % ZONES}` }, cpu: '4' }),
);
const zoneOf = (node: string): string => `z${Number(node.slice(1)) % ZONES}`;

const only = (app: string, topologyKey: string) => ({
  requiredDuringSchedulingIgnoredDuringExecution: [
    { topologyKey, labelSelector: { matchLabels: { app } } },
  ],
});

const nodesOf = (decisions: readonly Decision[]): readonly string[] =>
  decisions.flatMap((decision) => (decision.type === 'placed' ? [decision.node] : []));

const pods = (count: number, spec: Partial<PodSpec>, requests = {}, owner = 'web') =>
  Array.from({ length: count }, (_, at) =>
    waitingPod(`${owner}-${at}`, spec, requests, owner, { app: owner }),
  );

describe('a zone with many nodes', () => {
  it('keeps pods with anti-affinity on separate nodes', () => {
    const spec = { affinity: { podAntiAffinity: only('web', HOST) } };
    const taken = Array.from({ length: 30 }, (_, at) =>
      runningPod(`r${at}`, `n${at}`, { app: 'web' }),
    );
    const decisions = schedule(clusterView(nodes, taken), pods(180, spec), createSeededRandom(1));
    const chosen = nodesOf(decisions);
    equal(chosen.length, NODES - 30);
    equal(new Set(chosen).size, chosen.length);
    ok(chosen.every((node) => Number(node.slice(1)) >= 30));
  });

  it('keeps them near others at the same time', () => {
    const affinity = { podAffinity: only('db', ZONE), podAntiAffinity: only('web', HOST) };
    const view = clusterView(nodes, [runningPod('db', 'n2', { app: 'db' })]);
    const chosen = nodesOf(schedule(view, pods(60, { affinity }), createSeededRandom(1)));
    equal(chosen.length, NODES / ZONES);
    deepEqual([...new Set(chosen.map(zoneOf))], ['z2']);
  });

  it('spreads each controller by itself, though their pods demand the same', () => {
    const requests = { cpu: '1' };
    const wanted = ['web', 'api', 'job'].flatMap((owner) => pods(NODES, {}, requests, owner));
    const decisions = schedule(clusterView(nodes), wanted, createSeededRandom(1));
    for (const owner of ['web', 'api', 'job']) {
      const own = decisions.filter(({ pending }) => pending.group === owner);
      const most = Math.max(...countsOf(nodesOf(own)));
      ok(most <= 2, `${most} pods of ${owner} on one node`);
    }
    equal(nodesOf(decisions).length, 3 * NODES);
  });
});

function countsOf(names: readonly string[]): readonly number[] {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts.values()];
}

describe('a zone with so many nodes that a sample is ranked', () => {
  const MANY = 1_500;
  let scored = 0;
  const many = Array.from({ length: MANY }, (_, at) => ({
    ...nodeView(`n${at}`, { labels: { [ZONE]: `z${Math.floor(at / 500)}` }, cpu: '1' }),
    load: () => void (scored += 1),
  }));
  const place = (wanted: ReturnType<typeof pods>, among = many, limit?: number) =>
    nodesOf(schedule(clusterView(among), wanted, createSeededRandom(1), limit));

  it('scores as many nodes as in a zone with a fifth of them', () => {
    const scoredAmong = (count: number): number => {
      scored = 0;
      place(pods(3, {}), many.slice(0, count));
      return scored;
    };
    equal(scoredAmong(MANY), scoredAmong(MANY / 5));
  });

  it('spreads pods over failure domains whose nodes are neighbours by name', () => {
    const racks = place(pods(3, {})).map((node) => Math.floor(Number(node.slice(1)) / 500));
    equal(new Set(racks).size, 3);
  });

  it('finds the only node that can run a pod', () => {
    const single = nodeView('only', { labels: { disk: 'ssd' } });
    const wanted = pods(1, { nodeSelector: { disk: 'ssd' } });
    deepEqual(place(wanted, [...many, { ...single, load: () => undefined }]), ['only']);
  });

  it('leaves pods undecided once a batch has examined enough nodes', () => {
    const wanted = Array.from({ length: 20 }, (_, at) =>
      pods(1, {}, { cpu: `${at + 1}m` }, `o${at}`),
    );
    equal(place(wanted.flat(), many, 1_000).length, 4);
  });
});
