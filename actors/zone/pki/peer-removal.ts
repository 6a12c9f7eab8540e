// Ends another peer's membership at a user's request, whether that peer is running or not.
//
//   may it be removed? --one transaction--> record ended, name freed, authority and seat taken, Node and duties gone
//      every peer, as it applies that:       cuts its links (mesh)         the leader: gives its vote to another peer
//      the peer itself, if it is running:    ends its pods and itself      duties: pods run elsewhere

import type { KeyValue, Store } from '../../../consensus/index.ts';
import type { Mesh, PeerId } from '../../../mesh/index.ts';
import { failed, ok, SkeinError, type Clock, type Result } from '../../../runtime/index.ts';
import type { Behalf } from '../../objects/store/write-origin.ts';
import { dutiesHeldBy } from '../duties/duty.ts';
import type { Objects } from '../../objects/objects.ts';
import { endMembershipTransaction } from './ended-membership.ts';
import { nameKey, peerKey, readPeer } from './records.ts';

const BARRIER_TIMEOUT_MS = 3_500;
/** A running peer often writes its own Node. If that was faster, the removal is decided again. */
const ATTEMPTS_LIMIT = 20;

export interface RemovalDependencies {
  readonly store: Store;
  readonly objects: Objects;
  readonly mesh: Pick<Mesh, 'self' | 'member'>;
}

/** The facts about the zone that decide whether a peer can be removed. */
export interface ZoneView {
  readonly self: PeerId;
  readonly voters: readonly PeerId[];
  readonly learners: readonly PeerId[];
  readonly witnesses: readonly PeerId[];
  readonly isAlive: (peer: PeerId) => boolean;
  readonly nameOf: (peer: PeerId) => string;
}

/** Returns why the peer cannot be removed; undefined when it can. */
export function refuseRemoval(peer: PeerId, zone: ZoneView): SkeinError | undefined {
  const { voters, learners, witnesses, isAlive, nameOf } = zone;
  const name = nameOf(peer);
  const refuse = (sentence: string) => new SkeinError('forbidden', sentence);
  const others = [...voters, ...learners].filter((other) => other !== peer);
  if (others.length === 0) {
    return refuse(`${name} is the only peer of its zone: stop it instead of removing it`);
  }
  if (others.every((other) => witnesses.includes(other))) {
    return refuse(
      `without ${name} only witnesses would be left, which run no pods: join another peer first`,
    );
  }
  if (peer === zone.self) {
    return refuse(
      `${name} is serving this request, and would stop before it could respond: use another peer with --peer, or let it leave gracefully: skein leave --peer ${name}`,
    );
  }
  if (!voters.includes(peer)) return undefined;
  const staying = voters.filter((voter) => voter !== peer);
  const living = staying.filter(isAlive);
  const quorum = Math.floor(voters.length / 2) + 1;
  if (living.length >= quorum) return undefined;
  if (staying.length === 0) {
    return refuse(
      `${name} is the only voter of its zone: let it leave gracefully, which transfers the vote: skein leave --peer ${name}`,
    );
  }
  const dead = staying.filter((voter) => !isAlive(voter)).map(nameOf);
  const all = voters.map(nameOf).join(', ');
  const missing = dead.length === 0 ? 'join another peer' : `bring back ${dead.join(', ')}`;
  return refuse(
    `removing ${name} now would cost the zone its quorum: of its voters ${all}, ${quorum} must stay alive, but only ${living.length} would; ${missing} first`,
  );
}

/**
 * Errors: not-found (no peer has this name), forbidden (it is the last one, or the quorum would be lost), unavailable,
 * timeout. Resolves with the peer's id once its end is in the log.
 */
export async function removePeer(
  name: string,
  { store, objects, mesh }: RemovalDependencies,
  clock: Clock,
  behalf: Behalf,
): Promise<Result<PeerId>> {
  const current = await store.barrier(BARRIER_TIMEOUT_MS);
  if (!current.ok) return current;
  let last: Result<unknown> = ok(undefined);
  for (let attempt = 0; attempt < ATTEMPTS_LIMIT; attempt++) {
    const kv = recordNamed(store, name);
    if (kv === undefined) {
      return failed(new SkeinError('not-found', `no peer of this zone is named ${name}`));
    }
    const peer = kv.key.slice(peerKey('').length);
    const refusal = refuseRemoval(peer, zoneView(store, mesh));
    if (refusal !== undefined) return failed(refusal);
    last = await write(name, peer, kv, { store, objects, mesh }, clock, behalf);
    if (last.ok) return ok(peer);
    // Retry if the peer's Node, or the lock of a duty that it holds, was written or deleted meanwhile.
    if (last.error.code !== 'conflict' && last.error.code !== 'not-found') return last;
  }
  return last as Result<never>;
}

function recordNamed({ view }: Store, name: string): KeyValue | undefined {
  const owner = view.get(nameKey(name));
  return owner && view.get(peerKey(owner.value));
}

function write(
  name: string,
  peer: PeerId,
  kv: KeyValue,
  { store, objects, mesh }: RemovalDependencies,
  clock: Clock,
  behalf: Behalf,
): Promise<Result<unknown>> {
  const incarnation = mesh.member(peer)?.incarnation ?? 0;
  const ending = endMembershipTransaction(store.view, kv, {
    atMs: clock.wallMs(),
    by: 'removal',
    incarnation,
  });
  const node = objects.view.get('Node', '', name);
  // If this peer never had a Node, the one with this name may belong to another peer.
  const isItsOwn = node?.metadata.annotations?.['skein.dev/peer-id'] === peer;
  const locks = dutiesHeldBy(store.view, peer);
  return objects.write(
    node !== undefined && isItsOwn ? [{ type: 'delete', kind: 'Node', object: node }] : [],
    {
      compare: [
        ...ending.compare,
        ...locks.map(({ key, createRevision }) => ({
          target: 'create' as const,
          key,
          is: '=' as const,
          to: createRevision,
        })),
      ],
      success: [...ending.success, ...locks.map(({ key }) => ({ type: 'delete' as const, key }))],
    },
    behalf,
  );
}

function zoneView(store: Store, mesh: RemovalDependencies['mesh']): ZoneView {
  const { voters, learners, witnesses } = store.status();
  return {
    self: mesh.self,
    voters,
    learners,
    witnesses,
    isAlive: (peer) => mesh.member(peer)?.status === 'alive',
    nameOf: (peer) => nameIn(store, mesh, peer),
  };
}

function nameIn({ view }: Store, mesh: RemovalDependencies['mesh'], peer: PeerId): string {
  return readPeer(view, peer)?.name ?? mesh.member(peer)?.facts.name ?? peer;
}
