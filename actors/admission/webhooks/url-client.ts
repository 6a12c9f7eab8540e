// An HTTP client for servers outside the cluster: uses HTTPS unless the URL says otherwise. Redirects are not followed.

import type { TLSSocket } from 'node:tls';
import {
  readHttpResponse,
  sendHttpRequest,
  trusting,
  withHttpTimeout,
} from '../../../runtime/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';
import { serverAt, watchCertificate } from '../../objects/routing/services/certificate-validity.ts';
import type { CertificateObserver } from '../../objects/routing/services/certificate-validity.ts';
import type { ServiceResponse } from '../../objects/routing/services/service-client.ts';

export interface UrlRequest {
  readonly url: URL;
  /**
   * The server's certificate (PEM), or the authorities that may have signed it. Default: Node's built-in authorities.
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
    withHttpTimeout(clock, timeoutMs, async (signal) => {
      const response = await sendHttpRequest(url, {
        ...trusting(ca),
        method,
        headers: { ...headers, 'content-length': Buffer.byteLength(body) },
        body,
        signal,
        agent: false,
        onSocket: (socket) => watchCertificate(socket as TLSSocket, serverAt(url), sawCertificate),
      });
      return readHttpResponse(response, responseLimitBytes);
    });
