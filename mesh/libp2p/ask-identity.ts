// Asks the peer at an address for its identity, without making a link. This finds a member that has moved to an address
// that a user gave.

import { randomBytes } from 'node:crypto';
import { SkeinError } from '../../runtime/index.ts';
import { verifyEd25519 } from '../identity/ed25519-signer.ts';
import type { Identity } from '../identity/identity.ts';
import { JOIN_NONCE_BYTES, JOIN_PROTOCOL } from '../identity/join-transcript.ts';
import { checkBearer } from '../identity/membership-certificate.ts';
import type { FoundMember } from '../links/found-member.ts';
import { createFramedStream } from './framed-stream.ts';
import { formatHostPort } from '../links/host-port.ts';
import { parseHostPort, toMultiaddr } from './multiaddrs.ts';
import { dialMember } from './token-handshake.ts';
import { joinChallenge } from './join-messages.ts';
import { createDialOnlyNode } from './node.ts';
import { libp2pKey } from './peer-ids.ts';

const REQUEST_TIMEOUT_MS = 5_000;

export interface IdentityRequest {
  /** Host, host:port or a multiaddr. */
  readonly address: string;
  readonly identity: Identity;
  /** The raw Ed25519 key of the cluster to which the peer at the address must belong. */
  readonly authorityKey: Uint8Array;
}

/**
 * Runs the first half of a join, in which the accepting peer shows its certificate. Rejects: invalid (address),
 * unavailable (nothing there), unauthorized (of another cluster).
 */
export async function askIdentity(request: IdentityRequest): Promise<FoundMember> {
  const { identity, authorityKey } = request;
  const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
  const where = parseHostPort(request.address);
  const shown = formatHostPort(where);
  const node = await createDialOnlyNode(libp2pKey(identity.signing));
  try {
    const connection = await dialMember(node, await toMultiaddr(where), shown, signal);
    const stream = createFramedStream(await connection.newStream(JOIN_PROTOCOL, { signal }));
    signal.addEventListener('abort', () => stream.abort(new Error('no response in time')));
    stream.write({ v: 1, nonce: randomBytes(JOIN_NONCE_BYTES) });
    const challenge = await stream.read(joinChallenge);
    if ('refused' in challenge) throw new SkeinError('unavailable', challenge.refused.message);
    const peer = connection.remotePeer.toString();
    const read = checkBearer(challenge.certificate, { authorityKey, peer }, verifyEd25519);
    if (!read.ok) throw read.error;
    return { peer, address: shown, startedMs: challenge.startedMs };
  } finally {
    await node.stop();
  }
}
