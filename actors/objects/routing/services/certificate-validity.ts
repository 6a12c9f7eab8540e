// Reports the validity period of the certificates that users' servers present on each call.

import type { TLSSocket } from 'node:tls';

export interface CertificateValidity {
  /** Milliseconds since the Unix epoch. */
  readonly fromMs: number;
  readonly untilMs: number;
}

/** `server` is `HOST:PORT`. The validity period is undefined for an expired certificate. */
export type CertificateObserver = (
  server: string,
  validity: CertificateValidity | undefined,
) => void;

/** The server of a URL as `HOST:PORT`. */
export const serverAt = ({ hostname, port }: URL): string => `${hostname}:${port || 443}`;

const ENDED = 'CERT_HAS_EXPIRED';

/** Inspects the server's certificate as soon as the connection is established, or fails. */
export function watchCertificate(
  connection: TLSSocket,
  server: string,
  saw: CertificateObserver | undefined,
): void {
  if (saw === undefined) return;
  connection.once('error', ({ code }: NodeJS.ErrnoException) => {
    if (code === ENDED) saw(server, undefined);
  });
  connection.once('secureConnect', () => {
    const { valid_from: from, valid_to: until } = connection.getPeerCertificate();
    const validity = { fromMs: Date.parse(from), untilMs: Date.parse(until) };
    if (Number.isFinite(validity.fromMs) && Number.isFinite(validity.untilMs))
      saw(server, validity);
  });
}
