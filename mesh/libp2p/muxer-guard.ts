// Limits what one connection may cost its muxer: streams that nobody has accepted yet, pings to answer, streams to refuse.
//
// Yamux lets a peer open as many streams as its limit allows before any of them names a protocol. It answers every
// ping, and every stream over the limit, with a frame, whether the other side reads it or not. Neither the byte limit
// of an unadmitted connection nor a link's back-pressure bounds this. A connection that exceeds the limits here is
// closed; honest peers come nowhere near them.

import type { Stream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface';
import { SkeinError, type Clock } from '../../runtime/index.ts';
import { createTokenBucket, type Rate } from '../token-bucket.ts';

/** How many streams the other side may open before it is admitted: a handshake, three lanes, and some to spare. */
const EARLY_STREAMS_LIMIT = 16;

/** How many streams of a member may still lack a protocol: enough for a burst of proxied connections. */
const NAMELESS_STREAMS_LIMIT = 512;

/**
 * Limits the streams that end before they have a protocol: opened only to be reset, or for an unknown protocol. A peer
 * that was paused finds thousands of such streams, which the other side opened and abandoned meanwhile.
 */
const ENDED_NAMELESS: Rate = { burst: 4_096, perSecond: 256 };

/** Limits pings from the other side, which normally sends one in 30 s. */
const PINGS: Rate = { burst: 16, perSecond: 1 };

/** After this many streams over the limit were refused, further refusals are not sent to the other side. */
const REFUSED_STREAMS_LIMIT = 4_096;

/** The fields of yamux that the guard uses; they are private in its types. */
interface Guarded {
  readonly config: { readonly maxInboundStreams: number };
  readonly numInboundStreams: number;
  handlePing: (header: unknown) => void;
  incomingStream: (id: number) => void;
}

/** For each stream, the function that lifts its muxer's pre-admission limits. */
const admissions = new WeakMap<Stream, () => void>();

/** Call this when the connection of this stream is admitted: from now on the limits for members apply. */
export function admitMuxerOf(stream: Stream): void {
  admissions.get(stream)?.();
}

/** Wraps a muxer so that it closes itself when the other side exceeds a limit. */
export function withGuard(muxers: StreamMuxerFactory, clock: Clock): StreamMuxerFactory {
  return {
    ...muxers,
    protocol: muxers.protocol,
    createStreamMuxer: (init) => {
      let isAdmitted = false;
      const nameless = new Set<Stream>();
      const endedNameless = createTokenBucket(ENDED_NAMELESS);
      const admit = (): void => void (isAdmitted = true);
      const limit = (): number => (isAdmitted ? NAMELESS_STREAMS_LIMIT : EARLY_STREAMS_LIMIT);
      let isOver = false;
      // Aborting the muxer ends all its streams, and each ending stream calls this function again.
      const end = (why: string): void => {
        if (isOver) return;
        isOver = true;
        muxer.abort(tooMuch(why));
      };
      const muxer = muxers.createStreamMuxer({
        ...init,
        onIncomingStream: (stream) => {
          nameless.add(stream);
          if (nameless.size > limit()) {
            for (const one of nameless) if (!isNameless(one)) nameless.delete(one);
          }
          if (nameless.size > limit()) {
            end(`${nameless.size} streams without a protocol`);
            return;
          }
          admissions.set(stream, admit);
          init?.onIncomingStream?.(stream);
        },
        onStreamEnd: (stream) => {
          nameless.delete(stream);
          const isInVain = stream.direction === 'inbound' && stream.protocol === undefined;
          if (isInVain && !endedNameless.take(1, clock.monotonicMs())) {
            end('streams that end before they name a protocol');
          }
          init?.onStreamEnd?.(stream);
        },
      });
      const open: StreamMuxer['newStream'] = muxer.newStream.bind(muxer);
      muxer.newStream = async (name) => {
        const stream = await open(name);
        admissions.set(stream, admit);
        return stream;
      };
      guardReplies(muxer, clock);
      return muxer;
    },
  };
}

function guardReplies(muxer: StreamMuxer, clock: Clock): void {
  const guarded = muxer as unknown as Guarded;
  const pings = createTokenBucket(PINGS);
  const handlePing = guarded.handlePing.bind(muxer);
  guarded.handlePing = (header) => {
    // Thrown where the muxer reads, so that it ends with this reason.
    if (!pings.take(1, clock.monotonicMs())) throw tooMuch('too many pings');
    handlePing(header);
  };
  let refused = 0;
  const incomingStream = guarded.incomingStream.bind(muxer);
  guarded.incomingStream = (id) => {
    if (guarded.numInboundStreams >= guarded.config.maxInboundStreams) refused += 1;
    if (refused > REFUSED_STREAMS_LIMIT) throw tooMuch('too many streams');
    incomingStream(id);
  };
}

const isNameless = ({ protocol, timeline }: Stream): boolean =>
  protocol === undefined && timeline.close === undefined;

const tooMuch = (what: string): SkeinError =>
  new SkeinError('overloaded', `the other side of a connection sent ${what}`);
