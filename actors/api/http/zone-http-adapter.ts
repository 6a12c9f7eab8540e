// HTTP/1.1 without TLS over a byte stream whose user is already known: a federation link, or a pipe in this process.

import { createServer, request as httpRequest } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Clock, Logger } from '../../../runtime/index.ts';
import { isIdentityHeader } from '../all-zones/zone-http.ts';
import type { CreateZoneHttp, StreamCaller, ZoneHttp } from '../all-zones/zone-http.ts';
import { ZONES_HEADER } from '../all-zones/zone-scope.ts';
import { createRequestReader, type ReadRequest } from './request-reader.ts';
import { createRequestServer } from './request-server.ts';
import { serverMessage } from './server-message.ts';

const HEADER_LIMIT_BYTES = 64 * 1024;
/** A stream on which no request arrives is closed after this time. */
const HEADERS_TIMEOUT_MS = 10_000;

const send: ZoneHttp['send'] = (stream, { method = 'GET', target, headers = {}, body }) =>
  new Promise((resolve, reject) => {
    const sent = Object.entries({ host: 'zone', 'content-length': body?.length, ...headers });
    const outgoing = httpRequest({
      method,
      path: target,
      headers: Object.fromEntries(sent.filter(([, value]) => value !== undefined)),
      maxHeaderSize: HEADER_LIMIT_BYTES,
      createConnection: () => stream,
    });
    outgoing.on('error', reject).once('close', () => reject(new Error('the stream has ended')));
    outgoing.on('response', (response) => {
      response.on('error', () => undefined).once('close', () => stream.destroy());
      const warnings = response.headersDistinct['warning'] ?? [];
      resolve({ status: response.statusCode ?? 502, warnings, body: response });
    });
    outgoing.end(body);
  });

export const zoneHttpAdapter =
  (clock: Clock, log: Logger): CreateZoneHttp =>
  (gateway) => {
    const callers = new WeakMap<object, StreamCaller & { readonly onRequest: () => void }>();
    const read = createRequestReader(clock, () => undefined);
    const readRequest: ReadRequest = (message) => {
      const request = read(message);
      const {
        headers: identity,
        onRequest,
        isFromLightPeer,
        ...caller
      } = callers.get(message.socket)!;
      onRequest();
      // Without the scope, a request never goes on to a further zone.
      const kept = Object.entries(request.headers).filter(
        ([name]) => name !== ZONES_HEADER && !isIdentityHeader(name),
      );
      const headers = { ...Object.fromEntries(kept), ...identity };
      return {
        ...request,
        from: undefined,
        ...caller,
        headers,
        ...(!isFromLightPeer && { isFromZone: true }),
      };
    };
    const requests = createRequestServer({ gateway, clock, log, readRequest });
    const server = createServer({ maxHeaderSize: HEADER_LIMIT_BYTES, requireHostHeader: false });
    server.on('request', (request, response) => requests.serve(serverMessage(request, response)));
    server.on('upgrade', requests.upgrade.accept);
    return {
      send,
      serve: (stream: Duplex, caller) => {
        const timer = clock.setTimer(HEADERS_TIMEOUT_MS, () => stream.destroy());
        stream.once('close', () => timer.cancel());
        callers.set(stream, { ...caller, onRequest: () => timer.cancel() });
        server.emit('connection', stream);
      },
    };
  };
