// Tells from when until when the certificates of users' servers are good, as each call sees them.

import type { TLSSocket } from 'node:tls';

export interface CertificateLife {
  /** Milliseconds since the Unix epoch. */
  readonly fromMs: number;
  readonly untilMs: number;
}

/** `server` is `HOST:PORT`. The life is undefined for a certificate that has ended. */
export type SawCertificate = (server: string, life: CertificateLife | undefined) => void;

/** The server of a URL as `HOST:PORT`. */
export const serverAt = ({ hostname, port }: URL): string => `${hostname}:${port || 443}`;

const ENDED = 'CERT_HAS_EXPIRED';

/** Looks at the server's certificate as soon as the connection is made, or fails. */
export function watchCertificate(
  connection: TLSSocket,
  server: string,
  saw: SawCertificate | undefined,
): void {
  if (saw === undefined) return;
  connection.once('error', ({ code }: NodeJS.ErrnoException) => {
    if (code === ENDED) saw(server, undefined);
  });
  connection.once('secureConnect', () => {
    const { valid_from: from, valid_to: until } = connection.getPeerCertificate();
    const life = { fromMs: Date.parse(from), untilMs: Date.parse(until) };
    if (Number.isFinite(life.fromMs) && Number.isFinite(life.untilMs)) saw(server, life);
  });
}
