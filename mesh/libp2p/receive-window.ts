// Back-pressure for Yamux streams: a receive window counts the bytes that are not read yet, and is updated late.
//
// js-libp2p-yamux sends a window update after each read, and grants all bytes that were received, read or not. A slow
// reader would thus admit a whole window with each chunk that it takes. Here, the unread bytes and those that the sender
// may still send never exceed the window together. Only the receiver changes, so the sender may be any Yamux.
//
// Each update is also a packet that wakes the sender. Like other implementations, this one waits until half of the
// window is used, so that small messages do not double the packets of a cluster.

import type { Stream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface';
import { StreamState, YamuxStream } from '@chainsafe/libp2p-yamux/stream';

/**
 * Half of the first window. It does not grow with the window, so that a sender with an idle timeout sees the progress of
 * a slow reader.
 */
const SMALLEST_UPDATE_BYTES = 128 * 1024;

/** The window of a yamux stream; these fields are private in its types. */
interface Windowed {
  readonly state: StreamState;
  /** The size of a full window. */
  readonly recvWindow: number;
  /** The bytes that the other side may still send. */
  recvWindowCapacity: number;
  /** The time of the last update. If the next follows within four round trips, the window doubles, up to 16 MiB. */
  epochStart: number;
  /** The queue of received bytes. */
  readonly streamSource: { readonly readableLength: number };
  sendWindowUpdate: () => void;
}

/** Wraps a muxer so that its streams admit bytes only as fast as they are read. */
export function withReceiveWindows(muxers: StreamMuxerFactory): StreamMuxerFactory {
  return {
    ...muxers,
    protocol: muxers.protocol,
    createStreamMuxer: (init) => {
      const muxer = muxers.createStreamMuxer({
        ...init,
        onIncomingStream: (stream) => {
          controlWindow(stream);
          init?.onIncomingStream?.(stream);
        },
      });
      const open: StreamMuxer['newStream'] = muxer.newStream.bind(muxer);
      muxer.newStream = async (name) => {
        const stream = await open(name);
        controlWindow(stream);
        return stream;
      };
      return muxer;
    },
  };
}

/** Streams of another implementation are left unchanged. */
function controlWindow(stream: Stream): void {
  if (!(stream instanceof YamuxStream)) return;
  const windowed = stream as unknown as Windowed;
  const fillWindow = windowed.sendWindowUpdate.bind(stream);
  // Yamux calls this after each read. The read that empties the queue leaves the sender at least half of the window, so
  // the two sides never wait for each other.
  windowed.sendWindowUpdate = () => {
    const { state, recvWindow, recvWindowCapacity } = windowed;
    const unread = windowed.streamSource.readableLength;
    const freed = recvWindow - recvWindowCapacity - unread;
    const isDue = recvWindowCapacity <= recvWindow / 2 && freed >= SMALLEST_UPDATE_BYTES;
    // The first update of either side opens the stream, so it is always sent.
    if (state === StreamState.Established && !isDue) return;
    // A larger window is of no use to a reader that is behind.
    if (unread >= recvWindow / 2) windowed.epochStart = -Infinity;
    // Yamux grants the difference between the window and its capacity.
    windowed.recvWindowCapacity += unread;
    fillWindow();
    windowed.recvWindowCapacity -= unread;
  };
}
