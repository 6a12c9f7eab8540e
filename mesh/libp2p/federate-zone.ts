// Federates a zone with another peer's zone, using a token that was issued there for a new zone.

import type { Result } from '../../runtime/index.ts';
import { proveTie } from '../identity/join-proof.ts';
import type { TieGrant, TieRequest } from '../identity/federation-request.ts';
import { tieVerdict } from './join-messages.ts';
import { meetByToken, refusal } from './token-handshake.ts';
import type { MeetingOptions } from './token-handshake.ts';

/** A charter with 1,000 shared namespaces fits. */
const ANSWER_LIMIT_BYTES = 512 * 1024;

export interface TieZoneOptions
  extends Omit<MeetingOptions, 'limitBytes'>, Pick<TieRequest, 'name' | 'entry'> {}

/** Also returns the cluster that answered. Errors: those of `joinCluster`, and conflict when another zone has this name. */
export const tieZone = (
  options: TieZoneOptions,
): Promise<Result<TieGrant & { readonly cluster: string }>> =>
  meetByToken(
    { ...options, limitBytes: ANSWER_LIMIT_BYTES },
    async ({ stream, transcript, cluster }) => {
      const { token, name, entry } = options;
      const proof = proveTie(token.secret, transcript, { name, entry });
      stream.write({ tokenId: token.id, proof, tie: { name, entry } });
      const verdict = await stream.read(tieVerdict);
      stream.end();
      if ('refused' in verdict) throw refusal(verdict.refused);
      return { ...verdict.tied, cluster };
    },
  );
