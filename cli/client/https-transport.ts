// Adapter: the API client's transport over HTTPS, with connections that are kept alive.

import type { IncomingMessage } from 'node:http';
import { Agent, request as httpsRequest } from 'node:https';
import { WebSocket } from 'ws';
import { trusting } from '../../runtime/index.ts';
import { checkFolderServer } from './kubeconfig/folder-kubeconfig.ts';
import type { PeerAccess } from './kubeconfig/kubeconfig-file.ts';
import {
  CONNECT_TIMEOUT_MS,
  ConnectionFailure,
  encodeRequest,
  headersOf,
  RESPONSE_TIMEOUT_MS,
  type ApiTransport,
  type Request,
  type SendOptions,
  type SocketRequest,
} from './api-transport.ts';

const HANDSHAKE_TIMEOUT_MS = 5_000;

/** The TLS options, for requests and for WebSockets. Throws for a server that this access must not be used with. */
export function tlsOf(peer: PeerAccess): Record<string, unknown> {
  // --peer, a redirect or a Peer object may name a server that the kubeconfig does not.
  if (peer.foundIn !== undefined) checkFolderServer(peer.foundIn, peer.server);
  return {
    ...trusting(peer.authority),
    ...(peer.certificate === undefined ? {} : { cert: peer.certificate }),
    ...(peer.key === undefined ? {} : { key: peer.key }),
    ...(peer.serverName === undefined ? {} : { servername: peer.serverName }),
    rejectUnauthorized: !peer.skipVerification,
  };
}

const CERTIFICATE_CODES = /CERT|SELF_SIGNED|UNABLE_TO_VERIFY|ALTNAME/;

function reasonOf(error: NodeJS.ErrnoException, peer: PeerAccess): string {
  const { code = '', message } = error;
  if (code === 'ECONNREFUSED') return 'connection refused';
  if (code === 'ENOTFOUND') return 'its name cannot be resolved';
  if (code === 'EHOSTUNREACH' || code === 'ENETUNREACH') return 'no route to host';
  // A peer answers with this TLS alert when it cannot pass the connection on to another zone.
  if (message.includes('alert internal error')) return 'that peer cannot reach the zone';
  if (CERTIFICATE_CODES.test(code)) {
    return (
      `its certificate is not trusted (${message}); the kubeconfig may belong to another cluster, ` +
      `or the certificate does not name ${new URL(peer.server).hostname}`
    );
  }
  return message === '' ? code : message;
}

function send(
  agent: Agent,
  peer: PeerAccess,
  request: Request,
  { hasNext, signal }: SendOptions,
): Promise<IncomingMessage> {
  const { method, headers, body } = encodeRequest(peer, request);
  return new Promise((resolve, reject) => {
    let connected = false;
    const fail = (message: string, cause?: unknown): void => {
      clearTimeout(timer);
      outgoing.destroy();
      reject(new ConnectionFailure(message, connected, cause));
    };
    const outgoing = httpsRequest(new URL(request.path, peer.server), { agent, method, headers });
    // The signal is not passed as an option of the request: that would emit an error on the connection, for which
    // nobody listens once the response is read.
    const end = (): void => void outgoing.destroy();
    signal?.addEventListener('abort', end, { once: true });
    outgoing.on('close', () => signal?.removeEventListener('abort', end));
    if (signal?.aborted === true) end();
    let timer: NodeJS.Timeout | undefined;
    const allow = (limitMs: number, before = ''): void => {
      clearTimeout(timer);
      timer = setTimeout(() => fail(`${before}no response within ${limitMs / 1_000} s`), limitMs);
    };
    const onConnected = (): void => {
      connected = true;
      allow(request.timeoutMs ?? RESPONSE_TIMEOUT_MS, 'connected, but ');
    };
    allow(CONNECT_TIMEOUT_MS);
    outgoing.on('socket', (socket) => {
      if (outgoing.reusedSocket) return onConnected();
      // The machine accepted the TCP connection, so the peer is only busy and gets more time.
      if (!hasNext) socket.once('connect', () => allow(RESPONSE_TIMEOUT_MS));
      socket.once('secureConnect', onConnected);
    });
    outgoing.on('error', (error) => fail(reasonOf(error, peer), error));
    outgoing.on('response', (response) => {
      clearTimeout(timer);
      resolve(response);
    });
    outgoing.end(body);
  });
}

const openSocket = (
  peer: PeerAccess,
  { path, protocol, timeoutMs = HANDSHAKE_TIMEOUT_MS }: SocketRequest,
): WebSocket =>
  new WebSocket(`${peer.server.replace(/^http/, 'ws')}${path}`, [protocol], {
    ...tlsOf(peer),
    headers: headersOf(peer),
    handshakeTimeout: timeoutMs,
    perMessageDeflate: false,
  });

export function createHttpsTransport(): ApiTransport {
  const agents = new Map<string, Agent>();
  const agentOf = (peer: PeerAccess): Agent => {
    const { server, serverName, authority, certificate, skipVerification, foundIn } = peer;
    const key = [server, serverName, authority, certificate, skipVerification, foundIn].join('\0');
    return agents.getOrInsertComputed(key, () => new Agent({ keepAlive: true, ...tlsOf(peer) }));
  };
  return {
    send: (peer, request, options) => send(agentOf(peer), peer, request, options),
    openSocket,
    close: () => {
      for (const agent of agents.values()) agent.destroy();
    },
  };
}
