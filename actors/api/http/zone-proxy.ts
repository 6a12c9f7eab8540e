// SNI passthrough: proxies TLS connections for another zone's API to that zone, without terminating them. All others go
// to this peer's own TLS server.
//
//   connection --no other zones--> TLS server
//              --ClientHello names this zone, a host, or nothing--> the same, with the bytes that were inspected
//              --ClientHello names another zone--> that zone, end to end

import type { Server, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { joinStreams } from '../../../mesh/index.ts';
import { readBuffered, type Clock, type Logger, type Result } from '../../../runtime/index.ts';
import { zoneNamed } from '../../objects/federation/server-names.ts';
import { readHello } from './client-hello.ts';

export interface OtherZones {
  /** The names of the other zones. While the list is empty, connections are not inspected. */
  readonly names: () => readonly string[];
  /** Connects to the API of the named zone. */
  readonly open: (zone: string) => Promise<Result<Duplex>>;
}

export interface ZoneProxyOptions {
  readonly zones: OtherZones;
  readonly clock: Clock;
  readonly log: Logger;
  /** The timeout for the TLS ClientHello. */
  readonly helloMs: number;
}

/** The fatal alert `internal_error` (RFC 8446 section 6.2), for a client whose zone cannot be reached. */
const ALERT = Buffer.from([21, 3, 3, 0, 2, 2, 80]);

/** Returns a function that closes the proxied connections. */
export function proxyToZones(server: Server, options: ZoneProxyOptions): () => void {
  const { zones, clock, log, helloMs } = options;
  const proxied = new Set<Socket>();
  const secure = server.listeners('connection') as ((socket: Socket) => void)[];
  const serve = (socket: Socket): void => secure.forEach((listen) => listen.call(server, socket));

  const leadOn = async (socket: Socket, zone: string): Promise<void> => {
    proxied.add(socket.once('close', () => proxied.delete(socket)));
    const opened = await zones.open(zone);
    if (!opened.ok) {
      log.info('failed to proxy a connection to another zone', { zone, why: opened.error.message });
      socket.end(ALERT);
    } else if (socket.destroyed) opened.value.destroy();
    else joinStreams(socket, opened.value);
  };

  server.removeAllListeners('connection');
  server.on('connection', (socket) => {
    if (zones.names().length === 0) return serve(socket);
    peekServerName(socket, clock, helloMs, (serverName = '') => {
      const zone = zoneNamed(serverName);
      if (zone === undefined || !zones.names().includes(zone)) serve(socket);
      else void leadOn(socket, zone);
    });
  });
  return () => proxied.forEach((socket) => socket.destroy());
}

/** Reads the SNI name and pushes the read bytes back. Closes connections that end early or take too long. */
function peekServerName(
  socket: Socket,
  clock: Clock,
  withinMs: number,
  seen: (serverName: string | undefined) => void,
): void {
  let bytes: Buffer = Buffer.alloc(0);
  const give = (): void => void socket.destroy();
  const check = (): void => {
    const chunk = readBuffered(socket);
    if (chunk === undefined) return;
    bytes = Buffer.concat([bytes, chunk]);
    const hello = readHello(bytes);
    if (hello.type === 'incomplete') return;
    timer.cancel();
    socket.off('readable', check).off('end', give).off('error', give);
    socket.unshift(bytes);
    seen(hello.serverName);
  };
  const timer = clock.setTimer(withinMs, give);
  socket.on('readable', check).on('end', give).on('error', give);
  socket.once('close', timer.cancel);
}
