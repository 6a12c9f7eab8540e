// Asks the peer at an address whether it would accept this peer's membership, without making a link.

import { randomBytes } from 'node:crypto';
import { asSkeinError, failed, ok, type Result } from '../../runtime/index.ts';
import { SECRET_BYTES } from '../datagram/datagram-cipher.ts';
import type { Identity } from '../identity/identity.ts';
import { createFramedStream } from './framed-stream.ts';
import { formatHostPort } from '../links/host-port.ts';
import { parseHostPort, toMultiaddr } from './multiaddrs.ts';
import { dialMember } from './token-handshake.ts';
import { introduce, MEMBER_PROTOCOL } from './member-handshake.ts';
import type { Credentials, MemberVerdict } from './member-handshake.ts';
import { createDialOnlyNode } from './node.ts';
import { libp2pKey } from './peer-ids.ts';

/** A starting peer waits this long for the answer, then starts without it. */
const REQUEST_TIMEOUT_MS = 3_000;

export interface MembershipRequest {
  /** Host, host:port or a multiaddr of any member. */
  readonly address: string;
  readonly identity: Identity;
  readonly credentials: Credentials;
  /** This machine's wall clock, to check dates. */
  readonly wallMs: number;
}

/** Returns `admitted`, or the reason for a refusal. Errors: unavailable (nothing answered), invalid (address). */
export async function askMembership(request: MembershipRequest): Promise<Result<MemberVerdict>> {
  const { identity, credentials, wallMs } = request;
  const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
  let verdict: MemberVerdict | undefined;
  let node;
  try {
    const where = parseHostPort(request.address);
    node = await createDialOnlyNode(libp2pKey(identity.signing));
    const address = await toMultiaddr(where);
    const connection = await dialMember(node, address, formatHostPort(where), signal);
    const stream = createFramedStream(await connection.newStream(MEMBER_PROTOCOL, { signal }));
    signal.addEventListener('abort', () => stream.abort(new Error('no response in time')));
    await introduce(stream, {
      credentials,
      remote: connection.remotePeer.toString(),
      wallMs,
      standing: () => 'unknown',
      // The connection is closed after the answer, so there is no socket for datagrams.
      datagram: { port: 0, secret: randomBytes(SECRET_BYTES) },
      onVerdict: (received) => (verdict = received),
    });
    return ok('admitted');
  } catch (error) {
    return verdict === undefined ? failed(asSkeinError(error)) : ok(verdict);
  } finally {
    await node?.stop();
  }
}
