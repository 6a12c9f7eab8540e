// Adapter for path probes: sends UDP packets of a given size, and echoes those of other machines.
//
//   request (1) or reply (2) | number (4) | zeros

import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { connect, isIPv6 } from 'node:net';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { socketErrorCode } from '../tcp-proxy-listener.ts';
import type { OpenPathProbes, PathProbes } from './path-probes.ts';

const QUESTION = 1;
const ANSWER = 2;
const HEAD_BYTES = 5;
const PACKET_LIMIT_BYTES = 65_535;
const ADDRESSES_LIMIT = 4;
/** The size of the IP and UDP headers. */
const headersOf = (address: string): number => (isIPv6(address) ? 48 : 28);

export const openUdpPathProbes: OpenPathProbes = (address, port, mayAsk) =>
  new Promise((resolve) => {
    const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
    const waiting = new Map<number, { readonly from: string; readonly onReply: () => void }>();
    let count = 0;
    const lost = (): void => undefined;
    let isBound = false;
    socket.on('error', (error: NodeJS.ErrnoException) => {
      // An unbound socket would leak its descriptor on every retry.
      if (!isBound) socket.close();
      const why = `cannot listen for path probes at ${address}:${port}, UDP: ${error.message}`;
      resolve(failed(new SkeinError(socketErrorCode(error), why)));
    });
    socket.on('message', (bytes, { address: from, port: fromPort }) => {
      if (bytes.length < HEAD_BYTES || fromPort !== port) return;
      if (bytes[0] === QUESTION && mayAsk(from)) {
        bytes[0] = ANSWER;
        socket.send(bytes, port, from, lost);
      } else if (bytes[0] === ANSWER) {
        const asked = waiting.get(bytes.readUInt32BE(1));
        if (asked?.from === from) asked.onReply();
      }
    });
    socket.bind({ address, port, exclusive: true }, () => {
      isBound = true;
      resolve(
        ok({
          ask: (to, bytes, limitMs) =>
            new Promise((answered) => {
              const number = count++ >>> 0;
              const packet = Buffer.alloc(bytes - headersOf(to));
              packet[0] = QUESTION;
              packet.writeUInt32BE(number, 1);
              const settle = (isAnswered: boolean): void => {
                clearTimeout(timer);
                waiting.delete(number);
                answered(isAnswered);
              };
              const timer = setTimeout(() => afterReading(() => settle(false)), limitMs);
              waiting.set(number, { from: to, onReply: () => settle(true) });
              socket.send(packet, port, to, lost);
            }),
          isUp: (to, limitMs) => isRefused(to, port, limitMs),
          isDelivered,
          lookUp,
          close: () => socket.close(),
        }),
      );
    });
  });

/** Linux sets the don't-fragment bit on UDP packets that fit the path MTU that it knows. */
const isDelivered: PathProbes['isDelivered'] = (address, port, bytes, limitMs) =>
  new Promise<boolean>((resolve) => {
    const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
    let isOpen = true;
    const settle = (error?: NodeJS.ErrnoException): void => {
      clearTimeout(timer);
      if (isOpen) socket.close();
      isOpen = false;
      resolve(error?.code === 'ECONNREFUSED');
    };
    const timer = setTimeout(() => afterReading(settle), limitMs);
    const size = Math.min(bytes, PACKET_LIMIT_BYTES) - headersOf(address);
    socket.on('error', settle).once('connect', () => socket.send(Buffer.alloc(size)));
    socket.connect(port, address);
  });

async function lookUp(name: string): Promise<readonly string[]> {
  const found = await lookup(name, { all: true }).catch(() => []);
  return found.slice(0, ADDRESSES_LIMIT).map(({ address }) => address);
}

/** On a busy machine the timeout may fire while the reply is waiting to be read, so pending I/O is handled first. */
const afterReading = (act: () => void): void => void setImmediate(act);

/** Nothing listens on this TCP port, so a live kernel refuses the connection. */
const isRefused = (host: string, port: number, limitMs: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect({ host, port });
    const settle = (isUp: boolean): void => {
      socket.destroy();
      resolve(isUp);
    };
    socket.setTimeout(limitMs, () => afterReading(() => settle(false)));
    socket.on('connect', () => settle(true));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => settle(code === 'ECONNREFUSED'));
  });
