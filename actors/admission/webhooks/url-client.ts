// An HTTP client for servers outside the cluster: uses HTTPS unless the URL says otherwise. Redirects are not followed.

import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { callExternal, withHttpTimeout, type Clock, type Result } from '../../../runtime/index.ts';
import { serverAt, watchCertificate } from '../../objects/routing/services/certificate-validity.ts';
import type { CertificateObserver } from '../../objects/routing/services/certificate-validity.ts';
import type { ServiceResponse } from '../../objects/routing/services/service-client.ts';

export interface UrlRequest {
  readonly url: URL;
  /**
   * The server's certificate (PEM), or the authorities that may have signed it. Default: the system's trust store.
   */
  readonly ca: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  /** Default: POST. */
  readonly method?: 'GET' | 'POST';
  /** The timeout for the whole response. */
  readonly timeoutMs: number;
  readonly responseLimitBytes: number;
}

/** Sends the body. Errors: unavailable, timeout, too-large. */
export type CallUrl = (request: UrlRequest) => Promise<Result<ServiceResponse>>;

export const createUrlClient =
  (clock: Clock, sawCertificate?: CertificateObserver): CallUrl =>
  ({ url, ca, headers, body, method = 'POST', timeoutMs, responseLimitBytes }) =>
    withHttpTimeout(clock, timeoutMs, (signal) => {
      const onSocket = (socket: Socket): void =>
        watchCertificate(socket as TLSSocket, serverAt(url), sawCertificate);
      const request = { ca, method, headers, body, signal, onSocket, idleTimeoutMs: 2 * timeoutMs };
      return callExternal(url, request, responseLimitBytes);
    });
