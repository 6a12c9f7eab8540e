// Adapter: encrypts a dedicated connection with TLS-PSK, using a key that only the two ends of the link have.
//
//   dialler ---- first byte, id of the link ----> acceptor: knows the id, or closes the connection
//           <=== TLS: both prove the key =======>

import { constants } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext, TLSSocket } from 'node:tls';
import type { SecureContext, TLSSocketOptions, TlsOptions } from 'node:tls';
import { SkeinError } from '../../runtime/index.ts';
import type { DedicatedKeys } from './dedicated-keys.ts';

/**
 * The first byte of a dedicated connection. libp2p connections begin with 0x13, the length of their first protocol's
 * name.
 */
export const DEDICATED_BYTE = 0x01;

/**
 * ChaCha20-Poly1305 stays safe for more records than TLS can number, so a connection needs no rekeying. The key comes
 * from the link's key exchange: its secrets were sent over Noise, and are discarded with the link.
 */
const CIPHER = 'PSK-CHACHA20-POLY1305';

const VERSION = { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' } as const;

/** TLS requires a PSK identity, but the link's id has already been sent. */
const IDENTITY = 'link';

let context: SecureContext | undefined;

/**
 * The TLS context that all connections share. Sessions are never resumed, since resumption would not prove the current
 * link's key.
 */
const secureContext = (): SecureContext =>
  (context ??= createSecureContext({
    ...VERSION,
    ciphers: CIPHER,
    // Without an empty `ca`, Node loads all its root certificates.
    ca: [],
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  }));

/** Rejects when there is no connection, or when the signal aborts. */
export async function dialChannel(
  at: { readonly host: string; readonly port: number },
  { id, key }: DedicatedKeys,
  signal: AbortSignal,
): Promise<Socket> {
  const socket = connect({ ...at, noDelay: true });
  const abort = (): void => void socket.destroy();
  signal.addEventListener('abort', abort);
  try {
    await settled(socket, 'connect');
    socket.write(Buffer.concat([Buffer.of(DEDICATED_BYTE), id]));
    const secured = connectTls({
      socket,
      secureContext: secureContext(),
      pskCallback: () => ({ psk: key, identity: IDENTITY }),
      // There are no certificates.
      checkServerIdentity: () => undefined,
    });
    await settled(secured, 'secureConnect');
    return secured;
  } catch (error) {
    socket.destroy();
    throw error;
  } finally {
    signal.removeEventListener('abort', abort);
  }
}

/** Accepts a connection that has sent its id. Rejects if the other side does not have the key. */
export async function acceptChannel(socket: Socket, key: Uint8Array): Promise<Socket> {
  socket.setNoDelay(true);
  // Node's types declare `pskCallback` only for a TLS server, not for a server-side TLSSocket.
  const options: TLSSocketOptions & Pick<TlsOptions, 'pskCallback'> = {
    isServer: true,
    secureContext: secureContext(),
    pskCallback: () => key,
  };
  const secured = new TLSSocket(socket, options);
  await settled(secured, 'secure');
  return secured;
}

/** Resolves when the socket emits `event`, and rejects if the socket closes first. */
async function settled(socket: Socket, event: string): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    let why = 'closed by the other side';
    socket.on('error', (error) => (why = error.message));
    socket.once(event, resolve);
    socket.once('close', () => reject(new SkeinError('unavailable', why)));
  });
}
