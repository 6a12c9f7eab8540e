// Reads the server name in the first message of a TLS connection (RFC 8446 section 4.1.2, RFC 6066 section 3). Pure.
//
//   record: type, version, length | message: type, length | version, random | session | ciphers | compressions | extensions

const HANDSHAKE = 22;
const CLIENT_HELLO = 1;
const SERVER_NAME = 0;
const RECORD_HEADER_BYTES = 5;
const MESSAGE_HEADER_BYTES = 4;
/** The size of the ClientHello's version and random fields. */
const FIXED_BYTES = 34;
/** A longer ClientHello is passed to the TLS server uninspected. Current clients send less than 2 KiB. */
const HELLO_LIMIT_BYTES = 16 * 1024;

export type Hello =
  /** More bytes are needed. */
  | { readonly type: 'incomplete' }
  /** `serverName` is undefined if the ClientHello has no SNI, or the bytes are not a ClientHello. */
  | { readonly type: 'read'; readonly serverName: string | undefined };

const nameless: Hello = { type: 'read', serverName: undefined };

/** Parses a ClientHello from the bytes that have arrived so far. */
export function readHello(bytes: Buffer): Hello {
  if (bytes.length > 0 && bytes[0] !== HANDSHAKE) return nameless;
  const message = handshakeOf(bytes);
  if (message === undefined) return nameless;
  if (message.length > 0 && message[0] !== CLIENT_HELLO) return nameless;
  const length = message.length < MESSAGE_HEADER_BYTES ? undefined : message.readUIntBE(1, 3);
  if (length !== undefined && length > HELLO_LIMIT_BYTES) return nameless;
  const end = MESSAGE_HEADER_BYTES + (length ?? 0);
  if (length === undefined || message.length < end) return { type: 'incomplete' };
  return { type: 'read', serverName: nameIn(message.subarray(MESSAGE_HEADER_BYTES, end)) };
}

/**
 * The joined payload of the TLS records; the last record may be incomplete. Undefined unless all are handshake records.
 */
function handshakeOf(bytes: Buffer): Buffer | undefined {
  const parts: Buffer[] = [];
  for (let at = 0; bytes.length >= at + RECORD_HEADER_BYTES;) {
    if (bytes[at] !== HANDSHAKE) return undefined;
    const start = at + RECORD_HEADER_BYTES;
    const length = bytes.readUInt16BE(start - 2);
    // Empty records are rejected, because a client could send them endlessly.
    if (length === 0) return undefined;
    at = start + length;
    parts.push(bytes.subarray(start, at));
  }
  return Buffer.concat(parts);
}

/** Reads fields from the front of the bytes. A field that is longer than the remaining bytes is truncated. */
function fieldsOf(bytes: Buffer) {
  let at = 0;
  const take = (length: number): Buffer => bytes.subarray(at, (at += length));
  /** Reads a length-prefixed field whose prefix has `size` bytes. */
  const sized = (size: number): Buffer => {
    const length = take(size);
    return length.length < size ? length.subarray(size) : take(length.readUIntBE(0, size));
  };
  return { take, sized, hasMore: () => at < bytes.length };
}

function nameIn(hello: Buffer): string | undefined {
  const fields = fieldsOf(hello);
  fields.take(FIXED_BYTES);
  fields.sized(1);
  fields.sized(2);
  fields.sized(1);
  const extensions = fieldsOf(fields.sized(2));
  while (extensions.hasMore()) {
    const type = extensions.take(2);
    const content = extensions.sized(2);
    if (type.length < 2 || type.readUInt16BE(0) !== SERVER_NAME) continue;
    const names = fieldsOf(fieldsOf(content).sized(2));
    // The only SNI name type is 0, `host_name`.
    if (names.take(1)[0] !== 0) return undefined;
    const name = names.sized(2).toString('latin1').toLowerCase();
    return name === '' ? undefined : name;
  }
  return undefined;
}
