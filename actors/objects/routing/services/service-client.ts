// An HTTPS client for servers in the cluster: connects by Service through the mesh, without DNS or cluster IPs.

import type { OutgoingHttpHeaders } from 'node:http';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import {
  asSkeinError,
  failed,
  readHttpResponse,
  sendHttpRequest,
  SkeinError,
  startHttpTls,
  trusting,
  unwrap,
  withHttpTimeout,
} from '../../../../runtime/index.ts';
import type { Clock, HttpResponse, Random, Result } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../objects.ts';
import type { PodStreams } from '../../containers/pod-streams.ts';
import { watchCertificate, type CertificateObserver } from './certificate-validity.ts';
import { chooseBackend, type ServicePortRef } from './service-backend.ts';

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
export const startTls = (plain: Duplex, tls: ServiceTls): TLSSocket =>
  startHttpTls(plain, { ...tls, ...trusting(tls.ca) });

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
  readonly responseLimitBytes: number;
}

export type ServiceResponse = HttpResponse;

/** Errors: unavailable (with the reason), timeout, too-large. Redirects are not followed. */
export type CallService = (request: ServiceRequest) => Promise<Result<ServiceResponse>>;

export interface ServiceClientOptions {
  readonly view: Pick<ObjectView, 'get' | 'listSelected'>;
  readonly streams: Pick<PodStreams, 'connect'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly sawCertificate?: CertificateObserver;
}

export const createServiceClient =
  ({ view, streams, clock, random, sawCertificate }: ServiceClientOptions): CallService =>
  async (request) => {
    const backend = chooseBackend(view, request.service, random);
    if ('reason' in backend) {
      return failed(new SkeinError('unavailable', backend.message, { reason: backend.reason }));
    }
    return withHttpTimeout(clock, request.timeoutMs, async (signal) => {
      const plain = unwrap(await streams.connect(backend.target, backend.port));
      try {
        signal.throwIfAborted();
        return await exchange(plain, request, signal, sawCertificate);
      } catch (error) {
        const { message, code } = asSkeinError(error);
        throw new SkeinError(code === 'too-large' ? code : 'unavailable', message);
      } finally {
        plain.destroy();
      }
    });
  };

async function exchange(
  plain: Duplex,
  { service, tls, method = 'GET', path, headers, body, responseLimitBytes }: ServiceRequest,
  signal: AbortSignal,
  sawCertificate: CertificateObserver | undefined,
): Promise<ServiceResponse> {
  const connection = startTls(plain, tls);
  watchCertificate(connection, `${tls.servername}:${service.port}`, sawCertificate);
  const length = body === undefined ? {} : { 'content-length': Buffer.byteLength(body) };
  // The scheme is http because the connection already has TLS.
  const response = await sendHttpRequest(new URL('http://service'), {
    createConnection: () => connection,
    method,
    path,
    headers: { host: tls.servername, connection: 'close', ...headers, ...length },
    body,
    signal,
  });
  return readHttpResponse(response, responseLimitBytes);
}
