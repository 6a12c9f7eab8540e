// Error handling in the image adapters: registries, files, and the image server for the engine.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createDiskBlobFiles } from '../../../../actors/node/images/disk-blob-files.ts';
import { createHttpsRegistries } from '../../../../actors/node/images/https-registries.ts';
import { openLoopbackImageServer } from '../../../../actors/node/images/loopback-image-server.ts';
import type { RegistryLocation } from '../../../../actors/node/images/registry.ts';
import { valueOf } from '../containers/driver-compliance.ts';

const DIGEST = `sha256:${'b'.repeat(64)}`;
const basic = `Basic ${Buffer.from('reader:secret').toString('base64')}`;

async function read(bytes: AsyncIterable<Uint8Array>): Promise<string> {
  const pieces: Uint8Array[] = [];
  for await (const piece of bytes) pieces.push(piece);
  return Buffer.concat(pieces).toString();
}

describe('a registry', () => {
  const servers: Server[] = [];
  after(() => {
    for (const server of servers) server.close();
  });
  /** HOST:PORT */
  const serve = async (listener: RequestListener): Promise<string> => {
    const server = createServer(listener).listen(0, '127.0.0.1');
    servers.push(server);
    await once(server, 'listening');
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  };
  const registries = createHttpsRegistries();
  const placeOf = (registry: string, ...before: readonly string[]): RegistryLocation => ({
    registry,
    repository: 'app',
    mirrors: [...before, registry].map((host) => `http://${host}`),
    credentials: { username: 'reader', password: 'secret' },
  });

  it('gets the secret only for token requests, and mirrors never get it', async () => {
    const seen: (string | undefined)[] = [];
    const mirror = await serve((request, response) => {
      seen.push(request.headers.authorization);
      response.writeHead(401, { 'www-authenticate': 'Basic realm="mirror"' }).end();
    });
    const tokens = await serve((request, response) => {
      assert.match(request.url ?? '', /scope=repository%3Aapp%3Apull/);
      response.end(
        JSON.stringify({ token: request.headers.authorization === basic ? 'good' : '' }),
      );
    });
    const registry = await serve((request, response) => {
      const isIn = request.headers.authorization === 'Bearer good';
      const realm = `Bearer realm="http://${tokens}/token",scope="repository:app:pull"`;
      if (isIn) response.writeHead(200, { 'docker-content-digest': DIGEST }).end();
      else response.writeHead(401, { 'www-authenticate': realm }).end();
    });
    assert.equal(valueOf(await registries.resolve(placeOf(registry, mirror), '1')), DIGEST);
    assert.deepEqual(seen, [undefined]);
  });

  it('whose token response is too large is given up', async () => {
    const tokens = await serve((_request, response) => response.end(' '.repeat(256 * 1024 + 1)));
    const challenge = { 'www-authenticate': `Bearer realm="http://${tokens}/token"` };
    const registry = await serve((_request, response) => response.writeHead(401, challenge).end());
    const resolved = await registries.resolve(placeOf(registry), '1');
    assert.match(resolved.ok ? '' : resolved.error.message, /token response exceeds 262144/);
  });

  it('that ignores the offset is read from there on', async () => {
    const registry = await serve((_request, response) => response.end('0123456789'));
    const blob = valueOf(await registries.open(placeOf(registry), 'blobs', DIGEST, 4));
    assert.equal(blob.sizeBytes, 10);
    assert.equal(await read(blob.bytes), '456789');
  });

  it('reports the size of a blob when the offset is at its end, for a peer that lost the end in a power cut', async () => {
    const registry = await serve((_request, response) =>
      response.writeHead(416, { 'content-range': 'bytes */10' }).end(),
    );
    const blob = valueOf(await registries.open(placeOf(registry), 'blobs', DIGEST, 10));
    assert.equal(blob.sizeBytes, 10);
    assert.equal(await read(blob.bytes), '');
  });

  it('that breaks off, or is unreachable, gives an error', async () => {
    const registry = await serve((_request, response) => {
      response.writeHead(200, { 'content-length': '10' });
      response.write('01234', () => response.destroy());
    });
    const blob = valueOf(await registries.open(placeOf(registry), 'blobs', DIGEST, 0));
    await assert.rejects(read(blob.bytes));
    const codes: readonly (readonly [number, string])[] = [
      [403, 'unauthorized'],
      [404, 'not-found'],
      [500, 'unavailable'],
    ];
    for (const [status, code] of codes) {
      const refusing = await serve((_request, response) => response.writeHead(status).end());
      const asked = await registries.resolve(placeOf(refusing), '1');
      assert.equal(asked.ok ? '' : asked.error.code, code);
      assert.equal(!asked.ok && asked.error.details['isAnswered'], true);
    }
    const gone = createServer().listen(0, '127.0.0.1');
    await once(gone, 'listening');
    const { port } = gone.address() as AddressInfo;
    gone.close();
    const asked = await registries.resolve(placeOf(`127.0.0.1:${port}`), '1');
    assert.match(asked.ok ? '' : asked.error.message, /ECONNREFUSED/);
    assert.equal(!asked.ok && asked.error.details['isAnswered'], false);
    // A mirror that is gone does not hide what the registry says.
    const refusing = await serve((_request, response) => response.writeHead(403).end());
    const refused = await registries.resolve(placeOf(refusing, `127.0.0.1:${port}`), '1');
    assert.equal(refused.ok ? '' : refused.error.code, 'unauthorized');
    const alone = await registries.resolve(placeOf(`127.0.0.1:${port}`, refusing), '1');
    assert.equal(alone.ok ? '' : alone.error.code, 'unavailable');
    assert.equal(!alone.ok && alone.error.details['isAnswered'], true);
  });
});

describe('the image server for the engine', () => {
  it('closes a connection whose response breaks off, and serves the next', async () => {
    const broken = async function* () {
      yield Buffer.from('01234');
      throw new Error('the peer is gone');
    };
    const door = await openLoopbackImageServer(async ({ url }) => ({
      status: 200,
      headers: url === '/broken' ? { 'content-length': '10' } : {},
      bytes: url === '/broken' ? broken() : undefined,
    }));
    const other = await openLoopbackImageServer(async () => ({ status: 204, headers: {} }));
    try {
      await assert.rejects(fetch(`http://${door.address}/broken`).then((one) => one.text()));
      assert.equal((await fetch(`http://${door.address}/`)).status, 200);
      // Two peers on one machine have separate image servers.
      assert.equal((await fetch(`http://${other.address}/`)).status, 204);
    } finally {
      door.close();
      other.close();
    }
  });
});

describe('files for blobs', () => {
  it('are resumed after a restart, and other files are left alone', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'skein-blobs-'));
    try {
      const files = createDiskBlobFiles(directory);
      const first = await files.open(DIGEST);
      await first.write(Buffer.from('012'), 0);
      await first.close();
      writeFileSync(join(directory, 'notes'), '');
      assert.deepEqual(await files.left(), [DIGEST]);
      const second = await files.open(DIGEST);
      assert.equal(second.firstBytes, 3);
      assert.equal(Buffer.from(await second.read(1, 9)).toString(), '12');
      await second.remove();
      assert.deepEqual(await files.left(), []);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
