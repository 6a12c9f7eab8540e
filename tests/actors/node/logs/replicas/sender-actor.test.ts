// When logs are sent to another peer, and to which one, as peers come and go.

import assert from 'node:assert/strict';
import { logSenderActor } from '../../../../../actors/node/logs/replicas/sender-actor.ts';
import { logReceiverActor } from '../../../../../actors/node/logs/replicas/receiver-actor.ts';
import { logReplicationProtocol } from '../../../../../actors/node/logs/replicas/replica-protocol.ts';
import type { HeldLogReplicas } from '../../../../../actors/node/logs/replicas/held-replicas.ts';
import type { OwnFile, OwnLogs } from '../../../../../actors/node/logs/replicas/own-logs.ts';
import type { Member } from '../../../../../mesh/index.ts';
import { createActorSystem, formatAddress, SkeinError } from '../../../../../runtime/index.ts';
import type { ActorRef, Address } from '../../../../../runtime/index.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const SECOND_MS = 1_000;

/** A peer whose only log has the length `written`, and other peers that may hold replicas of it. */
function world(others: readonly string[]) {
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
  const status = new Map<string, Member['status']>(others.map((peer) => [peer, 'alive']));
  const facts = new Map(others.map((peer) => [peer, {}]));
  const members = (): readonly Member[] =>
    ['a', ...others].map((peer) => ({
      peer,
      status: status.get(peer) ?? 'alive',
      incarnation: 1,
      addresses: [],
      facts: { name: peer, logCopies: facts.get(peer) ?? {} },
    }));
  const file: OwnFile = {
    log: 'uid_main_0',
    number: 1,
    podUid: 'uid',
    bytes: 0,
    endedMs: undefined,
    path: '',
  };
  const sent: string[] = [];
  const state = { written: 0, hasPods: true, looks: 0 };
  /** What each of the others has. */
  const there = new Map<string, number>();
  for (const peer of others) {
    const alive = (): void => {
      if (status.get(peer) !== 'alive') throw new SkeinError('unavailable', 'it is gone');
    };
    const held: HeldLogReplicas = {
      nodes: () => (there.has(peer) ? { a: 'a' } : {}),
      begin: async () => {
        alive();
        sent.push(`begin ${peer}`);
        const growing = { 'uid_main_0.000001': there.get(peer) ?? 0 };
        return { upToMs: 0, roomBytes: 0, growing, whole: [] };
      },
      take: async (_, batch) => {
        alive();
        const bytes = (there.get(peer) ?? 0) + batch.length;
        there.set(peer, bytes);
        sent.push(`${batch.length} to ${peer}`);
        return [bytes];
      },
      writtenToMs: () => undefined,
      search: async function* () {},
    };
    const mesh = { setFacts: ({ logCopies = {} }) => void facts.set(peer, logCopies) };
    system.spawn(`${logReplicationProtocol.path}-${peer}`, logReceiverActor, { mesh, held });
  }
  const own: OwnLogs = {
    files: () => (state.hasPods ? [{ ...file, bytes: state.written }] : []),
    archivedSince: async () => [],
    arrived: () => undefined,
    read: async (_, offset) => ({
      bytes: new Uint8Array(state.written - offset),
      isAll: true,
      endedMs: undefined,
    }),
    podOf: (uid) => ({
      uid,
      what: 'logs',
      namespace: '',
      namespaceUid: '',
      name: '',
      labels: {},
      owners: [],
    }),
    zip: async ({ parts }) => parts[0]!.bytes,
  };
  system.spawn('copier', logSenderActor, {
    node: 'a',
    mesh: { self: 'a', members, member: (peer) => members().find((one) => one.peer === peer) },
    system: {
      ask: system.ask,
      // The others live in the same system here.
      ref: <M>(address: Address): ActorRef<M> => {
        const [, peer, path] = /^skein:\/\/([^/]+)\/(.*)$/.exec(address) ?? [];
        return system.ref<M>(formatAddress({ peer: 'a', path: `${path}-${peer}` }));
      },
    },
    own,
    keptMs: undefined,
    watch: () => () => undefined,
    liveLogs: async () => {
      state.looks++;
      return [];
    },
    hasPods: () => state.hasPods,
  });
  return {
    state,
    status,
    log,
    pass: async (seconds: number): Promise<readonly string[]> => {
      await simulation.run({ untilMs: simulation.nowMs() + seconds * SECOND_MS });
      return sent.splice(0);
    },
  };
}

describe('the log replica sender', () => {
  it('sends what is new within five seconds, and nothing while nothing is written', async () => {
    const { state, pass } = world(['b']);
    assert.deepEqual(await pass(60), []);
    state.written = 100;
    assert.deepEqual(await pass(5), ['begin b', '100 to b']);
    assert.deepEqual(await pass(600), []);
    state.written = 130;
    assert.deepEqual(await pass(5), ['30 to b']);
  });

  it('waits a minute for a peer that restarts, and then chooses another', async () => {
    const { state, status, pass } = world(['b', 'c']);
    state.written = 100;
    const [, first] = /begin (.)/.exec((await pass(5)).join()) ?? [];
    const other = first === 'b' ? 'c' : 'b';
    status.set(first!, 'dead');
    state.written = 150;
    assert.deepEqual(await pass(40), []);
    status.set(first!, 'alive');
    assert.deepEqual(await pass(10), [`begin ${first}`, `50 to ${first}`]);
    status.set(first!, 'dead');
    state.written = 170;
    assert.deepEqual(await pass(90), [`begin ${other}`, `170 to ${other}`]);
  });

  it('logs once that no peer accepts replicas, and keeps trying', async () => {
    const { state, status, log, pass } = world(['b']);
    state.written = 100;
    await pass(5);
    // It seems to be there, but does not answer.
    status.set('b', 'suspect');
    state.written = 200;
    await pass(600);
    const told = log.lines().filter(({ level }) => level === 'warn');
    assert.equal(told.length, 1);
    status.set('b', 'alive');
    assert.deepEqual(await pass(15), ['begin b', '100 to b']);
  });

  it('leaves the engine alone while there are no pods, and replicates at once what the first one writes', async () => {
    const { state, pass } = world(['b']);
    state.hasPods = false;
    await pass(100);
    assert.equal(state.looks, 2);
    Object.assign(state, { hasPods: true, written: 7 });
    assert.deepEqual(await pass(4), ['begin b', '7 to b']);
  });
});
