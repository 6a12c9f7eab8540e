// Single writers never run twice. They are replaced within seconds when their peer dies, and left alone after a brief
// stall.

import { deepEqual, equal, notEqual, ok } from 'node:assert/strict';
import type { ContainerDriver } from '../../actors/node/containers/driver/container-driver.ts';
import { call } from './api-client.ts';
import type { Cluster, Member } from './cluster.ts';
import { runScenario } from './scenario.ts';
import { noFaults } from './simulated-container-driver.ts';
import { createWriters, judgeWriters, writerCount, writerSet } from './single-writers.ts';
import { raiseStage, type Stage } from './stage.ts';
import { engineCalls } from './watched-engine.ts';

const names = Array.from({ length: writerCount }, (_, i) => `${writerSet}-${i}`);

interface Copy {
  readonly machine: string;
  readonly id: string;
}

interface WriterStage extends Stage {
  /** The running instance of each pod name. */
  readonly live: ReadonlyMap<string, Copy>;
  readonly wrongs: readonly string[];
  readonly machineOf: (name: string) => Member;
}

/** Three peers and a StatefulSet whose pods run. */
async function raise(seed: number, forgetsDeadlines = false): Promise<WriterStage> {
  const containerFaults = { ...noFaults, forgetsDeadlines };
  const wrongs: string[] = [];
  const live = new Map<string, Copy>();
  const stage = await raiseStage({ seed, containerFaults }, (cluster) => {
    judgeWriters(cluster, (what) => wrongs.push(what));
    cluster.onContainer((machine, { id, state }, { name }) => {
      if (state === 'running') live.set(name, { machine, id });
      else if (live.get(name)?.id === id) live.delete(name);
    });
  });
  const { cluster, create, until } = stage;
  // Until then the zone would not survive the loss of its first peer.
  const allVote = (): boolean =>
    cluster.up().every(({ life }) => life.peer.store.status().voters.length === 3);
  await until('all vote', allVote, 10_000);
  await create(createWriters.path, createWriters.body);
  await until('the writers run', () => live.size === writerCount, 20_000);
  const machineOf = (name: string): Member =>
    cluster.members().find((one) => one.name === live.get(name)?.machine)!;
  return { ...stage, live, wrongs, machineOf };
}

/**
 * Faults that may hit a peer at any moment. It then continues its pending step with a stale or a fresh view of the
 * zone.
 */
const strikes = [
  'freezes, and goes on before it learns that it was replaced',
  'freezes, and goes on when it has learned that it was replaced',
  'dies and starts again',
] as const;
const LATE_MS = 2_000;

/** Injects the fault once, into the first peer that reaches this step, and reports which peer that was. */
function strikeAt(
  cluster: Cluster,
  asked: keyof ContainerDriver,
  moment: 'asks' | 'hears',
  how: (typeof strikes)[number],
): () => Member | undefined {
  let struck: Member | undefined;
  cluster.onEngine((member, called, at) => {
    if (struck !== undefined || called !== asked || at !== moment) return undefined;
    struck = member;
    if (how === 'dies and starts again') cluster.crash(member);
    else cluster.freeze(member);
    return how === 'freezes, and goes on when it has learned that it was replaced'
      ? LATE_MS
      : undefined;
  });
  return () => struck;
}

/** Ends the pod, so that its successor goes through all steps. */
const replace = (cluster: Cluster, name: string): void =>
  void call(cluster, cluster.up()[0]!, {
    method: 'DELETE',
    path: `/api/v1/namespaces/default/pods/${name}`,
  });

describe('single writers of a simulated cluster', function () {
  it('run again within 25 s of the death of their peer, leader or not, and never twice', async () => {
    const { cluster, live, wrongs, until, pass, machineOf } = await raise(1);
    const tookMs: number[] = [];
    for (let round = 0; round < 8; round++) {
      const name = names[round % names.length]!;
      const victim = machineOf(name);
      cluster.crash(victim);
      const isBack = (): boolean => ![undefined, victim.name].includes(live.get(name)?.machine);
      tookMs.push(await until(`${name} runs elsewhere`, isBack, 25_000));
      cluster.start(victim);
      const isWhole = (): boolean => cluster.up().length === 3 && live.size === writerCount;
      await until('all is well again', isWhole, 30_000);
      await pass(12_000);
    }
    deepEqual(wrongs, []);
    // No replacement may start before the deadline, because the dead peer's keepers run their pods until then.
    ok(Math.min(...tookMs) > 16_000, `took ${tookMs.join(', ')} ms`);
  });

  it('live on when their peer is cut off for a moment, and end in time when it stays so', async () => {
    const { cluster, live, wrongs, until, pass, machineOf } = await raise(2);
    const [name] = names as [string];
    const host = machineOf(name);
    const others = cluster.members().flatMap((one) => (one === host ? [] : [one.name]));
    const before = live.get(name);
    cluster.network.partition([[host.name], others]);
    await pass(8_000);
    cluster.network.heal();
    await pass(10_000);
    equal(live.get(name)?.id, before?.id);
    cluster.network.partition([[host.name], others]);
    await until('it has ended where it was', () => live.get(name) === undefined, 16_000);
    await until('it runs elsewhere', () => live.has(name), 12_000);
    notEqual(live.get(name)?.machine, host.name);
    cluster.network.heal();
    await pass(10_000);
    deepEqual(wrongs, []);
  });

  it('go on under their old lease when their peer is started again at once', async () => {
    const { cluster, live, wrongs, pass, machineOf } = await raise(3);
    const [name] = names as [string];
    const host = machineOf(name);
    const before = live.get(name);
    cluster.crash(host);
    await pass(500);
    cluster.start(host);
    await pass(15_000);
    equal(live.get(name)?.id, before?.id);
    deepEqual(wrongs, []);
  });

  for (const how of strikes) {
    it(`are never two when their peer ${how} at any step of their life`, async () => {
      const { cluster, live, wrongs, until, pass } = await raise(4);
      const [name] = names as [string];
      for (const asked of engineCalls) {
        for (const moment of ['asks', 'hears'] as const) {
          const step = `${asked}, ${moment}`;
          const struck = strikeAt(cluster, asked, moment, how);
          replace(cluster, name);
          await until(`a peer has come to ${step}`, () => struck() !== undefined, 60_000);
          // Longer than a lease lasts: the zone gives its writers to others.
          await pass(24_000);
          const victim = struck()!;
          cluster.resume(victim);
          cluster.start(victim);
          const isWhole = (): boolean => cluster.up().length === 3 && live.size === writerCount;
          await until(`all is well after ${step}`, isWhole, 60_000);
          await pass(LATE_MS);
          deepEqual(wrongs, [], step);
        }
      }
    });
  }

  for (const seed of [1, 2]) {
    it(`are never two in the storm of seed ${seed}`, async () => {
      const faults = ['crash', 'power', 'freeze', 'partition', 'one-way', 'drift'] as const;
      const { wrongs } = await runScenario({ seed, peers: 3, minutes: 0.7, faults });
      deepEqual(wrongs, []);
    });
  }

  it('are found out when engines forget their deadlines', async () => {
    const { cluster, live, wrongs, pass, machineOf } = await raise(1, true);
    cluster.crash(machineOf(names[0]!));
    await pass(25_000);
    equal(live.size, writerCount);
    ok(
      wrongs.some((what) => what.includes('lives twice')),
      'the judge must see two copies',
    );
  });
});
