// Detects that a yamux stream was reset or has lost its connection.
//
// When a connection ends, js-libp2p-yamux calls `close` or `destroy` on its streams. Both end the stream's source just
// as the other side's FIN does, and `close` also sends a FIN for data that is incomplete. A reset reaches only a
// reader, and leaves a blocked writer waiting.

import type { Stream } from '@libp2p/interface';

/** The methods by which the muxer ends a stream; `Stream` does not declare them. */
interface MuxedStream extends Stream {
  reset: () => void;
  destroy: () => void;
}

/** Calls `broken` at most once, before the stream's source ends. The caller must not use `stream.close`. */
export function onStreamBreak(stream: Stream, broken: (hasRemoteEnded: boolean) => void): void {
  if (stream.status !== 'open') {
    // After a reset the source itself throws, unless a FIN came first. After a close, a FIN cannot be detected.
    broken(stream.status === 'reset' || stream.status === 'aborted');
    return;
  }
  const muxed = stream as MuxedStream;
  const reporting =
    <A extends unknown[]>(end: (...args: A) => void) =>
    (...args: A): void => {
      if (stream.status === 'open') broken(stream.readStatus !== 'ready');
      end(...args);
    };
  muxed.abort = reporting(muxed.abort.bind(muxed));
  muxed.reset = reporting(muxed.reset.bind(muxed));
  muxed.destroy = reporting(muxed.destroy.bind(muxed));
  muxed.close = () => Promise.resolve(muxed.destroy());
}
