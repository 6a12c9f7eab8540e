// The wire format of pod frames on a mesh stream, and their source and destination. Pure.
//
//   length (2) | VXLAN header (8) | to (6) | from (6) | type (2) | packet

import { parseCidr } from '../../../values/cidr.ts';

const LENGTH_BYTES = 2;
const TO = 8;
const TYPE = 20;
const PACKET = 22;
const IPV4 = 0x08_00;
const IPV6 = 0x86_dd;
/** The offset and length of the source address in a packet. */
const SENDERS = new Map([
  [IPV4, { at: PACKET + 12, bytes: 4 }],
  [IPV6, { at: PACKET + 8, bytes: 16 }],
]);

/** The destination MAC address, as 12 hexadecimal digits. */
export const destinationOf = (frame: Buffer): string => frame.toString('hex', TO, TO + 6);

export function withLength(frame: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(LENGTH_BYTES + frame.length);
  bytes.writeUInt16BE(frame.length);
  frame.copy(bytes, LENGTH_BYTES);
  return bytes;
}

/** Whether the source address is in one of these ranges. False for frames that are neither IPv4 nor IPv6. */
export function isFromRange(frame: Buffer, ranges: readonly string[]): boolean {
  if (frame.length < PACKET) return false;
  const sender = SENDERS.get(frame.readUInt16BE(TYPE));
  if (sender === undefined || frame.length < sender.at + sender.bytes) return false;
  return ranges.some((range) => {
    const { start, bits } = boundsOf(range);
    return start.length === sender.bytes && hasPrefix(frame, sender.at, start, bits);
  });
}

const bounds = new Map<string, { readonly start: readonly number[]; readonly bits: number }>();
const BOUNDS_LIMIT = 10_000;

/** Cached, because it is needed for every packet. */
function boundsOf(range: string): { readonly start: readonly number[]; readonly bits: number } {
  const known = bounds.get(range);
  if (known !== undefined) return known;
  const { address, bits } = parseCidr(range)!;
  const found = { start: address.toByteArray(), bits };
  if (bounds.size >= BOUNDS_LIMIT) bounds.clear();
  bounds.set(range, found);
  return found;
}

function hasPrefix(frame: Buffer, at: number, start: readonly number[], bits: number): boolean {
  const whole = bits >> 3;
  for (let i = 0; i < whole; i++) if (frame[at + i] !== start[i]) return false;
  const rest = bits & 7;
  return rest === 0 || (frame[at + whole]! ^ start[whole]!) >> (8 - rest) === 0;
}

/** Splits a stream into frames. The returned function returns false if the stream is malformed. */
export function createFrameSplitter(cut: (frame: Buffer) => void): (bytes: Buffer) => boolean {
  let rest: Buffer | undefined;
  return (bytes) => {
    const all = rest === undefined ? bytes : Buffer.concat([rest, bytes]);
    let at = 0;
    while (all.length - at >= LENGTH_BYTES) {
      const length = all.readUInt16BE(at);
      if (length < PACKET) return false;
      const end = at + LENGTH_BYTES + length;
      if (end > all.length) break;
      cut(all.subarray(at + LENGTH_BYTES, end));
      at = end;
    }
    rest = at === all.length ? undefined : all.subarray(at);
    return true;
  };
}
