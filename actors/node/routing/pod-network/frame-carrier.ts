// The fallback overlay: tunnels VXLAN frames over encrypted mesh streams between machines that have no direct path.
//
//   pod -> kernel -> frame -> stream to the peer that its address names -> frame -> kernel -> pod

import type { Duplex } from 'node:stream';
import type { Mesh, PeerId } from '../../../../mesh/index.ts';
import { ok, type Clock, type Result } from '../../../../runtime/index.ts';
import type { FrameSocket, OpenFrameSocket } from './frame-socket.ts';
import { createFrameSplitter, destinationOf, isFromRange, withLength } from './mesh-frames.ts';

const PROTOCOL = '/skein/pod-frames/1';
/**
 * The send queue for one machine. Excess frames are dropped, so senders slow down and other mesh traffic is not delayed
 * for long.
 */
const WAITING_LIMIT_BYTES = 256 * 1024;
/** Frames queued while a stream opens: enough for the handshakes of a few connections. */
const FIRST_FRAMES_LIMIT = 64;
/** The wait after a stream failed to open. */
const OPEN_RETRY_MS = 500;

export interface Neighbour {
  readonly peer: PeerId;
  /** The machine's link-layer address, as derived in route-plan.ts. */
  readonly linkAddress: string;
  readonly ranges: readonly string[];
}

export interface FrameCounters {
  carried: number;
  lost: number;
}

export interface FrameCarrier {
  /** Adds or updates a machine whose frames may be tunnelled over the mesh. */
  readonly add: (neighbour: Neighbour) => void;
  readonly remove: (peer: PeerId) => void;
  readonly counters: Readonly<FrameCounters>;
  readonly close: () => void;
}

interface FrameStream {
  stream: Duplex | undefined;
  readonly first: Buffer[];
  state: 'closed' | 'opening' | 'open';
  notBeforeMs: number;
}

export interface CarrierOptions {
  readonly mesh: Pick<Mesh, 'openStream' | 'handleStream'>;
  readonly open: OpenFrameSocket;
  readonly clock: Clock;
}

export async function openFrameCarrier(options: CarrierOptions): Promise<Result<FrameCarrier>> {
  const { mesh, open, clock } = options;
  const counters: FrameCounters = { carried: 0, lost: 0 };
  const byAddress = new Map<string, PeerId>();
  const neighbours = new Map<PeerId, Neighbour>();
  const streams = new Map<PeerId, FrameStream>();
  const incoming = new Map<PeerId, Duplex>();

  const connect = async (peer: PeerId, frameStream: FrameStream): Promise<void> => {
    frameStream.state = 'opening';
    const opened = await mesh.openStream(peer, PROTOCOL, {});
    if (!opened.ok || streams.get(peer) !== frameStream) {
      if (opened.ok) opened.value.destroy();
      frameStream.state = 'closed';
      frameStream.notBeforeMs = clock.monotonicMs() + OPEN_RETRY_MS;
      counters.lost += frameStream.first.splice(0).length;
      return;
    }
    const stream = opened.value;
    stream.on('error', () => stream.destroy());
    stream.on('close', () => {
      frameStream.stream = undefined;
      frameStream.state = 'closed';
    });
    // The other machine sends on a stream of its own, and only ends this one.
    stream.resume();
    frameStream.stream = stream;
    frameStream.state = 'open';
    for (const frame of frameStream.first.splice(0)) stream.write(frame);
  };

  const take = (frame: Buffer): void => {
    const peer = byAddress.get(destinationOf(frame));
    const frameStream = peer === undefined ? undefined : streams.get(peer);
    if (peer === undefined || frameStream === undefined) {
      counters.lost++;
      return;
    }
    if (
      frameStream.stream !== undefined &&
      frameStream.stream.writableLength < WAITING_LIMIT_BYTES
    ) {
      frameStream.stream.write(withLength(frame));
      counters.carried++;
      return;
    }
    const mayWait =
      frameStream.stream === undefined && frameStream.first.length < FIRST_FRAMES_LIMIT;
    if (!mayWait || clock.monotonicMs() < frameStream.notBeforeMs) {
      counters.lost++;
      return;
    }
    frameStream.first.push(withLength(frame));
    if (frameStream.state === 'closed') void connect(peer, frameStream);
  };

  const opened = await open(take);
  if (!opened.ok) return opened;
  const socket: FrameSocket = opened.value;
  const stopHandling = mesh.handleStream(PROTOCOL, (from, _header, stream) => {
    stream.on('error', () => stream.destroy());
    incoming.get(from)?.destroy();
    incoming.set(from, stream);
    stream.on('close', () => {
      if (incoming.get(from) === stream) incoming.delete(from);
    });
    const cut = createFrameSplitter((frame) => {
      // Anti-spoofing: a machine may only send from its own pod ranges.
      if (isFromRange(frame, neighbours.get(from)?.ranges ?? [])) socket.deliver(frame);
      else counters.lost++;
    });
    stream.on('data', (bytes: Buffer) => {
      if (!cut(bytes)) stream.destroy();
    });
    stream.on('end', () => stream.end());
  });

  const releaseAddress = (peer: PeerId): void => {
    const address = neighbours.get(peer)?.linkAddress.replaceAll(':', '') ?? '';
    if (byAddress.get(address) === peer) byAddress.delete(address);
  };

  return ok({
    counters,
    add: (neighbour) => {
      const { peer, linkAddress } = neighbour;
      releaseAddress(peer);
      byAddress.set(linkAddress.replaceAll(':', ''), peer);
      neighbours.set(peer, neighbour);
      if (streams.has(peer)) return;
      streams.set(peer, { stream: undefined, first: [], state: 'closed', notBeforeMs: 0 });
    },
    remove: (peer) => {
      releaseAddress(peer);
      neighbours.delete(peer);
      streams.get(peer)?.stream?.destroy();
      streams.delete(peer);
    },
    close: () => {
      stopHandling();
      socket.close();
      for (const { stream } of streams.values()) stream?.destroy();
      for (const stream of incoming.values()) stream.destroy();
      streams.clear();
    },
  });
}
