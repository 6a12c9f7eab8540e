// Adapter: the registry server on loopback for this machine's container engine.

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { ImageServerResponse, OpenImageServer } from './image-server.ts';

const HOST = '127.0.0.1';
/** A fixed port if it is free, so that administrators can recognise it. */
const DEFAULT_PORT = 7478;

export const openLoopbackImageServer: OpenImageServer = async (handle) => {
  const server = createServer((request, response) => {
    const { authorization, range } = request.headers;
    const { method = '', url = '' } = request;
    handle({ method, url, authorization, range })
      .then((found) => send(request, response, found))
      .catch(() => response.destroy());
  });
  const listen = (port: number): Promise<void> =>
    new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen({ host: HOST, port }, () => {
        server.off('error', reject);
        resolve();
      });
    });
  // Another peer on this machine may already use the default port.
  await listen(DEFAULT_PORT).catch(() => listen(0));
  server.on('error', () => undefined);
  server.unref();
  return {
    address: `${HOST}:${(server.address() as AddressInfo).port}`,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
};

async function send(
  { method }: IncomingMessage,
  response: ServerResponse,
  { status, headers, bytes }: ImageServerResponse,
): Promise<void> {
  response.writeHead(status, headers);
  if (bytes === undefined || method === 'HEAD') response.end();
  else await pipeline(Readable.from(bytes, { objectMode: false }), response);
}
