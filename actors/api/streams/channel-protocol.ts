// The channel protocols of exec and attach over a WebSocket: each message's first byte names its stream.

import { failedWith, ok, type Result } from '../../../runtime/index.ts';

/**
 * In order of preference. v5 adds a message that ends standard input, and only v4 and later report an exit code. In
 * the base64 protocols, a message is text: the digit of its channel, then its bytes.
 */
export const CHANNEL_PROTOCOLS = [
  'v5.channel.k8s.io',
  'v4.channel.k8s.io',
  'v4.base64.channel.k8s.io',
  'channel.k8s.io',
  'base64.channel.k8s.io',
] as const;

/** Empty if the client names no protocol, which means the oldest protocol, `channel.k8s.io`. */
export type ChannelProtocol = (typeof CHANNEL_PROTOCOLS)[number] | '';

export const CHANNEL = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4, close: 255 } as const;

/** Larger terminal sizes are refused. */
const TERMINAL_SIZE_LIMIT = 65_535;

/** A message from the client. */
export type ClientFrame =
  | { readonly type: 'stdin'; readonly bytes: Buffer }
  | { readonly type: 'stdin-end' }
  | { readonly type: 'resize'; readonly columns: number; readonly rows: number };

/** The best protocol in a Sec-WebSocket-Protocol header; undefined when none is supported. */
export function chooseProtocol(offered: Iterable<string>): ChannelProtocol | undefined {
  const offers = new Set(offered);
  return offers.size === 0 ? '' : CHANNEL_PROTOCOLS.find((protocol) => offers.has(protocol));
}

const isText = (protocol: ChannelProtocol): boolean => protocol.includes('base64');
const ZERO = '0'.charCodeAt(0);

/** Encodes a message for this protocol. */
export const packed = (message: Buffer, protocol: ChannelProtocol): Buffer | string =>
  isText(protocol)
    ? String.fromCharCode(ZERO + message[0]!) + message.subarray(1).toString('base64')
    : message;

/** Decodes a message of this protocol: the inverse of `packed`. */
export function unpacked(data: Buffer, protocol: ChannelProtocol): Buffer {
  if (!isText(protocol) || data.length === 0) return data;
  return frame(data[0]! - ZERO, Buffer.from(data.subarray(1).toString('latin1'), 'base64'));
}

/** Makes a message for the client. */
export const frame = (channel: number, bytes: Uint8Array | string): Buffer =>
  Buffer.concat([Buffer.of(channel), Buffer.from(bytes)]);

const refuse = (why: string): Result<never> => failedWith('invalid', why);

/** Parses the size of a terminal. */
export function parseResize(bytes: Buffer): Result<ClientFrame & { readonly type: 'resize' }> {
  let size: { Width?: unknown; Height?: unknown } | null;
  try {
    size = JSON.parse(bytes.toString('utf8')) as typeof size;
  } catch {
    return refuse('a resize message must be JSON');
  }
  const isSize = (value: unknown): value is number =>
    Number.isInteger(value) && Number(value) >= 0 && Number(value) <= TERMINAL_SIZE_LIMIT;
  if (!isSize(size?.Width) || !isSize(size.Height)) {
    return refuse(`a resize message needs Width and Height from 0 to ${TERMINAL_SIZE_LIMIT}`);
  }
  return ok({ type: 'resize', columns: size.Width, rows: size.Height });
}

/** Parses a message from the client. */
export function parseFrame(data: Buffer, protocol: ChannelProtocol): Result<ClientFrame> {
  const message = unpacked(data, protocol);
  if (message.length === 0) return refuse('a message needs a channel byte');
  const bytes = message.subarray(1);
  switch (message[0]) {
    case CHANNEL.stdin:
      return ok({ type: 'stdin', bytes });
    case CHANNEL.resize:
      return parseResize(bytes);
    case CHANNEL.close:
      if (protocol === 'v5.channel.k8s.io' && bytes[0] === CHANNEL.stdin) {
        return ok({ type: 'stdin-end' });
      }
      return refuse('only standard input (channel 0) can be closed');
    default:
      return refuse(`a client may not write to channel ${message[0]}`);
  }
}
