// Loopback servers that stand in for alert receivers, and record what they receive.

import { createServer as createHttpServer } from 'node:http';
import type { IncomingHttpHeaders, RequestListener, Server } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { createServer as createNetServer } from 'node:net';
import type { AddressInfo, Server as NetServer, Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { Issued } from '../../../api/certificates.ts';

const HOST = '127.0.0.1';

export interface Received {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface Ear<T> {
  /** `HOST:PORT`. */
  readonly address: string;
  readonly received: T[];
  readonly close: () => void;
}

const listening = async (server: NetServer): Promise<string> => {
  await new Promise<void>((done) => server.listen(0, HOST, done));
  return `${HOST}:${(server.address() as AddressInfo).port}`;
};

/** Answers each request with the next status, and with the last one from then on. */
export async function webEar(
  answers: readonly { readonly status: number; readonly headers?: Record<string, string> }[],
  identity?: Issued,
): Promise<Ear<Received>> {
  const received: Received[] = [];
  const listener: RequestListener = (request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const { status, headers = {} } = answers[Math.min(received.length, answers.length - 1)]!;
      const { method = '', url: path = '' } = request;
      received.push({
        method,
        path,
        headers: request.headers,
        body: Buffer.concat(chunks).toString(),
      });
      response.writeHead(status, headers).end(status < 300 ? 'ok' : 'a reason');
    });
  };
  const server: Server =
    identity === undefined
      ? createHttpServer(listener)
      : createHttpsServer({ key: identity.key, cert: identity.certificate }, listener);
  return { address: await listening(server), received, close: () => void server.close() };
}

/** A mail server that accepts every message. `heard` has each line that it was sent. */
export async function mailEar(identity?: Issued): Promise<Ear<string>> {
  const received: string[] = [];
  const connection = (socket: Socket): void => {
    let rest = '';
    let isLetter = false;
    const say = (line: string): void => void socket.write(`${line}\r\n`);
    const answer = (line: string): void => {
      received.push(line);
      if (isLetter) {
        if (line !== '.') return;
        isLetter = false;
        return say('250 taken');
      }
      const [verb = ''] = line.toUpperCase().split(' ');
      if (verb === 'EHLO') return say('250-mail.test\r\n250 AUTH PLAIN');
      if (verb === 'STARTTLS') return say('502 not here');
      if (verb === 'AUTH') return say('235 welcome');
      if (verb === 'DATA') {
        isLetter = true;
        return say('354 go on');
      }
      say(verb === 'QUIT' ? '221 bye' : '250 ok');
      if (verb === 'QUIT') socket.end();
    };
    // Clients may be gone before all is said.
    socket.on('error', () => undefined);
    socket.on('data', (chunk: Buffer) => {
      const lines = (rest + chunk.toString()).split('\r\n');
      rest = lines.pop()!;
      lines.forEach(answer);
    });
    say('220 mail.test');
  };
  const server =
    identity === undefined
      ? createNetServer(connection)
      : createTlsServer({ key: identity.key, cert: identity.certificate }, connection);
  return { address: await listening(server), received, close: () => void server.close() };
}
