// The port to certificate authorities that speak ACME (RFC 8555).

import type { Result } from '../../../../runtime/index.ts';
import type { AcmeAuthority } from '../../../objects/ingress/acme-authority.ts';

/** A challenge for a host, and its key authorization. Wildcards are validated by DNS-01, other hosts by HTTP-01. */
export interface AcmeChallenge {
  readonly token: string;
  readonly answer: string;
  /** Set for a DNS-01 challenge, such as `*.example.org`. */
  readonly wildcard?: string;
}

/** An issued certificate and its key, in PEM. */
export interface AcmeCertificate {
  readonly chain: string;
  readonly key: string;
}

/** An authority, with the content of its Secret. */
export interface AcmeAccess extends AcmeAuthority {
  /** Authorities (PEM) to trust for the server, beside the system's. */
  readonly ca?: string | undefined;
  /** The external account binding (RFC 8555, section 7.3.4). The key is in base64url. */
  readonly binding?: { readonly keyId: string; readonly hmacKey: string } | undefined;
}

/** When the authority wants a certificate renewed (RFC 9773), in milliseconds since the Unix epoch. */
export interface RenewalWindow {
  readonly startMs: number;
  readonly endMs: number;
  /** When to ask again; 0 if the authority does not say. */
  readonly retryAfterMs: number;
}

export interface AcmeClient {
  /** Undefined if the authority has no renewal information. The certificate is PEM. */
  readonly renewalWindow: (
    authority: AcmeAccess,
    certificate: string,
    signal: AbortSignal,
  ) => Promise<Result<RenewalWindow | undefined>>;
  /** A new key for an account (PEM). */
  readonly createKey: () => string;
  /**
   * Orders a certificate. `answer` is called with all challenges, and resolves when every peer serves their responses.
   * `replaces` is the certificate that is renewed. Errors: forbidden (the authority refuses), unavailable.
   */
  readonly order: (
    authority: AcmeAccess,
    accountKey: string,
    hosts: readonly string[],
    publishChallenges: (challenges: readonly AcmeChallenge[]) => Promise<Result<void>>,
    signal: AbortSignal,
    replaces?: string,
  ) => Promise<Result<AcmeCertificate>>;
}
