// Ten machines that start an image at once download it only once, counted in bytes at the registry.

import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createBlobDownloads } from '../../../../actors/node/images/blob-downloads.ts';
import { createDiskBlobFiles } from '../../../../actors/node/images/disk-blob-files.ts';
import { createHttpsRegistries } from '../../../../actors/node/images/https-registries.ts';
import { openLoopbackImageServer } from '../../../../actors/node/images/loopback-image-server.ts';
import { openPullServer, type PullServer } from '../../../../actors/node/images/pull-server.ts';
import {
  createSystemClock,
  createSystemRandom,
  failed,
  SkeinError,
} from '../../../../runtime/index.ts';
import { createMemoryMeshes } from './memory-meshes.ts';

const PEERS = Array.from({ length: 10 }, (_, index) => `peer-${index}`);
const LAYERS = 5;
/** Of the whole image. */
const MEGABYTES = Number(process.env['SKEIN_IMAGE_MB'] ?? 1.3);

const digestOf = (bytes: Uint8Array): string =>
  `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

describe('an image for ten machines', () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-line-'));
  const parts = [
    Buffer.from('{}'),
    ...Array.from({ length: LAYERS }, () => randomBytes(Math.ceil((MEGABYTES * 1e6) / LAYERS))),
  ];
  const [config, ...layers] = parts.map((bytes) => ({
    digest: digestOf(bytes),
    size: bytes.length,
  }));
  const manifest = Buffer.from(JSON.stringify({ schemaVersion: 2, config, layers }));
  const blobs = new Map([manifest, ...parts].map((bytes) => [digestOf(bytes), bytes]));
  let sentBytes = 0;
  const registry = createServer((request, response) => {
    const bytes = blobs.get(/sha256:\w+/.exec(request.url ?? '')?.[0] ?? '');
    sentBytes += bytes?.length ?? 0;
    // Some say how long a manifest is, and some do not.
    const isBlob = request.url?.includes('/blobs/') === true;
    const headers = isBlob ? { 'content-length': String(bytes?.length ?? 0) } : {};
    response.writeHead(bytes === undefined ? 404 : 200, headers).end(bytes);
  });
  const desks: PullServer[] = [];
  let url: string;

  before(async () => {
    registry.listen(0, '127.0.0.1');
    await once(registry, 'listening');
    url = `http://127.0.0.1:${(registry.address() as AddressInfo).port}`;
    const clock = createSystemClock();
    const nothing = async () => failed(new SkeinError('not-found', 'it is not here'));
    for (const [peer, mesh] of createMemoryMeshes(PEERS)) {
      const files = createDiskBlobFiles(join(directory, peer));
      const desk = await openPullServer({
        content: { open: nothing, add: nothing, rename: nothing, forget: async () => undefined },
        loadedBlobs: { open: nothing },
        arrivals: createBlobDownloads(files, clock),
        registries: createHttpsRegistries(),
        mesh,
        peers: () => PEERS,
        isLight: () => false,
        holders: () => [],
        locate: async (image) => ({ ...image, mirrors: [url] }),
        isUsedBy: () => true,
        openServer: openLoopbackImageServer,
        clock,
        random: createSystemRandom(),
      });
      desks.push(desk);
    }
  });
  after(() => {
    for (const desk of desks) desk.close();
    registry.close();
    rmSync(directory, { recursive: true });
  });

  /** Pulls as an engine does: the manifest first, then all of its blobs at once. */
  const pull = async (desk: PullServer): Promise<void> => {
    const location = { registry: 'registry.test', repository: 'app', mirrors: [url] };
    const desired = { digest: digestOf(manifest), location, isRegistryAway: false };
    const { name, credentials, close } = desk.open(desired);
    const { username, password } = credentials;
    const authorization = `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;
    const get = async (kind: string, digest: string): Promise<void> => {
      const path = name.replace(/\/(.*)@.*/, `/v2/$1/${kind}/${digest}`);
      const answer = await fetch(`http://${path}`, { headers: { authorization } });
      const hash = createHash('sha256');
      for await (const chunk of answer.body!) hash.update(chunk as Uint8Array);
      assert.equal(`sha256:${hash.digest('hex')}`, digest);
    };
    await get('manifests', digestOf(manifest));
    await Promise.all([config!, ...layers].map(({ digest }) => get('blobs', digest)));
    assert.deepEqual(close(), []);
  };

  it('is downloaded from its registry once', async () => {
    await Promise.all(desks.map(pull));
    const imageBytes = [...blobs.values()].reduce((sum, { length }) => sum + length, 0);
    assert.equal(sentBytes, imageBytes);
  });

  it('is served only to the engine, not to other programs of the machine', async () => {
    const { name } = desks[0]!.open({
      digest: digestOf(manifest),
      location: { registry: 'registry.test', repository: 'app', mirrors: [url] },
      isRegistryAway: false,
    });
    const path = name.replace(/\/(.*)@(.*)/, '/v2/$1/manifests/$2');
    assert.equal((await fetch(`http://${path}`)).status, 401);
  });
});
