// Encodes watch events: one JSON object per line, or one frame of protobuf.

import { eventFrame, isEncoded } from '../protobuf/frames.ts';
import type { ApiEvent } from '../request/api-request.ts';
import { withInt64Bounds } from '../../../runtime/index.ts';

/** All watchers of an object get the same text, so it is formatted once and kept as long as the object. */
const printed = new WeakMap<object, string>();

/** The JSON text of a frozen object. */
export function printFrozen(object: object): string {
  let text = printed.get(object);
  if (text === undefined) {
    text = withInt64Bounds(JSON.stringify(object));
    if (Object.isFrozen(object)) printed.set(object, text);
  }
  return text;
}

/** An encoded event. */
export interface EventBytes {
  /** One line with its line feed, or one frame of protobuf. */
  readonly whole: Uint8Array;
  /** The event framed as an HTTP/1.1 chunk (RFC 9112, 7.1). */
  readonly chunk: Uint8Array;
}

const sent = new WeakMap<object, EventBytes & Pick<ApiEvent, 'type'>>();

/** Encodes an event once for all watchers that receive the same event. */
export function bytesOfEvent({ type, object }: ApiEvent): EventBytes {
  const isFrame = isEncoded(object);
  const source = isFrame ? object.item : (object as object);
  const known = sent.get(source);
  if (known?.type === type) return known;
  const event = isFrame
    ? eventFrame(type, object)
    : Buffer.from(`{"type":"${type}","object":${printFrozen(source)}}\n`);
  const size = `${event.length.toString(16)}\r\n`;
  const chunk = Buffer.concat([Buffer.from(size), event, Buffer.from('\r\n')]);
  const bytes = { type, whole: chunk.subarray(size.length, -2), chunk };
  if (isFrame || Object.isFrozen(object)) sent.set(source, bytes);
  return bytes;
}
