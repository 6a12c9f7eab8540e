// The control messages of a link: keep-alives, and closing a link that neither side uses. Pure.
//
//   echo(n) ------> | <------ reply(n)          silence for long means that the link is dead, whatever TCP believes
//   may-end(ms) --> | <------ ended             idle on both sides for that long: a graceful close, not a failure
//                   | (no answer)               the other side has use for it
//
// And those of a lane that has a dedicated connection, see ../dedicated/dedicated-lane.ts:
//
//   after(n), heard(n) over that connection; over(n) over the control lane

/** The first byte of a control message, far from the first bytes of gossip and actor messages. */
export const CONTROL_MESSAGE_V1 = 0xf0;

const FRAME_BYTES = 6;

const TYPES = ['echo', 'reply', 'may-end', 'ended', 'after', 'heard', 'over'] as const;

export interface ControlMessage {
  readonly type: (typeof TYPES)[number];
  /**
   * The echo's number, the link's idle time in milliseconds, or a number of frames, depending on the type; 0 with
   * `ended`. Below 2^32.
   */
  readonly value: number;
}

export function encodeControlMessage({ type, value }: ControlMessage): Uint8Array {
  const frame = new Uint8Array(FRAME_BYTES);
  frame[0] = CONTROL_MESSAGE_V1;
  frame[1] = TYPES.indexOf(type);
  new DataView(frame.buffer).setUint32(2, value);
  return frame;
}

/** Undefined for all other frames of the control lane, and for messages of a later version. */
export function decodeControlMessage(frame: Uint8Array): ControlMessage | undefined {
  if (!isControlMessage(frame) || frame.length !== FRAME_BYTES) return undefined;
  const type = TYPES[frame[1]!];
  if (type === undefined) return undefined;
  return { type, value: new DataView(frame.buffer, frame.byteOffset).getUint32(2) };
}

export const isControlMessage = (frame: Uint8Array): boolean => frame[0] === CONTROL_MESSAGE_V1;
