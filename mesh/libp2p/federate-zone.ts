// Federates a zone with another peer's zone, using a token that was issued there for a new zone.

import type { Result } from '../../runtime/index.ts';
import { proveFederation } from '../identity/join-proof.ts';
import type { FederationGrant, FederationJoinRequest } from '../identity/federation-request.ts';
import { federationVerdict } from './join-messages.ts';
import { runTokenHandshake, refusal, type TokenHandshakeOptions } from './token-handshake.ts';

/** The response limit, large enough for a charter with 1,000 spread namespaces. */
const RESPONSE_LIMIT_BYTES = 512 * 1024;

export interface FederateZoneOptions
  extends
    Omit<TokenHandshakeOptions, 'limitBytes'>,
    Pick<FederationJoinRequest, 'name' | 'entry'> {}

/**
 * Also returns the cluster that responded. Errors: as for `joinCluster`, and conflict when another zone has this name.
 */
export const federateZone = (
  options: FederateZoneOptions,
): Promise<Result<FederationGrant & { readonly cluster: string }>> =>
  runTokenHandshake(
    { ...options, limitBytes: RESPONSE_LIMIT_BYTES },
    async ({ stream, transcript, cluster }) => {
      const { token, name, entry } = options;
      const proof = proveFederation(token.secret, transcript, { name, entry });
      stream.write({ tokenId: token.id, proof, tie: { name, entry } });
      const verdict = await stream.read(federationVerdict);
      stream.end();
      if ('refused' in verdict) throw refusal(verdict.refused);
      return { ...verdict.tied, cluster };
    },
  );
