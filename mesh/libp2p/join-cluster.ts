// The joiner's side of a join: shows that it knows the token, and gets a membership.

import { X509Certificate } from 'node:crypto';
import { SkeinError, type Result } from '../../runtime/index.ts';
import { sameSecret, verifyEd25519 } from '../identity/ed25519-signer.ts';
import { proveJoin } from '../identity/join-proof.ts';
import type { JoinGrant } from '../identity/membership-authority.ts';
import { checkCertificate } from '../identity/membership-certificate.ts';
import type { AuthorityKeys } from '../identity/token.ts';
import { joinVerdict } from './join-messages.ts';
import { runTokenHandshake, refusal } from './token-handshake.ts';
import type { TokenHandshake, TokenHandshakeOptions } from './token-handshake.ts';

export interface JoinOptions extends Omit<TokenHandshakeOptions, 'limitBytes'> {
  /** The requested name and zone; see JoinRequest. */
  readonly name: string;
  readonly zone: string;
  /** The addresses (`host:port`) at which this peer will be reached. */
  readonly addresses: readonly string[];
  readonly servingRequest: string;
  /** The highest format level that this program supports. */
  readonly level: number;
  /** The cluster that must respond, if this peer already belongs to a cluster. */
  readonly cluster?: string;
}

export interface Joined {
  readonly grant: JoinGrant;
  /** The keys whose hash the token contains. Store them: every link is checked against them. */
  readonly authority: AuthorityKeys;
  /** The peer that admitted the joiner. */
  readonly acceptor: TokenHandshake['acceptor'];
}

/**
 * Exchanges a token for a membership. Errors: invalid (address), unavailable (nothing answers), unauthorized (another
 * cluster, or the token is wrong, used up or expired), and the authority's own refusals.
 */
export const joinCluster = (options: JoinOptions): Promise<Result<Joined>> =>
  runTokenHandshake(options, async (meeting) => {
    const { authority, acceptor } = meeting;
    return { grant: await ask(meeting, options), authority, acceptor };
  });

async function ask(
  { stream, transcript, cluster, authority }: TokenHandshake,
  options: JoinOptions,
): Promise<JoinGrant> {
  const { token, identity } = options;
  if (options.cluster !== undefined && cluster !== options.cluster) {
    throw new SkeinError(
      'conflict',
      `the peer at ${options.address} belongs to cluster ${cluster}, but the data directory belongs to ${options.cluster}: choose another directory with --data DIR`,
    );
  }
  const { name, zone, addresses, servingRequest, level } = options;
  const request = { name, zone, addresses, servingRequest, sealingKey: identity.sealing.publicKey };
  const proof = proveJoin(token.secret, transcript, request);
  stream.write({ tokenId: token.id, proof, level, ...request });
  const verdict = await stream.read(joinVerdict);
  stream.end();
  if ('refused' in verdict) throw refusal(verdict.refused);
  checkGrant(verdict.granted, authority, options);
  return verdict.granted;
}

/** The grant came through another peer, so it is checked against the pinned authority's keys. */
function checkGrant(grant: JoinGrant, authority: AuthorityKeys, options: JoinOptions): void {
  const expected = {
    authorityKey: authority.membershipKey,
    peer: options.identity.peer,
    wallMs: options.wallMs,
  };
  const own = checkCertificate(grant.membership, expected, verifyEd25519);
  if (!own.ok) throw own.error;
  if (authority.apiKey.length === 0) return;
  const { publicKey } = new X509Certificate(grant.apiAuthority);
  const apiKey = publicKey.export({ type: 'spki', format: 'der' });
  if (!sameSecret(apiKey, authority.apiKey)) {
    throw new SkeinError(
      'unauthorized',
      'the API certificate authority of the grant does not match the token',
    );
  }
}
