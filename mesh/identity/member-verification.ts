// Decides whether a peer that shows a membership certificate is let in. Pure.
//
//   the certificate is of this cluster and this peer
//      |-- the list says member --> admitted, whatever the dates and the authority: a peer that was off for long
//      |                            renews as soon as it is in
//      |-- the list says ended ---> forbidden
//      |-- an up-to-date list lacks it --> unavailable: its record may be in flight, or its certificate is forged
//      '-- there is no list ------> admitted if the certificate is valid today
//
// The connection has proved the peer's key, and the list names members by their keys, so the authority's signature
// matters only where there is no list.
//
// So a certificate alone lets nobody in at a peer that knows its zone. A removed voter that kept the authority's key
// can sign certificates, but nobody accepts them.

import { failed, ok, SkeinError, type Result } from '../../runtime/index.ts';
import type { MembershipAuthority } from './membership-authority.ts';
import { checkBearer, checkDates, readUnproven, type Verify } from './membership-certificate.ts';
import type { PeerId } from '../transport.ts';

export interface VerificationTerms {
  /** The peer id that the connection has authenticated. */
  readonly peer: PeerId;
  readonly cluster: string;
  /** The cluster's membership authority: a raw Ed25519 key. */
  readonly authorityKey: Uint8Array;
  readonly wallMs: number;
  readonly standing: MembershipAuthority['standing'];
}

/**
 * Errors: unauthorized (another cluster or peer, or expired), forbidden (membership ended), unavailable (not on the
 * list).
 */
export function verifyMember(
  certificate: Uint8Array,
  terms: VerificationTerms,
  verify: Verify,
): Result<void> {
  const { peer, cluster } = terms;
  const shown = readUnproven(certificate);
  if (!shown.ok) return shown;
  const { claims } = shown.value;
  const isOwn = claims.peer === peer && claims.cluster === cluster;
  const membership = terms.standing(peer, claims.notBefore);
  if (isOwn && membership === 'member') return ok(undefined);
  const read = checkBearer(certificate, terms, verify);
  if (!read.ok) return read;
  if (claims.cluster !== cluster) {
    const sentence = `peer ${peer} is a member of ${claims.cluster}`;
    return failed(new SkeinError('unauthorized', sentence));
  }
  switch (membership) {
    case 'member':
      return ok(undefined);
    case 'ended':
      return failed(new SkeinError('forbidden', `the membership of peer ${peer} was ended`));
    case 'stranger':
      return failed(
        new SkeinError('unavailable', `peer ${peer} is not in this peer's list of members`),
      );
    case 'unknown': {
      const dated = checkDates(read.value, terms.wallMs);
      return dated.ok ? ok(undefined) : dated;
    }
  }
}
