// Adapter: datagrams over UDP. On a wildcard address both families are served, on one port number.

import { createSocket, type Socket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import type { HostPort } from '../links/host-port.ts';
import type { Logger } from '../../runtime/index.ts';
import type { DatagramSocket, Received } from './datagram-socket.ts';

const IPV4_ANY = '0.0.0.0';
const IPV6_ANY = '::';

/**
 * Opens a UDP socket at `host`, on the given port if it is free, else on any port. On failure, logs a line and returns
 * undefined: the mesh then works without datagrams.
 */
export async function openUdpSocket(
  { host, port }: HostPort,
  received: Received,
  log: Logger,
): Promise<DatagramSocket | undefined> {
  const isAny = host === IPV4_ANY || host === IPV6_ANY;
  const first = isAny ? IPV4_ANY : host;
  const sockets: Socket[] = [];
  try {
    const main = await bind(first, port).catch(async () => await bind(first, 0));
    sockets.push(main);
    // A machine without IPv6 has no second socket, which is fine.
    if (isAny) await bind(IPV6_ANY, main.address().port).then((more) => sockets.push(more), noop);
  } catch (error) {
    log.warn('failed to open the UDP socket; probes use the links instead', {
      host,
      why: String(error),
    });
    return undefined;
  }
  const close = (socket: Socket): void => {
    const at = sockets.indexOf(socket);
    if (at < 0) return;
    sockets.splice(at, 1);
    socket.close();
  };
  for (const socket of sockets) {
    socket.on('message', (bytes, from) => received(bytes, { host: from.address, port: from.port }));
    socket.on('error', (error) => {
      log.warn('the UDP socket failed; probes use the links instead', { why: error.message });
      close(socket);
    });
  }
  const boundTo = sockets[0]!.address().port;
  const ofFamily = (family: string): Socket | undefined =>
    sockets.find((socket) => socket.address().family === family);
  const v4 = ofFamily('IPv4');
  const v6 = ofFamily('IPv6');
  return {
    port: boundTo,
    send: (bytes, to) => {
      const socket = isIPv6(to.host) ? v6 : v4;
      // An unreachable network, a full buffer or a firewall: the datagram is lost like any other.
      if (socket !== undefined && sockets.includes(socket)) {
        socket.send(bytes, to.port, to.host, noop);
      }
    },
    close: () => [...sockets].forEach(close),
  };
}

async function bind(host: string, port: number): Promise<Socket> {
  const family = isIPv6(host) ? 6 : 4;
  const socket = createSocket({
    type: family === 6 ? 'udp6' : 'udp4',
    ipv6Only: family === 6,
    // The host is always an IP address, so no name has to be looked up.
    lookup: (address, _options, found) => found(null, address, family),
  });
  return await new Promise((resolve, reject) => {
    socket.once('error', (error) => {
      socket.close();
      reject(error);
    });
    socket.bind({ address: host, port, exclusive: true }, () => {
      socket.removeAllListeners('error').on('error', noop);
      resolve(socket);
    });
  });
}

const noop = (): void => undefined;
