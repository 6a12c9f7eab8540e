// Carries out what `role-selection.ts` decides: the leader tells peers to become light peers or full peers.

import { proposeOwn } from './own-commands.ts';
import type { RemoteMessage } from './protocol.ts';
import { forgetReplica, replicaRecords } from './replica-records.ts';
import type { Replica, RoleWatch } from './replica.ts';
import {
  admitsReplica,
  fullPeersSetting,
  peersToPromote,
  peersToRelease,
} from './role-selection.ts';
import type { PeerTraits, RoleCandidate, ZoneRoles } from './role-selection.ts';
import { leadingPeer } from './routes.ts';

const CHECK_INTERVAL_MS = 1_000;
/** How long the leader keeps a place for a peer that it has promoted or admitted. */
const EXPECTED_TIMEOUT_MS = 30_000;
/** The record of a replica is removed once its peer has said for this long that it is a light peer. */
const ORPHAN_TIMEOUT_MS = 30_000;

export const createRoleWatch = (): RoleWatch => ({
  dueMs: 0,
  expected: new Map(),
  orphans: new Map(),
  isReleased: false,
});

const isAlwaysLight = ({ roles, machine }: Replica, peer: string): boolean =>
  roles?.isAlwaysLight?.(machine.view, peer) === true;

function zoneRoles(replica: Replica, peers: readonly PeerTraits[]): ZoneRoles {
  const { machine, raft, health, self, roleWatch } = replica;
  const { voters } = raft.status().conf;
  const records = new Map(replicaRecords(machine.view).map((record) => [record.peer, record]));
  for (const peer of records.keys()) roleWatch.expected.delete(peer);
  const sizes = new Map(peers.map(({ peer, maxStateBytes }) => [peer, maxStateBytes]));
  const candidateOf = ({ peer, domain }: Pick<PeerTraits, 'domain' | 'peer'>): RoleCandidate => {
    const isLeader = peer === self.peer;
    return {
      peer,
      domain,
      // No state fits such a peer, so it is never promoted.
      maxStateBytes: isAlwaysLight(replica, peer) ? 0 : (sizes.get(peer) ?? Infinity),
      alive: isLeader || health.isAlive(peer),
      deadForMs: isLeader ? 0 : health.deadForMs(peer),
      isVoter: voters.includes(records.get(peer)?.replica ?? 0),
      isLeader,
    };
  };
  const isAvailable = ({ peer, isLight }: PeerTraits): boolean =>
    isLight && !records.has(peer) && !roleWatch.expected.has(peer);
  return {
    full: [...records.values()].filter(({ isWitness }) => !isWitness).map(candidateOf),
    light: peers.filter(isAvailable).map(candidateOf),
    expected: new Set(roleWatch.expected.keys()),
    stateBytes: machine.liveBytes(),
    setting: fullPeersSetting(machine.view),
  };
}

/** Called by the leader with each tick. */
export function considerRoles(replica: Replica, nowMs: number): void {
  const { roleWatch } = replica;
  if (nowMs < roleWatch.dueMs || replica.roles === undefined) return;
  roleWatch.dueMs = nowMs + CHECK_INTERVAL_MS;
  for (const [peer, sinceMs] of roleWatch.expected) {
    if (nowMs - sinceMs > EXPECTED_TIMEOUT_MS) roleWatch.expected.delete(peer);
  }
  const peers = replica.roles.peers();
  forgetOrphans(replica, peers, nowMs);
  const zone = zoneRoles(replica, peers);
  for (const peer of peersToPromote(zone)) roleWatch.expected.set(peer, nowMs);
  // Repeated, since a message may get lost.
  for (const { peer, isLight } of peers) {
    if (isLight && roleWatch.expected.has(peer)) tellRole(replica, peer, false);
  }
  for (const peer of peersToRelease(zone)) tellRole(replica, peer, true);
}

/** A peer may be recorded just as it becomes a light peer, if it asked to join twice and got two answers. */
function forgetOrphans(replica: Replica, peers: readonly PeerTraits[], nowMs: number): void {
  const { roleWatch, machine } = replica;
  const light = new Set(peers.filter(({ isLight }) => isLight).map(({ peer }) => peer));
  const orphans = replicaRecords(machine.view).filter(({ peer }) => light.has(peer));
  const before = roleWatch.orphans;
  roleWatch.orphans = new Map(orphans.map(({ replica: id }) => [id, before.get(id) ?? nowMs]));
  for (const [id, sinceMs] of roleWatch.orphans) {
    if (nowMs - sinceMs < ORPHAN_TIMEOUT_MS) continue;
    proposeOwn(replica, [{ type: 'transaction', transaction: forgetReplica(id) }]);
  }
}

/** Whether the leader may record a new replica. If not, the replica is told to become a light peer. */
export function admitReplica(
  replica: Replica,
  { from, isWitness, maxStateBytes = Infinity }: Extract<RemoteMessage, { type: 'join' }>,
  nowMs: number,
): boolean {
  if (isAlwaysLight(replica, from.peer)) {
    tellRole(replica, from.peer, true);
    return false;
  }
  if (isWitness === true || replica.roles === undefined) return true;
  const { expected } = replica.roleWatch;
  if (admitsReplica(zoneRoles(replica, replica.roles.peers()), from.peer, maxStateBytes)) {
    expected.set(from.peer, nowMs);
    return true;
  }
  expected.delete(from.peer);
  tellRole(replica, from.peer, true);
  return false;
}

function tellRole(replica: Replica, peer: string, isLight: boolean): void {
  const message = { type: 'role', from: replica.self, isLight } as const;
  if (peer === replica.self.peer) roleReceived(replica, message);
  else replica.replicaAt(peer).tell(message);
}

export function roleReceived(
  replica: Replica,
  { from, isLight }: Extract<RemoteMessage, { type: 'role' }>,
): void {
  const { roleWatch, raft, traits } = replica;
  const isBlank = raft.status().conf.voters.length === 0;
  // A replica that lacks the memory for the zone's snapshot may never learn which peer leads.
  const isCredible = isBlank || from.peer === (leadingPeer(replica) ?? from.peer);
  if (!isLight || !isCredible || roleWatch.isReleased || traits.isWitness === true) return;
  roleWatch.isReleased = true;
  replica.roles?.onReleased();
}
