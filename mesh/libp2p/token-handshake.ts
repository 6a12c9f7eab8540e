// The first half of a join: dials a peer, and checks that it belongs to the cluster that the token names.

import { randomBytes } from 'node:crypto';
import type { Connection, Libp2p } from '@libp2p/interface';
import { asSkeinError, failed, ok, SkeinError } from '../../runtime/index.ts';
import type { ErrorCode, Result } from '../../runtime/index.ts';
import { sameSecret, sha256, verifyEd25519 } from '../identity/ed25519-signer.ts';
import type { Identity } from '../identity/identity.ts';
import { JOIN_NONCE_BYTES, JOIN_PROTOCOL, joinTranscript } from '../identity/join-transcript.ts';
import { checkCertificate } from '../identity/membership-certificate.ts';
import { authorityHash, type AuthorityKeys, type Token } from '../identity/token.ts';
import { createFramedStream, type FramedStream } from './framed-stream.ts';
import { formatHostPort } from '../links/host-port.ts';
import { parseHostPort, toMultiaddr } from './multiaddrs.ts';
import { joinChallenge } from './join-messages.ts';
import { createDialOnlyNode } from './node.ts';
import { libp2pKey } from './peer-ids.ts';

/** The timeout for the whole join handshake. */
const JOIN_TIMEOUT_MS = 20_000;

export interface TokenHandshakeOptions {
  /** Host, host:port or a multiaddr of any member. */
  readonly address: string;
  readonly token: Token;
  readonly identity: Identity;
  /** This machine's wall clock, to check dates. */
  readonly wallMs: number;
  /** The largest response in bytes. Default: the limit of all handshakes. */
  readonly limitBytes?: number;
}

export interface TokenHandshake {
  readonly stream: FramedStream;
  /** The bytes that the joiner must sign to prove that it has the token. */
  readonly transcript: Uint8Array;
  /** The keys whose hash the token contains. */
  readonly authority: AuthorityKeys;
  readonly cluster: string;
  readonly acceptor: { readonly peer: string; readonly addresses: readonly string[] };
}

/**
 * Errors: invalid (address), unavailable (no response), unauthorized (another cluster), and the errors of `act`. The
 * details have `isBusy` if the other side is reachable, but disconnected or cannot decide now.
 */
export async function runTokenHandshake<T>(
  options: TokenHandshakeOptions,
  act: (meeting: TokenHandshake) => Promise<T>,
): Promise<Result<T>> {
  let node: Libp2p | undefined;
  let connection: Connection | undefined;
  const signal = AbortSignal.timeout(JOIN_TIMEOUT_MS);
  try {
    const where = parseHostPort(options.address);
    const address = formatHostPort(where);
    node = await createDialOnlyNode(libp2pKey(options.identity.signing));
    connection = await dialMember(node, await toMultiaddr(where), address, signal);
    const opened = await connection.newStream(JOIN_PROTOCOL, { signal });
    const stream = createFramedStream(opened, options.limitBytes);
    signal.addEventListener('abort', () => stream.abort(new Error('the join took too long')));
    const peer = connection.remotePeer.toString();
    const met = await greet(stream, peer, options);
    return ok(await act({ ...met, stream, acceptor: { peer, addresses: [address] } }));
  } catch (error) {
    const isTransportError = !(error instanceof SkeinError) || error.code === 'stopped';
    const { message } = asSkeinError(error);
    if (connection === undefined || !isTransportError) return failed(asSkeinError(error));
    const sentence = `the peer at ${options.address} closed the connection (${message}): if it is busy, try again`;
    return failed(new SkeinError('unavailable', sentence, { isBusy: true }, error));
  } finally {
    await node?.stop();
  }
}

/** Rejects with unavailable, and names the address as `shown`. */
export async function dialMember(
  node: Libp2p,
  address: Parameters<Libp2p['dial']>[0],
  shown: string,
  signal: AbortSignal,
) {
  try {
    return await node.dial(address, { signal });
  } catch (error) {
    throw new SkeinError(
      'unavailable',
      `no peer answers at ${shown}: check the address, that "skein up" runs there, and that its mesh port is open`,
      { address: shown },
      error,
    );
  }
}

async function greet(
  stream: FramedStream,
  acceptor: string,
  { token, identity, address, wallMs }: TokenHandshakeOptions,
): Promise<Pick<TokenHandshake, 'transcript' | 'authority' | 'cluster'>> {
  const nonce = randomBytes(JOIN_NONCE_BYTES);
  stream.write({ v: 1, nonce });
  const challenge = await stream.read(joinChallenge);
  if ('refused' in challenge) throw refusal(challenge.refused);
  const { authority, certificate } = challenge;
  if (!sameSecret(authorityHash(authority, sha256), token.authorityHash)) {
    throw new SkeinError(
      'unauthorized',
      `the peer at ${address} belongs to another cluster than this token: check the address, or create a token there`,
    );
  }
  const expected = { authorityKey: authority.membershipKey, peer: acceptor, wallMs };
  const theirs = checkCertificate(certificate, expected, verifyEd25519);
  if (!theirs.ok) throw theirs.error;
  const transcript = joinTranscript({
    authorityHash: token.authorityHash,
    joiner: identity.peer,
    acceptor,
    joinerNonce: nonce,
    acceptorNonce: challenge.nonce,
  });
  return { transcript, authority, cluster: theirs.value.cluster };
}

/** The error codes that are accepted from an acceptor; any other code becomes unavailable. */
const PASSED_ON: readonly string[] = [
  'unauthorized',
  'forbidden',
  'not-found',
  'conflict',
  'already-exists',
  'invalid',
  'overloaded',
  'timeout',
];

export function refusal(refused: { readonly code: string; readonly message: string }): SkeinError {
  const code = PASSED_ON.includes(refused.code) ? (refused.code as ErrorCode) : 'unavailable';
  const details = code === 'unavailable' ? { isBusy: true } : {};
  return new SkeinError(code, `the cluster did not admit this peer: ${refused.message}`, details);
}
