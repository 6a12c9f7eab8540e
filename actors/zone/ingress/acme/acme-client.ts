// The port to certificate authorities that speak ACME (RFC 8555).

import type { Result } from '../../../../runtime/index.ts';
import type { AcmeAuthority } from '../../../objects/ingress/acme-authority.ts';

/** An HTTP-01 challenge for a host, and its response. */
export interface AcmeChallenge {
  readonly token: string;
  readonly answer: string;
}

/** An issued certificate and its key, in PEM. */
export interface AcmeCertificate {
  readonly chain: string;
  readonly key: string;
}

export interface AcmeClient {
  /** A new key for an account (PEM). */
  readonly createKey: () => string;
  /**
   * Orders a certificate. `answer` is called with all challenges, and resolves when every peer serves their responses.
   * Errors: forbidden (the authority refuses), unavailable.
   */
  readonly order: (
    authority: AcmeAuthority,
    accountKey: string,
    hosts: readonly string[],
    publishChallenges: (challenges: readonly AcmeChallenge[]) => Promise<Result<void>>,
    signal: AbortSignal,
  ) => Promise<Result<AcmeCertificate>>;
}
