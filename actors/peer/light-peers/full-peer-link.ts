// A light peer's connection to a full peer: chooses one, follows its updates, and moves on when it is lost.

import type { Duplex } from 'node:stream';
import type { Slice, SlicePart } from '../../../consensus/index.ts';
import { openMessageStream } from '../../../mesh/index.ts';
import type { Member, Mesh, MessageStream } from '../../../mesh/index.ts';
import { wait } from '../../../runtime/index.ts';
import type { Clock, Logger, Timer } from '../../../runtime/index.ts';
import { hash64 } from '../../kinds/values/stable-hash.ts';
import { fromFullPeer, HELD_KEYS_LIMIT, SLICE_PROTOCOL } from './slice-protocol.ts';
import type { FromFullPeer, FromLightPeer } from './slice-protocol.ts';

const OPEN_TIMEOUT_MS = 1_500;
/** A full peer that sends nothing, or knows no leader, for this long is given up. */
const SILENCE_TIMEOUT_MS = 5_000;
/** The pause before the next full peer is tried. It doubles while none answers. */
const RETRY_MS = 50;
const RETRY_LIMIT_MS = 1_000;
const TOPOLOGY_ZONE = 'topology.kubernetes.io/zone';

/** An open stream whose first update has arrived. */
export interface FullPeerConnection {
  readonly peer: string;
  readonly send: (message: FromLightPeer) => void;
}

export interface FullPeerLinkOptions {
  readonly mesh: Pick<Mesh, 'self' | 'member' | 'members' | 'onMember' | 'openStream'>;
  readonly node: string;
  readonly slice: Slice;
  readonly clock: Clock;
  readonly log: Logger;
  /** Called with the parts of each update, of which the last one is `last`. */
  readonly updated: (parts: readonly SlicePart[], last: FromFullPeer) => void;
  /** Called with undefined when the connection is lost. */
  readonly connected: (connection: FullPeerConnection | undefined) => void;
}

/** The live full peers in the order in which to try them: the own topology zone first, then by rendezvous hashing. */
export function fullPeersFor(self: Member, members: readonly Member[]): readonly string[] {
  const { zone, labels } = self.facts;
  const rankOf = ({ peer, facts }: Member): string =>
    `${Number(facts.labels?.[TOPOLOGY_ZONE] !== labels?.[TOPOLOGY_ZONE])}${hash64(`${peer}${self.peer}`)}`;
  return members
    .filter(
      ({ status, facts }) =>
        status === 'alive' && facts.isLight === false && facts.zone === zone && !facts.isWitness,
    )
    .map((member) => [rankOf(member), member.peer] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, peer]) => peer);
}

/** Returns a function that stops following. */
export function followFullPeers(options: FullPeerLinkOptions): () => void {
  const { mesh, clock, log } = options;
  const stopping = new AbortController();
  const follow = async (): Promise<void> => {
    const tried = new Set<string>();
    for (let pauseMs = RETRY_MS; !stopping.signal.aborted; await wait(clock, pauseMs)) {
      const peers = fullPeersFor(mesh.member(mesh.self)!, mesh.members());
      if (peers.every((peer) => tried.has(peer))) {
        tried.clear();
        if (peers.length > 0) pauseMs = Math.min(2 * pauseMs, RETRY_LIMIT_MS);
      }
      const peer = peers.find((one) => !tried.has(one));
      if (peer === undefined) continue;
      const { why, hadLeader } = await followOne(options, peer, stopping.signal);
      if (hadLeader) {
        tried.clear();
        pauseMs = RETRY_MS;
        if (!stopping.signal.aborted)
          log.info('lost the full peer', { peer: mesh.member(peer)?.facts.name, why });
      }
      tried.add(peer);
    }
  };
  void follow();
  return () => stopping.abort();
}

/** Resolves when the stream has ended. */
async function followOne(
  options: FullPeerLinkOptions,
  peer: string,
  signal: AbortSignal,
): Promise<{ readonly why: string; readonly hadLeader: boolean }> {
  const { mesh, clock, connected } = options;
  let stream: Duplex | undefined;
  let [isOver, hadLeader] = [false, false];
  let timer: Timer | undefined;
  let end = (_why: string): void => undefined;
  const ended = new Promise<string>((resolve) => (end = resolve));
  const allow = (timeoutMs: number): void => {
    timer?.cancel();
    if (!isOver)
      timer = clock.setTimer(timeoutMs, () => end('it did not respond, or has no leader'));
  };
  const stop = (): void => end('this peer stops');
  signal.addEventListener('abort', stop);
  const stopWatch = mesh.onMember(({ member }) => {
    if (member.peer === peer && member.status !== 'alive') end(`it is ${member.status}`);
  });
  allow(OPEN_TIMEOUT_MS);
  void mesh.openStream(peer, SLICE_PROTOCOL, {}).then(async (opened) => {
    if (!opened.ok) return end(opened.error.message);
    stream = opened.value;
    const messages = openMessageStream(stream);
    if (isOver) return void stream.destroy();
    allow(SILENCE_TIMEOUT_MS);
    const heard = ({ status }: FromFullPeer): boolean => {
      hadLeader ||= status?.leader !== undefined;
      if (status === undefined || status.leader !== undefined) allow(SILENCE_TIMEOUT_MS);
      return !isOver;
    };
    end(await receive(options, peer, messages, heard).then(() => 'it closed the stream', String));
  });
  const why = await ended;
  isOver = true;
  timer?.cancel();
  stopWatch();
  signal.removeEventListener('abort', stop);
  stream?.destroy();
  connected(undefined);
  return { why, hadLeader };
}

/** `heard` returns false once the stream was given up. */
async function receive(
  { node, slice, updated, connected }: FullPeerLinkOptions,
  peer: string,
  messages: MessageStream,
  heard: (message: FromFullPeer) => boolean,
): Promise<void> {
  // A failed send also ends the receiving side.
  const send = (message: FromLightPeer): void => void messages.say(message).catch(() => undefined);
  const keys = [...slice.entries()].filter(({ isCommon }) => !isCommon).map(({ kv }) => kv.key);
  send({
    type: 'hello',
    node,
    position: slice.position(),
    ...(keys.length <= HELD_KEYS_LIMIT && { keys }),
  });
  let parts: SlicePart[] = [];
  let isFirst = true;
  for await (const message of messages.hear(fromFullPeer)) {
    if (!heard(message)) return;
    parts.push(message);
    if (message.end === undefined) continue;
    if (isFirst) connected({ peer, send });
    updated(parts, message);
    [parts, isFirst] = [[], false];
  }
}
