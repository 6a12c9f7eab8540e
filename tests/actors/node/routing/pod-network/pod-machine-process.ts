// The network of pods on one machine, without the rest of a peer: the program behind pod-machines.ts.

import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Member, MemberEvent, MemberStatus } from '../../../../../mesh/index.ts';
import { sealingKeyFrom, sha256 } from '../../../../../mesh/index.ts';
import {
  createActorSystem,
  createImmediateDispatcher,
  createStreamLogger,
  createSystemClock,
  createSystemRandom,
  ok,
} from '../../../../../runtime/index.ts';
import { networkKey } from '../../../../../actors/objects/routing/zone-network.ts';
import type { ZoneNetwork } from '../../../../../actors/objects/routing/zone-network.ts';
import { REPLICAS_ADDRESS_KEY } from '../../../../../actors/objects/storage/replicated-volumes.ts';
import { createNftProcess } from '../../../../../actors/node/routing/nftables/nft-process.ts';
import { createRulesetWriter } from '../../../../../actors/node/routing/nftables/ruleset-writer.ts';
import { REMOVE_ALL } from '../../../../../actors/node/routing/pod-network/leftover-entries.ts';
import { createNetworkGate } from '../../../../../actors/node/routing/pod-network/network-gate.ts';
import { podNetworkActor } from '../../../../../actors/node/routing/pod-network/pod-network-actor.ts';
import { createPodNetworkMemory } from '../../../../../actors/node/routing/pod-network/pod-network-state.ts';
import { podNetworkRuleSection } from '../../../../../actors/node/routing/pod-network/pod-network-rules.ts';
import { serviceRuleSection } from '../../../../../actors/node/routing/services/base-rules.ts';
import { createPodPathTable } from '../../../../../actors/node/routing/pod-network/pod-paths.ts';
import { createShellNetworkLinks } from '../../../../../actors/node/routing/pod-network/shell-network-links.ts';
import { openUdpFrameSocket } from '../../../../../actors/node/routing/pod-network/udp-frame-socket.ts';
import { openUdpPathProbes } from '../../../../../actors/node/routing/pod-network/udp-path-probes.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { viewOf } from '../../../objects/view-of.ts';

export interface MachineStart {
  /** Which of the machines this one is. */
  readonly own: number;
  readonly machines: readonly { readonly address: string; readonly ranges: readonly string[] }[];
  readonly network: ZoneNetwork;
  readonly hasWire: boolean;
}

export type MachineOrder =
  | { readonly type: 'status'; readonly of: number; readonly status: MemberStatus }
  | { readonly type: 'settings'; readonly network: ZoneNetwork }
  | { readonly type: 'remove' };

/** Streams of this small mesh. */
const PORT = 7000;
const nameOf = (index: number): string => `machine-${index}`;
const keysOf = (index: number) => {
  const { privateKey, publicKey } = sealingKeyFrom(sha256(Buffer.from(nameOf(index))));
  const text = (key: Uint8Array): string => Buffer.from(key).toString('base64');
  return { secret: text(privateKey), public: text(publicKey) };
};

const { own, machines, network, hasWire } = JSON.parse(process.argv[2]!) as MachineStart;
const clock = createSystemClock();
const log = createStreamLogger({ clock, stream: process.stderr, level: 'warn' });
const listeners = new Set<(event: MemberEvent) => void>();
const members = new Map(
  machines.map(({ address }, index): [string, Member] => [
    nameOf(index),
    {
      peer: nameOf(index),
      status: 'alive',
      incarnation: 1,
      addresses: [`${address}:7460`],
      facts: {
        name: nameOf(index),
        nodeAddress: address,
        podNetwork: hasWire ? { key: keysOf(index).public, tunnelsReplicas: true } : {},
      },
    },
  ]),
);
const nodes = machines.map(({ ranges, address }, index) => ({
  kind: 'Node' as const,
  object: {
    metadata: {
      name: nameOf(index),
      annotations: { 'skein.dev/peer-id': nameOf(index), [REPLICAS_ADDRESS_KEY]: address },
    },
    spec: { podCIDRs: [...ranges] },
  },
}));

let taken: ((from: string, header: unknown, stream: Duplex) => void) | undefined;
const server = createServer((socket) => {
  const from = machines.findIndex(({ address }) => address === socket.remoteAddress);
  taken?.(nameOf(from), {}, socket);
});
server.listen(PORT, machines[own]!.address);
await once(server, 'listening');

const store = createMemoryStore();
const set = (next: ZoneNetwork): void =>
  void store.apply({
    compare: [],
    success: [{ type: 'put', key: networkKey, value: JSON.stringify(next) }],
  });
set(network);

const links = createShellNetworkLinks(['sh']);
const door = createNetworkGate(clock);
const rules = createRulesetWriter({
  program: createNftProcess(['nft', '-i']),
  sections: [serviceRuleSection, podNetworkRuleSection],
  families: ['ip', 'ip6'],
  clock,
  log,
});
const system = createActorSystem({
  peer: nameOf(own),
  clock,
  random: createSystemRandom(),
  log,
  dispatcher: createImmediateDispatcher(),
  onFailure: (path, error) => {
    throw new Error(`${path} failed`, { cause: error });
  },
});
system.spawn('pod-network', podNetworkActor, {
  node: nameOf(own),
  address: () => machines[own]!.address,
  store,
  view: viewOf(nodes),
  mesh: {
    self: nameOf(own),
    member: (peer) => members.get(peer),
    memberNamed: (name) => members.get(name),
    onMember: (changed) => {
      listeners.add(changed);
      return () => void listeners.delete(changed);
    },
    setFacts: () => undefined,
    links: () => [],
    openStream: async (to) => {
      const { address } = machines[Number(to.split('-')[1])]!;
      const socket = connect({
        host: address,
        port: PORT,
        localAddress: machines[own]!.address,
        noDelay: true,
      });
      await once(socket, 'connect');
      return ok(socket);
    },
    handleStream: (_protocol, handler) => {
      taken = handler;
      return () => (taken = undefined);
    },
  },
  links,
  openFrames: openUdpFrameSocket,
  openProbes: openUdpPathProbes,
  isEngineFree: () => Promise.resolve(ok(true)),
  hasEngineNetwork: () => Promise.resolve(false),
  configureEngine: () => Promise.resolve(ok(undefined)),
  wireGuardKeys: keysOf(own),
  rules,
  podPaths: createPodPathTable(),
  gate: door,
  memory: createPodNetworkMemory(),
});

process.on('message', (order: MachineOrder) => {
  if (order.type === 'remove') {
    void system
      .stop()
      .then(() => links.run(REMOVE_ALL))
      .then(() => process.send!('removed'));
    return;
  }
  if (order.type === 'settings') return set(order.network);
  const member = members.get(nameOf(order.of))!;
  const next = { ...member, status: order.status };
  members.set(nameOf(order.of), next);
  for (const tell of listeners) tell({ type: 'status', member: next, was: member.status });
});
process.on('disconnect', () => process.exit(0));
const passed = await door.pass();
process.send!(passed.ok ? 'ready' : passed.error.message);
