// An HTTP client for servers outside the cluster: uses HTTPS unless the URL says otherwise. Redirects are not followed.

import { request as requestPlain } from 'node:http';
import { request as requestSecure } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { asSkeinError, failed, ok, SkeinError, trusting } from '../../../runtime/index.ts';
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
  readonly answerLimitBytes: number;
}

/** Sends the body. Errors: unavailable, timeout, too-large. */
export type CallUrl = (question: UrlRequest) => Promise<Result<ServiceResponse>>;

export const createUrlClient =
  (clock: Clock, sawCertificate?: CertificateObserver): CallUrl =>
  ({ url, ca, headers, body, method = 'POST', timeoutMs, answerLimitBytes }) =>
    new Promise((resolve) => {
      const length = { 'content-length': Buffer.byteLength(body) };
      const request = url.protocol === 'http:' ? requestPlain : requestSecure;
      const asked = request(url, {
        ...trusting(ca),
        method,
        headers: { ...headers, ...length },
        agent: false,
      });
      asked.once('socket', (socket) =>
        watchCertificate(socket as TLSSocket, serverAt(url), sawCertificate),
      );
      const end = (outcome: Result<ServiceResponse>): void => {
        timer.cancel();
        resolve(outcome);
        asked.destroy();
      };
      const fail = (code: 'timeout' | 'too-large' | 'unavailable', why: string): void =>
        end(failed(new SkeinError(code, why)));
      const timer = clock.setTimer(timeoutMs, () =>
        fail('timeout', `no answer within ${timeoutMs / 1_000} s`),
      );
      const lost = (error: unknown): void => fail('unavailable', asSkeinError(error).message);
      asked.on('error', lost);
      asked.once('response', (answer) => {
        const chunks: Buffer[] = [];
        let size = 0;
        answer.on('data', (chunk: Buffer) => {
          chunks.push(chunk);
          size += chunk.length;
          if (size <= answerLimitBytes) return;
          fail('too-large', `the answer is longer than ${answerLimitBytes} bytes`);
        });
        answer.once('error', lost);
        answer.once('end', () => {
          const { statusCode: status = 0, headers: told } = answer;
          end(ok({ status, headers: told, body: Buffer.concat(chunks) }));
        });
      });
      asked.end(body);
    });
