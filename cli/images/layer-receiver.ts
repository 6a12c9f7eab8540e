// Adapter: a registry on loopback for one push of a builder. It claims to have the known layers, so these are not exported.

import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, createWriteStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { isGzipped, type ArchivedBlob, type BlobDescriptor } from './image-archive.ts';

const BUFFER_BYTES = 1 << 20;

type Response = readonly [status: number, headers?: OutgoingHttpHeaders];

/** Builders compress what they push, and layers are named by their uncompressed content. */
async function uncompressed(path: string): Promise<ArchivedBlob> {
  const content = `${path}.blob`;
  const hash = createHash('sha256');
  let sizeBytes = 0;
  async function* measure(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      hash.update(chunk);
      sizeBytes += chunk.length;
      yield chunk;
    }
  }
  const file = createReadStream(path, { highWaterMark: BUFFER_BYTES });
  await ((await isGzipped(path))
    ? pipeline(file, createGunzip({ chunkSize: BUFFER_BYTES }), measure, createWriteStream(content))
    : pipeline(file, measure, createWriteStream(content)));
  await rm(path);
  return { digest: `sha256:${hash.digest('hex')}`, sizeBytes, content };
}

/** Runs `push` with the name of a repository, and returns the blobs that have arrived, as files in `directory`. */
export async function receiveBlobs(
  directory: string,
  known: readonly BlobDescriptor[],
  push: (repository: string) => Promise<void>,
): Promise<readonly ArchivedBlob[]> {
  const repository = randomUUID();
  const root = `/v2/${repository}`;
  const uploads = new Set<string>();
  const received: ArchivedBlob[] = [];

  async function respond(request: IncomingMessage): Promise<Response> {
    const { method, url = '' } = request;
    const [path = ''] = url.split('?');
    const last = path.slice(path.lastIndexOf('/') + 1);
    if (path === '/v2/') return [200];
    if (method === 'PUT' && path.startsWith(`${root}/manifests/`)) return [201];
    if (method === 'POST' && path === `${root}/blobs/uploads/`) {
      const id = randomUUID();
      uploads.add(id);
      return [202, { location: path + id }];
    }
    if (method === 'HEAD' && path === `${root}/blobs/${last}`) {
      const blob = known.find(({ digest }) => digest === last);
      return blob === undefined ? [404] : [200, { 'content-length': blob.sizeBytes }];
    }
    if (!uploads.has(last) || (method !== 'PATCH' && method !== 'PUT')) return [404];
    const file = join(directory, last);
    await pipeline(request, createWriteStream(file, { flags: 'a' }));
    if (method === 'PATCH') return [202, { location: path }];
    received.push(await uncompressed(file));
    return [201];
  }

  const server = createServer({ requestTimeout: 0 }, (request, response) => {
    void respond(request)
      // Unlike a server error, this is not retried.
      .catch((): Response => [400])
      .then(([status, headers]) => response.writeHead(status, headers).end());
  });
  try {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    await push(`127.0.0.1:${(server.address() as AddressInfo).port}/${repository}`);
    return received;
  } finally {
    server.close();
    server.closeAllConnections();
  }
}
