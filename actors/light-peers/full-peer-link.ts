// A light peer's connection to a full peer: chooses one, follows its updates, and moves on when it is lost.
//
// Invariants:
// - At most one attempt is live, and an attempt that has ended delivers nothing. Two streams never mix their updates.
// - Only whole updates are delivered. The parts of an unfinished update are dropped with their stream.

import type { Duplex } from 'node:stream';
import type { PartialReplica, UpdatePart } from '../../consensus/index.ts';
import { openMessageStream, type Member, type Mesh, type MessageStream } from '../../mesh/index.ts';
import { wait, type Clock, type Logger, type Timer } from '../../runtime/index.ts';
import { hash64 } from '../kinds/values/stable-hash.ts';
import {
  fromFullPeer,
  HELD_KEYS_LIMIT,
  PARTIAL_REPLICA_PROTOCOL,
} from './partial-replica-protocol.ts';
import type { FromFullPeer, FromLightPeer } from './partial-replica-protocol.ts';

/** It doubles with each failed attempt: when all light peers reconnect at once, every attempt would be given up. */
const OPEN_TIMEOUT_MS = 1_500;
const OPEN_TIMEOUT_LIMIT_MS = 12_000;
/** A full peer that sends nothing, or knows no leader, for this long is given up. */
const SILENCE_TIMEOUT_MS = 5_000;
/** The timeout while the full peer is suspect. One that still sends is only busy, and a move would burden the next. */
const SUSPECT_TIMEOUT_MS = 800;
/** The pause before the next full peer is tried. It doubles while none answers. */
const RETRY_MS = 50;
const RETRY_LIMIT_MS = 1_000;
/** How often a light peer that knows no live full peer checks for one. */
const WAITING_INTERVAL_MS = 200;
const TOPOLOGY_ZONE = 'topology.kubernetes.io/zone';

/** An open stream whose first update has arrived. */
export interface FullPeerConnection {
  readonly peer: string;
  readonly send: (message: FromLightPeer) => void;
}

export interface FullPeerLinkOptions {
  readonly mesh: Pick<Mesh, 'self' | 'member' | 'members' | 'onMember' | 'openStream'>;
  readonly node: string;
  readonly slice: Pick<PartialReplica, 'entries' | 'position'>;
  readonly clock: Clock;
  readonly log: Logger;
  /** Called with the parts of each update, of which the last one is `last`. */
  readonly updated: (parts: readonly UpdatePart[], last: FromFullPeer) => void;
  /** Called with undefined when the connection is lost. */
  readonly connected: (connection: FullPeerConnection | undefined) => void;
}

/** The attempt to follow one full peer. */
interface Attempt {
  readonly peer: string;
  /** Whether to move on if that peer turns out to be the leader. */
  readonly avoidsLeader: () => boolean;
  readonly openTimeoutMs: number;
  /** Aborted with the reason for the end. */
  readonly ending: AbortController;
  /** The last leader that the peer has named. */
  leader: string | undefined;
}

/**
 * The live full peers in the order in which to try them: the leader last, so that its work does not grow with the zone;
 * otherwise the own topology zone first, and then by rendezvous hashing.
 */
function fullPeersFor(
  self: Member,
  members: readonly Member[],
  leader: string | undefined,
): readonly string[] {
  const { zone, labels } = self.facts;
  const rankOf = ({ peer, facts }: Member): string => {
    const isFar = facts.labels?.[TOPOLOGY_ZONE] !== labels?.[TOPOLOGY_ZONE];
    return `${Number(peer === leader)}${Number(isFar)}${hash64(`${peer}${self.peer}`)}`;
  };
  return members
    .filter(({ status, facts }) => status === 'alive' && facts.zone === zone)
    // Compared with `false`, because a peer whose release has no light peers lacks the fact, and cannot serve one.
    .filter(({ facts }) => facts.isLight === false && facts.isWitness !== true)
    .map((member) => [rankOf(member), member.peer] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, peer]) => peer);
}

/** Returns a function that stops following. */
export function followFullPeers(options: FullPeerLinkOptions): () => void {
  const { mesh, clock, log } = options;
  const stopping = new AbortController();
  let attempt: Attempt | undefined;
  const follow = async (): Promise<void> => {
    const tried = new Set<string>();
    let leader: string | undefined;
    let openTimeoutMs = OPEN_TIMEOUT_MS;
    const fullPeers = (): readonly string[] =>
      fullPeersFor(mesh.member(mesh.self)!, mesh.members(), leader);
    for (let pauseMs = RETRY_MS; !stopping.signal.aborted; await wait(clock, pauseMs)) {
      const peers = fullPeers();
      // Back off only after a whole round, so that the loss of one full peer costs no more than the shortest pause.
      if (peers.every((peer) => tried.has(peer))) {
        tried.clear();
        pauseMs = Math.min(2 * pauseMs, peers.length > 0 ? RETRY_LIMIT_MS : WAITING_INTERVAL_MS);
      }
      const peer = peers.find((one) => !tried.has(one));
      if (peer === undefined) continue;
      // A peer that was already known to be the leader is the last resort. Leaving it again would make the light peer
      // cycle forever. The full peers are counted at each call, because a peer that has just started may learn of the
      // others only later.
      const avoidsLeader = (): boolean => peer !== leader && fullPeers().length > 1;
      const ending = new AbortController();
      attempt = { peer, avoidsLeader, openTimeoutMs, ending, leader: undefined };
      await followOne(options, attempt);
      openTimeoutMs = Math.min(2 * openTimeoutMs, OPEN_TIMEOUT_LIMIT_MS);
      // Only a full peer that named a leader counts as a success. Otherwise light peers would reconnect without a
      // back-off for as long as the zone has no quorum.
      if (attempt.leader !== undefined) {
        leader = attempt.leader;
        pauseMs = RETRY_MS;
        openTimeoutMs = OPEN_TIMEOUT_MS;
        tried.clear();
        const why = String(ending.signal.reason);
        log.info('no longer following a full peer', { peer: mesh.member(peer)?.facts.name, why });
      }
      tried.add(peer);
    }
  };
  void follow();
  return () => {
    stopping.abort();
    attempt?.ending.abort('this peer stops');
  };
}

/** Resolves when the attempt has ended. */
async function followOne(options: FullPeerLinkOptions, attempt: Attempt): Promise<void> {
  const { mesh, clock, connected } = options;
  const { peer, ending } = attempt;
  const ended = new Promise((resolve) => ending.signal.addEventListener('abort', resolve));
  let stream: Duplex | undefined;
  let timer: Timer | undefined;
  const allow = (timeoutMs: number): void => {
    timer?.cancel();
    timer = clock.setTimer(timeoutMs, () => ending.abort('it did not respond, or has no leader'));
  };
  const stopWatch = mesh.onMember(({ type, member }) => {
    if (type !== 'status' || member.peer !== peer) return;
    if (member.status === 'alive') allow(SILENCE_TIMEOUT_MS);
    else if (member.status === 'suspect') allow(SUSPECT_TIMEOUT_MS);
    else ending.abort(`it is ${member.status}`);
  });
  allow(attempt.openTimeoutMs);
  void mesh.openStream(peer, PARTIAL_REPLICA_PROTOCOL, {}).then(async (opened) => {
    if (!opened.ok) return ending.abort(opened.error.message);
    stream = opened.value;
    const messages = openMessageStream(stream);
    // The attempt ended while the stream was opening. The cleanup below has already run, so nothing else would close
    // it.
    if (ending.signal.aborted) return void stream.destroy();
    allow(SILENCE_TIMEOUT_MS);
    ending.abort(
      await receive(options, attempt, messages, () => allow(SILENCE_TIMEOUT_MS)).catch(String),
    );
  });
  await ended;
  timer?.cancel();
  stopWatch();
  stream?.destroy();
  connected(undefined);
}

/** Calls `onProgress` for each sign that the full peer works. Resolves with the reason for the end. */
async function receive(
  { node, slice, updated, connected }: FullPeerLinkOptions,
  attempt: Attempt,
  messages: MessageStream,
  onProgress: () => void,
): Promise<string> {
  const { peer, avoidsLeader, ending } = attempt;
  // A failed send also ends the receiving side.
  const send = (message: FromLightPeer): void => void messages.send(message).catch(() => undefined);
  // A full peer keeps nothing between streams. It needs these keys to tell this peer which of them to drop.
  const keys = [...slice.entries()].filter(({ isCommon }) => !isCommon).map(({ kv }) => kv.key);
  send({
    type: 'hello',
    node,
    position: slice.position(),
    ...(keys.length <= HELD_KEYS_LIMIT && { keys }),
  });
  let parts: UpdatePart[] = [];
  let isFirst = true;
  for await (const message of messages.receive(fromFullPeer)) {
    // Messages may still be buffered. Applying one after the next attempt has sent its position would invalidate that
    // position.
    if (ending.signal.aborted) break;
    const { status, end } = message;
    // A full peer that knows no leader may be cut off from its zone, and still sends heartbeats. They must not count as
    // progress, or this peer would stay with stale data while other full peers are current. Parts of a long update have
    // no status, and do count.
    if (status === undefined || status.leader !== undefined) onProgress();
    attempt.leader = status?.leader ?? attempt.leader;
    parts.push(message);
    if (end === undefined) continue;
    const movesOn = attempt.leader === peer && avoidsLeader();
    // Do not offer a connection that is about to be closed: a write that was sent on it would end with an unknown
    // outcome. The update itself is valid, and is applied in either case.
    if (isFirst && !movesOn) connected({ peer, send });
    updated(parts, message);
    if (movesOn) return 'it is the leader';
    parts = [];
    isFirst = false;
  }
  return 'it closed the stream';
}
