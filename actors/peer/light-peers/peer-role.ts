// Whether this peer is a full peer or a light peer, and the restart by which it changes from one to the other.

import {
  isMarkedLight,
  markLight,
  replicaProtocol,
  sharesOf,
  unmarkLight,
} from '../../../consensus/index.ts';
import type { PeerTraits, RemoteMessage, Store, ZoneLog } from '../../../consensus/index.ts';
import type { Mesh, NodeFacts } from '../../../mesh/index.ts';
import { receiverChecksOf, wait, type Actor, type ActorSystem } from '../../../runtime/index.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { supervision } from '../supervision.ts';

/** A full peer that cannot leave the Raft log within this time stays a full peer. */
const LEAVE_TIMEOUT_MS = 10_000;

export interface PeerRole {
  readonly isLight: boolean;
  /** What the leader and light peers must know about this peer. */
  readonly facts: NodeFacts;
  /** Asks for a restart in the other role. */
  readonly change: () => void;
  /** Asks for a restart as a light peer with an empty partial replica. */
  readonly dropPartialReplica: () => void;
  /** Call it while the peer stops, after its last write and while its actors still run. */
  readonly leaveLog: (zoneLog: ZoneLog) => Promise<void>;
  /** Call it after the log is closed. Stores the role for the next start. */
  readonly store: () => Promise<void>;
}

export async function readRole({
  zoneLog: { disk, directory, memory },
  clock,
  restart,
}: PeerPorts): Promise<PeerRole> {
  const isLight = await isMarkedLight(disk, directory);
  const { stateBytes: maxStateBytes } = sharesOf(memory);
  let next: 'full' | 'light' | 'leaving' | undefined;
  const restartAs = (role: NonNullable<typeof next>, why: string): void => {
    if (next !== undefined) return;
    next = role;
    restart(why);
  };
  return {
    isLight,
    facts: { isLight, ...(Number.isFinite(maxStateBytes) && { maxStateBytes }) },
    change: () =>
      isLight
        ? restartAs('full', 'the zone needs this peer as a full peer')
        : restartAs('leaving', 'the zone makes this peer a light peer'),
    dropPartialReplica: () =>
      restartAs('light', 'the zone was recovered from a loss of its quorum'),
    leaveLog: async ({ store, leave }) => {
      if (next !== 'leaving') return;
      const isBlank = store.status().voters.length === 0;
      const left =
        isBlank || (await Promise.race([leave(), wait(clock, LEAVE_TIMEOUT_MS)]))?.ok === true;
      if (left) next = 'light';
    },
    store: async () => {
      if (isLight && next !== undefined) await unmarkLight(disk, directory);
      if (next === 'light') await markLight(disk, directory);
    },
  };
}

/** Listens on a light peer, at the address of the replica that it does not have, for its promotion by the leader. */
export function awaitPromotion(
  system: ActorSystem,
  store: Pick<Store, 'status'>,
  role: PeerRole,
): void {
  const actor: Actor<RemoteMessage, undefined, undefined> = {
    ...receiverChecksOf(replicaProtocol),
    start: () => undefined,
    receive: (_state, message) => {
      const isFromLeader = message.from.peer === store.status().leader;
      if (message.type === 'role' && !message.isLight && isFromLeader) role.change();
      return undefined;
    },
  };
  system.spawn(replicaProtocol.path, actor, undefined, supervision);
}

export const peerTraits = (mesh: Pick<Mesh, 'members'>, zone: string): readonly PeerTraits[] =>
  mesh
    .members()
    .filter(({ status, facts }) => status !== 'left' && facts.zone === zone)
    .map(({ peer, facts }) => ({
      peer,
      domain: facts.labels?.['topology.kubernetes.io/zone'] ?? facts.name ?? peer,
      isLight: facts.isLight === true,
      maxStateBytes: facts.maxStateBytes ?? Infinity,
    }));
