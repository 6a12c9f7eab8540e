// The command line's transport in a simulation: hands each request to the API server of a simulated peer.

import type { IncomingMessage } from 'node:http';
import { duplexPair, PassThrough } from 'node:stream';
import { WebSocket } from 'ws';
import { zoneHttpAdapter } from '../../../actors/api/http/zone-http-adapter.ts';
import {
  listPieces,
  type ApiRequest,
  type ApiResponse,
} from '../../../actors/api/request/api-request.ts';
import {
  CONNECT_TIMEOUT_MS,
  ConnectionFailure,
  encodeRequest,
  RESPONSE_TIMEOUT_MS,
  type ApiTransport,
} from '../../../cli/client/api-transport.ts';
import { zoneOfServerName } from '../../../cli/client/zones/zone-choice.ts';
import type { PeerAccess } from '../../../cli/client/kubeconfig/kubeconfig.ts';
import { admin } from '../api-client.ts';
import type { Life } from '../cluster.ts';
import type { OwnerWorld } from './world.ts';
import { createRingLogger } from '../../runtime/simulator/ring-logger.ts';

const LATENCY_MS = 1;
/** How soon a client notices that its peer's process has ended. */
const RESET_INTERVAL_MS = 500;

/** The process that serves this access. A server name selects a zone, to which a real peer passes the connection. */
function lifeAt(
  { zones, machines }: OwnerWorld,
  { server, serverName }: PeerAccess,
): Life | undefined {
  const entry = machines.find(({ member }) => new URL(server).hostname === `${member.name}.test`);
  const zone = zoneOfServerName(serverName);
  const life = entry?.member.life;
  if (life?.peer === undefined || life.host.status() !== 'running') return undefined;
  return zone === undefined || zone === entry?.zone ? life : zones.of(zone).up()[0]?.life;
}

function writeBody(response: ApiResponse, body: PassThrough): void {
  switch (response.type) {
    case 'json':
      return void body.end(JSON.stringify(response.body));
    case 'list':
      return void body.end([...listPieces(response)].join(''));
    case 'text':
      return void body.end(response.text);
    case 'bytes':
      return void body.end(response.bytes);
    case 'pieces':
      return void body.end(Buffer.concat([...response.chunks]));
    case 'stream':
      response.stream.once('error', (error) => body.destroy(error)).pipe(body);
      return void body.once('close', () => response.stream.destroy());
    case 'watch': {
      const stop = response.start({
        event: (event) => body.writable && body.write(`${JSON.stringify(event)}\n`),
        ready: () => Promise.resolve(),
        end: () => void body.end(),
      });
      return void body.once('close', stop);
    }
    default:
      throw new Error(`responses of the type ${response.type} are not simulated`);
  }
}

/** The parts of an IncomingMessage that commands use. */
function messageOf({ status, headers }: ApiResponse, body: PassThrough): IncomingMessage {
  const joined = Object.entries(headers).map(([name, value]) => [name, [value].flat().join(', ')]);
  const fields = {
    statusCode: status,
    headers: Object.fromEntries(joined) as unknown,
    socket: { destroy: () => void body.end() },
  };
  return Object.assign(body, fields) as unknown as IncomingMessage;
}

/** What the TLS handshake with a zone shows of the client. Undefined if the client does not trust the zone. */
export type Authenticate = (
  access: PeerAccess,
  zone: string,
) => Pick<ApiRequest, 'certificate' | 'certificateUser'> | undefined;

const asAdministrator: Authenticate = () => ({ certificateUser: admin });

/** Faults of links between zones do not affect the client. Its WebSockets are always an administrator's. */
export function createSimulatedApiTransport(
  world: OwnerWorld,
  authenticate: Authenticate = asAdministrator,
  latencyMs: number = LATENCY_MS,
): ApiTransport {
  const { clock } = world;
  const closing = new AbortController();

  const send: ApiTransport['send'] = (access, request, { signal }) =>
    new Promise((resolve, reject) => {
      const life = lifeAt(world, access);
      if (life?.peer === undefined) {
        clock.setTimer(CONNECT_TIMEOUT_MS, () =>
          reject(new ConnectionFailure('no response', false)),
        );
        return;
      }
      const { host, peer } = life;
      const zone = world.machines.find(({ member }) => member.life === life)?.zone ?? '';
      const identity = authenticate(access, zone);
      if (identity === undefined) {
        reject(new ConnectionFailure('its certificate is not trusted', false));
        return;
      }
      // A command that was killed has no listener for the cut of its response.
      const body = new PassThrough().on('error', () => undefined);
      let isStreaming = false;
      const disconnect = (why: string): void => {
        reject(new ConnectionFailure(why, true));
        // Only a response that has begun has a reader, which must not take the cut for its end.
        if (isStreaming) body.destroy(Object.assign(new Error(why), { code: 'ECONNRESET' }));
        else body.end();
      };
      const watchConnection = (): void => {
        if (body.writableEnded || body.destroyed) return;
        if (host.status() === 'crashed') disconnect('connection reset');
        else if (signal?.aborted === true || closing.signal.aborted)
          disconnect('connection closed');
        else clock.setTimer(RESET_INTERVAL_MS, watchConnection);
      };
      watchConnection();
      const timeout = clock.setTimer(request.timeoutMs ?? RESPONSE_TIMEOUT_MS, () =>
        disconnect('connected, but no response'),
      );
      const respond = (response: ApiResponse): void => {
        timeout.cancel();
        if (body.writableEnded) return;
        isStreaming = response.type === 'stream';
        writeBody(response, body);
        resolve(messageOf(response, body));
      };
      const { method, headers, body: sent = Buffer.alloc(0) } = encodeRequest(access, request);
      const { pathname: path, searchParams: query } = new URL(request.path, access.server);
      const serve = async (): Promise<void> => {
        const response = await peer.gateway.handle({
          method,
          path,
          query,
          headers,
          body: sent,
          ...identity,
        });
        host.schedule(latencyMs, () => respond(response));
      };
      host.schedule(latencyMs, () => world.spawn(serve()));
    });

  /** The peer's own HTTP server handles the upgrade, over a pipe. */
  const openSocket: ApiTransport['openSocket'] = (access, { path, protocol }) => {
    const [near, far] = duplexPair();
    const life = lifeAt(world, access);
    const watchConnection = (): void => {
      if (
        near.destroyed ||
        far.destroyed ||
        life?.host.status() === 'crashed' ||
        life === undefined
      ) {
        near.destroy();
        far.destroy();
      } else clock.setTimer(RESET_INTERVAL_MS, watchConnection);
    };
    if (life?.peer !== undefined) {
      const http = zoneHttpAdapter(life.host.clock, createRingLogger(clock, 1))(life.peer.gateway);
      http.serve(far, { certificateUser: admin, isFromLightPeer: true });
    }
    clock.setTimer(RESET_INTERVAL_MS, watchConnection);
    return new WebSocket(`ws://peer.test${path}`, [protocol], { createConnection: () => near });
  };

  return { send, openSocket, close: () => closing.abort() };
}
