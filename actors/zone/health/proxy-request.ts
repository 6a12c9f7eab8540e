// Adapter: sends the request of `skein why URL` to an ingress proxy of this zone, or to a pod.

import { isIP } from 'node:net';
import { checkServerIdentity, TLSSocket } from 'node:tls';
import {
  asSkeinError,
  sendHttpRequest,
  systemAuthorities,
  trusting,
} from '../../../runtime/index.ts';
import type { ProxyResponse, RequestProxy } from '../../objects/ingress/proxy-response.ts';

const RESPONSE_TIMEOUT_MS = 10_000;

function certificateOf(
  socket: TLSSocket,
  host: string,
): Extract<ProxyResponse, { status: number }>['certificate'] {
  const certificate = socket.getPeerCertificate();
  if (checkServerIdentity(host, certificate) !== undefined)
    return { problem: `the certificate is not valid for ${host}`, isUntrusted: false };
  if (Date.parse(certificate.valid_to) < Date.now())
    return {
      problem: `the certificate has expired on ${certificate.valid_to}`,
      isUntrusted: false,
    };
  const problem = `this machine does not trust its issuer, or the chain is incomplete (${String(socket.authorizationError)})`;
  return socket.authorized ? undefined : { problem, isUntrusted: true };
}

export const requestProxy: RequestProxy = async (url, target) => {
  const { address, port, timeoutMs = RESPONSE_TIMEOUT_MS } = target;
  const signal = AbortSignal.timeout(Math.ceil(timeoutMs));
  const startMs = performance.now();
  try {
    // Only the path and the host come from the user's URL. The connection always goes to the target.
    const response = await sendHttpRequest(new URL(`${url.protocol}//proxy`), {
      hostname: address,
      port,
      path: url.pathname + url.search,
      headers: { host: url.host, 'user-agent': 'skein-why', accept: '*/*', ...target.headers },
      servername: isIP(url.hostname.replaceAll(/[[\]]/g, '')) === 0 ? url.hostname : '',
      ...trusting(systemAuthorities()),
      rejectUnauthorized: false,
      agent: false,
      signal,
    });
    const { socket, statusCode = 0, headers } = response;
    const certificate =
      socket instanceof TLSSocket ? certificateOf(socket, url.hostname) : undefined;
    response.destroy();
    const durationMs = performance.now() - startMs;
    return { status: statusCode, durationMs, location: headers.location, certificate };
  } catch (error) {
    return signal.aborted
      ? { error: `nothing came within ${timeoutMs / 1_000} s`, isTimeout: true }
      : { error: asSkeinError(error).message };
  }
};
