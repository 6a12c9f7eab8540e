// The log archive's actor on a full disk: it reports that once, continues when there is space, and loses no logs.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { archiveActor } from '../../../../actors/node/logs/archive-actor.ts';
import type { LogArchive } from '../../../../actors/node/logs/log-archive.ts';
import type { ObjectChange } from '../../../../actors/objects/objects.ts';
import { createActorSystem } from '../../../../runtime/index.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const MINUTE_MS = 60_000;
/** Enough to be compressed at once. */
const MUCH_BYTES = 20 * 1024 ** 2;
const FULL = 'no space left on device';

const pod = (uid: string): Stored<'Pod'> => ({
  metadata: { name: uid, namespace: 'shop', uid },
  spec: { nodeName: 'a', containers: [{ name: 'main', image: 'none' }] },
});

const goneFrom = (name: string): ObjectChange => ({
  kind: 'Pod',
  key: { kind: 'Pod', namespace: 'shop', name },
  object: undefined,
  previous: pod(name),
});

interface Disk {
  readonly isKept?: boolean;
  isFull: boolean;
  waitingBytes: number;
}

/** A peer with these pods, and what its archive was asked to do. */
function world(pods: readonly Stored<'Pod'>[], disk: Disk) {
  const simulation = createSimulation(1);
  const { clock, random, dispatcher } = simulation.peer('a');
  const log = createRingLogger(clock);
  const system = createActorSystem({
    peer: 'a',
    clock,
    random,
    dispatcher,
    log,
    onFailure: (path, error) => {
      throw new Error(`${path} failed`, { cause: error });
    },
  });
  const done: string[] = [];
  let arrived = (): void => undefined;
  let changed: (change: ObjectChange) => void = () => undefined;
  const write = async (what: string): Promise<void> => {
    if (disk.isFull) throw new Error(FULL);
    done.push(what);
  };
  const archive: LogArchive = {
    isKept: disk.isKept ?? true,
    hasAgeLimit: false,
    remember: ({ uid }) => write(`remembered ${uid}`),
    forget: (uid) => write(`forgot ${uid}`),
    addLines: () => write('event'),
    waitingBytes: async () => disk.waitingBytes,
    watch: (tell) => {
      arrived = tell;
      return () => undefined;
    },
    pack: async () => {
      done.push('packed');
      const report = { packed: 0, deletedBytes: 0, bytes: 0 };
      if (disk.isFull) return { ...report, trouble: FULL };
      disk.waitingBytes = 0;
      return report;
    },
    shrink: async () => 0,
    search: async function* () {
      yield { end: true };
    },
    losses: async () => ({ logs: 0, deletedAgeMs: undefined }),
    close: () => undefined,
  };
  const view = {
    get: () => undefined,
    getByUid: () => undefined,
    podsOnNode: () => pods,
    watch: (_: unknown, tell: (change: ObjectChange) => void) => {
      changed = tell;
      return () => undefined;
    },
  };
  const mesh = { self: 'a', members: () => [] };
  system.spawn('logs', archiveActor, { node: 'a', view, mesh, archive });
  return {
    done,
    arrive: () => arrived(),
    change: (one: ObjectChange) => changed(one),
    warnings: () => log.lines().filter(({ level }) => level === 'warn').length,
    pass: (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms }),
  };
}

describe('the log archive actor', () => {
  it('logs once that the disk is full, and records all pods when there is space', async () => {
    const disk = { isFull: true, waitingBytes: 0 };
    const { done, warnings, pass } = world([pod('a'), pod('b')], disk);
    await pass(5 * MINUTE_MS);
    assert.deepEqual([done, warnings()], [[], 1]);
    disk.isFull = false;
    await pass(2 * MINUTE_MS);
    assert.deepEqual(done, ['remembered a', 'remembered b']);
  });

  it('does not try to compress for each log that arrives while the disk is full', async () => {
    const disk = { isFull: true, waitingBytes: MUCH_BYTES };
    const { done, arrive, warnings, pass } = world([], disk);
    for (let i = 0; i < 10; i++) {
      await pass(1_000);
      arrive();
    }
    assert.deepEqual([done, warnings()], [['packed'], 1]);
    disk.isFull = false;
    await pass(15 * MINUTE_MS);
    assert.deepEqual(done, ['packed', 'packed']);
    disk.waitingBytes = MUCH_BYTES;
    arrive();
    await pass(1_000);
    assert.equal(done.length, 3, 'at once again');
  });

  it('compresses when pods are removed, if there are no notifications of new logs', async () => {
    const disk = { isFull: false, waitingBytes: 0 };
    const { done, change, pass } = world([], disk);
    await pass(1_000);
    disk.waitingBytes = MUCH_BYTES;
    change(goneFrom('a'));
    await pass(1_000);
    assert.deepEqual(done, ['packed']);
  });

  it('forgets pods with their logs if retention is off', async () => {
    const disk = { isKept: false, isFull: false, waitingBytes: 0 };
    const { done, change, pass } = world([pod('a')], disk);
    await pass(1_000);
    change(goneFrom('a'));
    await pass(1_000);
    assert.deepEqual(done, ['remembered a', 'forgot a']);
  });
});
