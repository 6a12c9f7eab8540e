// The pod network actor of one machine in a zone of any size, in virtual time, with counters at its ports.

import assert from 'node:assert/strict';
import { createNetworkGate } from '../../../../actors/node/routing/pod-network/network-gate.ts';
import { podNetworkActor } from '../../../../actors/node/routing/pod-network/pod-network-actor.ts';
import { createPodNetworkMemory } from '../../../../actors/node/routing/pod-network/pod-network-state.ts';
import { createPodPathTable } from '../../../../actors/node/routing/pod-network/pod-paths.ts';
import { networkKey } from '../../../../actors/objects/routing/zone-network.ts';
import type { Member, MemberEvent, MemberStatus } from '../../../../mesh/index.ts';
import { createActorSystem, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { viewOf } from '../../objects/view-of.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

export interface PodNetworkZone {
  /** `reads` counts the lookups of members. */
  readonly counts: { reads: number; probes: number };
  readonly commands: string[];
  /** The tunnel addresses that were probed. */
  readonly probed: Set<string>;
  readonly run: (ms: number) => Promise<unknown>;
  readonly setStatus: (index: number, status: MemberStatus) => void;
}

const memberAt = (index: number, status: MemberStatus): Member => ({
  peer: `n${index}`,
  status,
  incarnation: 1,
  addresses: [],
  facts: {
    name: `n${index}`,
    nodeAddress: `192.168.${index >> 8}.${index & 255}`,
    podNetwork: { key: Buffer.alloc(32, `k${index}.`).toString('base64') },
  },
});

export function createPodNetworkZone(size: number): PodNetworkZone {
  const simulation = createSimulation('growth');
  const { clock, random, dispatcher } = simulation.peer('n0');
  const onFailure = (path: string, why: Error): void => assert.fail(`${path}: ${why.message}`);
  const log = createRingLogger(clock);
  const system = createActorSystem({ peer: 'n0', clock, random, log, dispatcher, onFailure });
  const indexes = Array.from({ length: size }, (_, index) => index);
  const members = new Map(indexes.map((index) => [`n${index}`, memberAt(index, 'alive')]));
  const nodes = indexes.map((index) => ({
    kind: 'Node' as const,
    object: {
      metadata: { name: `n${index}`, annotations: { 'skein.dev/peer-id': `n${index}` } },
      spec: { podCIDRs: [`10.${128 + (index >> 8)}.${index & 255}.0/24`] },
    },
  }));
  const store = createMemoryStore();
  const value = JSON.stringify({ pods: ['10.128.0.0/9'] });
  store.apply({ compare: [], success: [{ type: 'put', key: networkKey, value }] });
  const counts = { reads: 0, probes: 0 };
  const commands: string[] = [];
  const probed = new Set<string>();
  const listeners = new Set<(event: MemberEvent) => void>();
  const member = (peer: string): Member | undefined => {
    counts.reads++;
    return members.get(peer);
  };
  const done = () => Promise.resolve(ok(undefined));
  const probe = (to: string): Promise<boolean> => {
    counts.probes++;
    probed.add(to);
    return Promise.resolve(true);
  };
  const probes = { ask: probe, isUp: probe, isDelivered: probe, close: () => undefined };
  system.spawn('pod-network', podNetworkActor, {
    node: 'n0',
    address: () => '192.168.0.0',
    store,
    view: viewOf(nodes),
    mesh: {
      self: 'n0',
      member,
      memberNamed: member,
      onMember: (listener) => {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
      setFacts: () => undefined,
      links: () => [],
      openStream: () => Promise.resolve(failed(new SkeinError('unavailable', 'no streams'))),
      handleStream: () => () => undefined,
    },
    links: {
      run: (more) => {
        commands.push(...more);
        return done();
      },
      // The kernel has WireGuard, and cannot be read for drift.
      ask: (command) =>
        Promise.resolve(
          command.includes('ip -o link')
            ? failed(new SkeinError('unavailable', 'no kernel'))
            : ok(command.endsWith('echo yes') ? 'yes' : ''),
        ),
      close: () => undefined,
    },
    openFrames: () => Promise.resolve(ok({ deliver: () => undefined, close: () => undefined })),
    openProbes: () => Promise.resolve(ok({ ...probes, lookUp: () => Promise.resolve([]) })),
    isEngineFree: () => Promise.resolve(ok(true)),
    hasEngineNetwork: () => Promise.resolve(false),
    configureEngine: done,
    wireGuardKeys: { secret: 'secret', public: 'public' },
    rules: { expect: () => () => undefined, change: () => undefined, settled: done },
    podPaths: createPodPathTable(),
    gate: createNetworkGate(clock),
    memory: createPodNetworkMemory(),
  });
  let untilMs = 0;
  return {
    counts,
    commands,
    probed,
    run: (ms) => simulation.run({ untilMs: (untilMs += ms) }),
    setStatus: (index, status) => {
      const changed = memberAt(index, status);
      members.set(changed.peer, changed);
      for (const listener of listeners) listener({ type: 'status', member: changed, was: 'alive' });
    },
  };
}
