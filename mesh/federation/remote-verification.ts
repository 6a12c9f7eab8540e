// Authenticates a peer of another zone: its certificate must be signed by the key that the charter names. Pure.

import { failed, ok, SkeinError, type Result } from '../../runtime/index.ts';
import { checkCertificate, readUnproven, type Verify } from '../identity/membership-certificate.ts';
import type { PeerId } from '../transport.ts';
import type { KnownZone } from './remote-transport.ts';

/** How long a pass, a peer's certificate for other zones, is valid. The clocks of two zones may differ by as much. */
export const PASS_LIFETIME_MS = 86_400_000;

export interface RemotePeerTerms {
  /** The peer id that the connection has authenticated. */
  readonly peer: PeerId;
  readonly zones: readonly KnownZone[];
  readonly wallMs: number;
}

/**
 * Errors: unauthorized (the peer's zone is not in the charter, or did not sign the certificate), corrupt, unsupported.
 */
export function verifyRemotePeer(
  certificate: Uint8Array,
  { peer, zones, wallMs }: RemotePeerTerms,
  verify: Verify,
): Result<KnownZone> {
  const shown = readUnproven(certificate);
  if (!shown.ok) return shown;
  const { cluster } = shown.value.claims;
  const zone = zones.find((one) => one.cluster === cluster);
  if (zone === undefined) {
    const sentence = `peer ${peer} belongs to ${cluster}, which is not a zone of this federation`;
    return failed(new SkeinError('unauthorized', sentence, { reason: 'not-a-member' }));
  }
  const { notBefore, notAfter } = shown.value.claims;
  if (notAfter - notBefore > PASS_LIFETIME_MS) {
    const sentence = `peer ${peer} presented a membership certificate instead of a short-lived federation pass: another peer of ${zone.name} has the keys to issue one`;
    return failed(new SkeinError('unauthorized', sentence));
  }
  let refusal: Result<never> | undefined;
  for (const authorityKey of zone.membershipKeys) {
    const proven = checkCertificate(certificate, { authorityKey, peer, wallMs }, verify);
    if (proven.ok) return ok(zone);
    refusal ??= proven;
  }
  return refusal ?? failed(new SkeinError('unauthorized', `zone ${zone.name} has no keys`));
}
