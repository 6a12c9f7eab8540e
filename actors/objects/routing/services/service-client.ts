// An HTTPS client for servers in the cluster: connects by Service through the mesh, without DNS or cluster IPs.

import { request as askHttp } from 'node:http';
import type { OutgoingHttpHeaders } from 'node:http';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import type { TLSSocket } from 'node:tls';
import { asSkeinError, failed, ok, SkeinError, trusting } from '../../../../runtime/index.ts';
import type { Clock, Random, Result } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../objects.ts';
import type { PodStreams } from '../../containers/pod-streams.ts';
import { watchCertificate } from './certificate-validity.ts';
import type { CertificateObserver } from './certificate-validity.ts';
import { chooseBackend } from './service-backend.ts';
import type { ServicePortRef } from './service-backend.ts';

/** The TLS options that authenticate the server and the client. */
export interface ServiceTls {
  /** The name that the server's certificate must have: NAME.NAMESPACE.svc. */
  readonly servername: string;
  /**
   * The server's certificate (PEM), or the authorities that may have signed it. Default: Node's built-in authorities.
   */
  readonly ca?: string | undefined;
  /** False to accept any certificate. */
  readonly rejectUnauthorized?: boolean;
  /** The caller's certificate and key (PEM). */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

export const serviceHost = ({ namespace, name }: Pick<ServicePortRef, 'namespace' | 'name'>) =>
  `${name}.${namespace}.svc`;

/** Starts TLS over an open connection. Closing either closes the other. */
export function startTls(plain: Duplex, tls: ServiceTls): TLSSocket {
  const connection = connectTls({ socket: plain, ...tls, ...trusting(tls.ca) });
  connection.on('error', () => undefined);
  connection.once('close', () => plain.destroy());
  return connection;
}

export interface ServiceRequest {
  readonly service: ServicePortRef;
  readonly tls: ServiceTls;
  readonly method?: 'GET' | 'POST';
  /** Includes the query string. */
  readonly path: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string;
  /** The timeout for the whole response. */
  readonly timeoutMs: number;
  readonly answerLimitBytes: number;
}

export interface ServiceResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: Buffer;
}

/** Errors: unavailable (with the reason), timeout, too-large. Redirects are not followed. */
export type CallService = (question: ServiceRequest) => Promise<Result<ServiceResponse>>;

export interface ServiceClientOptions {
  readonly view: Pick<ObjectView, 'get' | 'listSelected'>;
  readonly streams: Pick<PodStreams, 'connect'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly sawCertificate?: CertificateObserver;
}

export const createServiceClient =
  ({ view, streams, clock, random, sawCertificate }: ServiceClientOptions): CallService =>
  async (question) => {
    const backend = chooseBackend(view, question.service, random);
    if ('reason' in backend) {
      return failed(new SkeinError('unavailable', backend.message, { reason: backend.reason }));
    }
    const { timeoutMs } = question;
    let plain: Duplex | undefined;
    let isOver = false;
    const answered = async (): Promise<Result<ServiceResponse>> => {
      const dialled = await streams.connect(backend.target, backend.port);
      if (!dialled.ok) return dialled;
      plain = dialled.value;
      if (isOver) plain.destroy();
      return exchange(plain, question, sawCertificate).then(ok, (error: unknown) => {
        const { message, code } = asSkeinError(error);
        return failed(new SkeinError(code === 'too-large' ? code : 'unavailable', message));
      });
    };
    return new Promise((resolve) => {
      const timer = clock.setTimer(timeoutMs, () => {
        isOver = true;
        resolve(failed(new SkeinError('timeout', `no answer within ${timeoutMs / 1_000} s`)));
        plain?.destroy();
      });
      void answered().then((answer) => {
        timer.cancel();
        plain?.destroy();
        resolve(answer);
      });
    });
  };

const exchange = (
  plain: Duplex,
  { service, tls, method = 'GET', path, headers, body, answerLimitBytes }: ServiceRequest,
  sawCertificate: CertificateObserver | undefined,
): Promise<ServiceResponse> =>
  new Promise((resolve, reject) => {
    const connection = startTls(plain, tls);
    watchCertificate(connection, `${tls.servername}:${service.port}`, sawCertificate);
    const length = body === undefined ? {} : { 'content-length': Buffer.byteLength(body) };
    const asked = askHttp({
      createConnection: () => connection,
      method,
      path,
      headers: { host: tls.servername, connection: 'close', ...headers, ...length },
    });
    asked.once('error', reject);
    asked.once('response', (answer) => {
      const chunks: Buffer[] = [];
      let size = 0;
      answer.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        size += chunk.length;
        if (size <= answerLimitBytes) return;
        reject(new SkeinError('too-large', `the answer is longer than ${answerLimitBytes} bytes`));
        asked.destroy();
      });
      answer.once('error', reject);
      answer.once('end', () => {
        const { statusCode: status = 0, headers: told } = answer;
        resolve({ status, headers: told, body: Buffer.concat(chunks) });
      });
    });
    asked.end(body);
  });
