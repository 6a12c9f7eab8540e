// The wire format of an actor message: one kind byte, then msgpackr of [path, message, refs].
//
// Both ends of a link are known, so the envelope names neither: the message is for the receiver, and a ref that begins
// with "/" is an actor of the sender. Peer ids are long and most messages are short, so this saves a third of a small
// one.

import { RESERVE_START_SPACE } from 'msgpackr';
import {
  asSkeinError,
  extendMsgpack,
  failed,
  ok,
  packr,
  parseAddress,
  SkeinError,
  unpack,
} from '../../runtime/index.ts';
import type { ActorRef, Address, Result } from '../../runtime/index.ts';
import type { PeerId } from '../transport.ts';

/** The first byte of a frame with an actor message in format version 2. Another version uses another byte. */
export const ENVELOPE_V2 = 0x11;

/** The largest encoded actor message. Larger data needs a byte stream. */
export const ENVELOPE_LIMIT_BYTES = 8 * 1024 * 1024;

/** How deep refs may be nested in a message. The limit prevents a stack overflow by a hostile message. */
const DEPTH_LIMIT = 64;

/** The most characters in an actor address. Actor names are short, and longer addresses would only fill logs. */
const ADDRESS_LIMIT = 1_024;

/** The encoded form of an ActorRef. */
class RefOnWire {
  readonly address: string;
  constructor(address: string) {
    this.address = address;
  }
}

extendMsgpack({
  Class: RefOnWire,
  type: 0x52,
  pack: (ref: RefOnWire) => Buffer.from(ref.address, 'utf8'),
  unpack: (bytes: Uint8Array) => new RefOnWire(Buffer.from(bytes).toString('utf8')),
});

/** The start of every address. */
const SCHEME = 'skein://';

export interface Envelope {
  readonly to: Address;
  readonly message: unknown;
}

/** The sender and the receiver of an envelope. */
interface Ends {
  readonly from: PeerId;
  readonly to: PeerId;
}

/**
 * `to` must be an address on the peer that gets the frame. Errors: too-large; invalid when the message contains
 * something that cannot be sent, such as a function.
 */
export function encodeEnvelope(self: PeerId, to: Address, message: unknown): Result<Uint8Array> {
  try {
    const own = `${SCHEME}${self}/`;
    let refs = 0;
    const plain = mapDeep(
      message,
      (value) => {
        if (!isRef(value)) return value;
        refs += 1;
        const { address } = value;
        return new RefOnWire(address.startsWith(own) ? address.slice(own.length - 1) : address);
      },
      0,
    );
    const path = to.slice(to.indexOf('/', SCHEME.length) + 1);
    // Encoded with a free byte in front, so that nothing has to be copied to make room for the first byte.
    const frame = packr.pack([path, plain, refs], RESERVE_START_SPACE + 1);
    if (frame.length - 1 > ENVELOPE_LIMIT_BYTES) {
      return failed(
        new SkeinError(
          'too-large',
          `a message of ${frame.length - 1} bytes to ${to} is over the limit of ${ENVELOPE_LIMIT_BYTES}: send it over a stream`,
          { bytes: frame.length - 1 },
        ),
      );
    }
    frame[0] = ENVELOPE_V2;
    return ok(frame);
  } catch (error) {
    return failed(new SkeinError('invalid', `message to ${to} cannot be encoded`, {}, error));
  }
}

/** Reverses `encodeEnvelope`; `resolve` turns addresses into refs. Errors: corrupt, unsupported, too-large. */
export function decodeEnvelope(
  ends: Ends,
  frame: Uint8Array,
  resolve: (address: Address) => ActorRef<never>,
): Result<Envelope> {
  if (frame[0] !== ENVELOPE_V2) {
    return failed(new SkeinError('unsupported', `unsupported message format ${frame[0]}`));
  }
  if (frame.length - 1 > ENVELOPE_LIMIT_BYTES) {
    return failed(new SkeinError('too-large', `a message of ${frame.length - 1} bytes`));
  }
  try {
    const body: unknown = unpack(frame.subarray(1));
    if (!Array.isArray(body) || body.length !== 3) throw new Error('not [path, message, refs]');
    const [path, message, refs] = body as [unknown, unknown, unknown];
    if (typeof path !== 'string') throw new Error('no path');
    const to = checkedAddress(`${SCHEME}${ends.to}/${path}`);
    if (refs === 0) return ok({ to, message });
    const toRef = (value: object): unknown =>
      value instanceof RefOnWire ? resolve(addressOnWire(ends.from, value.address)) : value;
    return ok({ to, message: mapDeep(message, toRef, 0) });
  } catch (error) {
    const cause = asSkeinError(error);
    return failed(new SkeinError('corrupt', `malformed message: ${cause.message}`, {}, error));
  }
}

function isRef(value: object): value is ActorRef<never> {
  const ref = value as Partial<ActorRef<never>>;
  return typeof ref.tell === 'function' && typeof ref.address === 'string';
}

/** Only plain objects and arrays can hold refs; bytes, dates, maps and sets are left as they are. */
function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

/** Copies only the objects on the way to a ref, so that a message without refs is not copied at all. */
function mapDeep(value: unknown, leaf: (value: object) => unknown, depth: number): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const replaced = leaf(value);
  if (replaced !== value) return replaced;
  if (depth > DEPTH_LIMIT) throw new SkeinError('invalid', `nested deeper than ${DEPTH_LIMIT}`);
  if (Array.isArray(value)) {
    let copy: unknown[] | undefined;
    for (let i = 0; i < value.length; i++) {
      const mapped = mapDeep(value[i], leaf, depth + 1);
      if (mapped === value[i]) continue;
      copy ??= [...(value as unknown[])];
      copy[i] = mapped;
    }
    return copy ?? value;
  }
  if (!isPlain(value)) return value;
  let copy: Record<string, unknown> | undefined;
  for (const key of Object.keys(value)) {
    const field = (value as Record<string, unknown>)[key];
    if (typeof field !== 'object' || field === null) continue;
    const mapped = mapDeep(field, leaf, depth + 1);
    if (mapped === field) continue;
    copy ??= { ...value };
    copy[key] = mapped;
  }
  return copy ?? value;
}

function addressOnWire(from: PeerId, text: string): Address {
  return checkedAddress(text.startsWith('/') ? `${SCHEME}${from}${text}` : text);
}

function checkedAddress(text: string): Address {
  if (text.length <= ADDRESS_LIMIT && parseAddress(text) !== undefined) return text as Address;
  throw new SkeinError('corrupt', `invalid address: ${text.slice(0, ADDRESS_LIMIT)}`);
}
