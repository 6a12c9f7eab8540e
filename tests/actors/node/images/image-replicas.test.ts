// An upload sends only the blobs that no peer has, and ends once two live machines store the image.

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ExtraReply, ExtraRequest } from '../../../../actors/api/extra-resources.ts';
import { createDiskBlobFiles } from '../../../../actors/node/images/disk-blob-files.ts';
import { createDiskLoadedBlobs } from '../../../../actors/node/images/disk-loaded-blobs.ts';
import { openImages } from '../../../../actors/node/images/open-images.ts';
import type { SharedImagesDependencies } from '../../../../actors/node/images/open-images.ts';
import { leaveZone } from '../../../../actors/peer/leaving.ts';
import { loadedImagesResource } from '../../../../actors/resources/images/loaded-image-resource.ts';
import { type Client, type Request, withApi } from '../../../../cli/client/client.ts';
import { blobOf, type ArchivedImage } from '../../../../cli/images/image-archive.ts';
import { listLoadedImages, unloadImage, uploadImage } from '../../../../cli/images/image-upload.ts';
import { createSystemClock, failed, ok, SkeinError, unwrap } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { createMemoryMeshes } from './memory-meshes.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';

const BASE = blobOf(Buffer.alloc(1 << 20, 'base'));
const UNINTERRUPTED = new AbortController().signal;

function imageOf(version: string): ArchivedImage {
  const [config, top] = ['config', 'top'].map((part) => blobOf(Buffer.from(`${part} ${version}`)));
  const [first, ...layers] = [config!, BASE, top!].map(({ digest, sizeBytes: size }) => ({
    digest,
    size,
  }));
  const manifest = blobOf(Buffer.from(JSON.stringify({ config: first, layers })));
  return { names: [], digest: manifest.digest, blobs: [manifest, config!, BASE, top!] };
}

/** Peers without the replication actor, so that only the upload's own requests copy blobs. */
async function openZone(directory: string, names: readonly string[], engineWithBase?: string) {
  const store = createMemoryStore();
  const clock = createSystemClock();
  const meshes = createMemoryMeshes(names);
  const requests: string[] = [];
  const clients = new Map<string, Client>();
  const parts = new Map<string, object>();
  const cordoned = new Set<string>();
  /** A peer's own Node is gone, so it has nothing to drain. */
  const viewOf = (own: string): object => ({
    list: () => [],
    get: (_kind: string, _namespace: string, name: string) =>
      name === own ? undefined : { spec: { unschedulable: cordoned.has(name) } },
  });
  for (const [name, mesh] of meshes) {
    const open = async (digest: string) =>
      name === engineWithBase && digest === BASE.digest
        ? ok({ sizeBytes: BASE.sizeBytes, bytes: [BASE.content] })
        : failed(new SkeinError('not-found', 'not in the engine'));
    const images = await openImages({
      engine: { content: { open } },
      files: createDiskBlobFiles(join(directory, `${name}-downloads`)),
      loadedBlobs: createDiskLoadedBlobs(join(directory, name)),
      openServer: async () => ({ close: () => undefined }),
      mesh,
      store,
      clock,
    } as unknown as SharedImagesDependencies);
    const status = () => ({ voters: names, learners: [], witnesses: [] });
    const leave = async () => failed(new SkeinError('stopped', 'it begins to leave'));
    parts.set(name, {
      mesh,
      store: { ...store, status },
      objects: { view: viewOf(name) },
      zoneLog: { leave },
      work: { images, evacuateReplicas: async () => undefined, letGo: () => undefined },
    });
    const { handler } = loadedImagesResource(
      { store, mesh, work: { images }, objects: createObjects(store) },
      clock,
    );
    const json = async ({ method, path, body }: Request): Promise<unknown> => {
      requests.push(JSON.stringify(body));
      const verb = { POST: 'create', DELETE: 'delete' }[method ?? ''] ?? 'list';
      const request = { verb, body, name: path.split('/').at(-1), behalf: { type: 'user' } };
      return (unwrap(await handler(request as unknown as ExtraRequest)) as ExtraReply).body;
    };
    clients.set(name, withApi({ json, clock: createSystemClock() } as Client));
  }
  const holders = async ({ blobs }: ArchivedImage): Promise<readonly string[]> => {
    const found: string[] = [];
    for (const name of names) {
      const { size } = createDiskLoadedBlobs(join(directory, name));
      const sizes = await Promise.all(blobs.map(({ digest }) => size(digest)));
      if (!sizes.includes(undefined)) found.push(name);
    }
    return found;
  };
  return {
    requests,
    holders,
    cordoned,
    setUp: (name: string) => Object.assign(meshes.get(name)!.member(name)!, { status: 'alive' }),
    removeEngine: (name: string) =>
      Object.assign(meshes.get(name)!.member(name)!.facts, { drivers: ['process'] }),
    leave: async (name: string, leavesData = false): Promise<string> => {
      const own = parts.get(name) as Parameters<typeof leaveZone>[1];
      const left = await leaveZone(
        name,
        own,
        { handle: () => assert.fail('no pod is evicted') },
        clock,
        leavesData,
      );
      return left.ok ? 'left' : left.error.code;
    },
    at: (name: string): Client => clients.get(name)!,
    upload: (name: string, image: ArchivedImage) =>
      uploadImage(clients.get(name)!, image, 'app:1', UNINTERRUPTED),
    setDown: (name: string) => Object.assign(meshes.get(name)!.member(name)!, { status: 'dead' }),
  };
}

describe('the upload of an image', () => {
  let directory: string;
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'skein-replicas-'))));
  // A third peer may still be writing its replica.
  afterEach(() => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));

  it('sends only new blobs, to any peer, and ends with two replicas', async () => {
    const names = ['a', 'b', 'c', 'd', 'e'];
    const zone = await openZone(directory, names);
    for (const name of names) {
      const image = imageOf(name);
      const { sent, warning } = await zone.upload(name, image);
      assert.equal(sent.includes(BASE.digest), name === 'a');
      assert.equal(warning, undefined);
      assert.ok((await zone.holders(image)).length >= 2);
    }
    assert.ok(zone.requests.join('').length < BASE.sizeBytes / 10, 'chunks are compressed');
  });

  it('is handed over by a peer that leaves with its only copy, to a machine that stays', async () => {
    const zone = await openZone(directory, ['a', 'b', 'c', 'd']);
    const image = imageOf('1');
    for (const name of ['b', 'c', 'd']) zone.setDown(name);
    await zone.upload('a', image);
    for (const name of ['b', 'c', 'd']) zone.setUp(name);
    zone.cordoned.add('b').add('c');
    assert.equal(await zone.leave('a'), 'stopped');
    assert.deepEqual(await zone.holders(image), ['a', 'd']);
  });

  it('keeps a peer from leaving if no other machine can store it', async () => {
    const zone = await openZone(directory, ['a', 'b']);
    zone.removeEngine('b');
    await zone.upload('a', imageOf('1'));
    assert.deepEqual(
      [await zone.leave('a'), await zone.leave('a', true)],
      ['unavailable', 'stopped'],
    );
  });

  it('keeps its blobs for a day after its record is gone, however old they are', async () => {
    const zone = await openZone(directory, ['a']);
    const image = imageOf('1');
    await zone.upload('a', image);
    const home = join(directory, 'a');
    const age = (): void => readdirSync(home).forEach((name) => utimesSync(join(home, name), 0, 0));
    const { removeOthers } = createDiskLoadedBlobs(home);
    age();
    await removeOthers(new Set(image.blobs.map(({ digest }) => digest)));
    await removeOthers(new Set());
    assert.deepEqual(await zone.holders(image), ['a']);
    age();
    await removeOthers(new Set());
    assert.deepEqual(readdirSync(home), []);
  });

  for (const owner of ['a', 'b']) {
    it(`takes a layer from the engine of peer ${owner}`, async () => {
      const zone = await openZone(directory, ['a', 'b'], owner);
      assert.ok(!(await zone.upload('a', imageOf('1'))).sent.includes(BASE.digest));
    });
  }

  it('offers no blob if the zone has the image, unless its blobs are lost', async () => {
    const zone = await openZone(directory, ['a']);
    await zone.upload('a', imageOf('1'));
    zone.requests.length = 0;
    assert.deepEqual(await zone.upload('a', imageOf('1')), { sent: [] });
    assert.ok(zone.requests.every((body) => body.includes('replicate')));
    rmSync(join(directory, 'a'), { recursive: true });
    assert.equal((await zone.upload('a', imageOf('1'))).sent.length, 4);
  });

  it('counts only machines that are up, and warns if that is one', async () => {
    const zone = await openZone(directory, ['a', 'b', 'c']);
    zone.setDown('b');
    for (const version of ['1', '2', '3', '4']) {
      await zone.upload('a', imageOf(version));
      assert.deepEqual(await zone.holders(imageOf(version)), ['a', 'c']);
    }
    zone.setDown('c');
    assert.match((await zone.upload('a', imageOf('4'))).warning ?? '', /stored only on a,/);
  });

  it('is listed until it is unloaded', async () => {
    const zone = await openZone(directory, ['a']);
    await zone.upload('a', imageOf('1'));
    const listed = [{ image: 'docker.io/library/app:1', digest: imageOf('1').digest }];
    assert.deepEqual(await listLoadedImages(zone.at('a'), 'default'), listed);
    await unloadImage(zone.at('a'), 'app:1');
    assert.deepEqual(await listLoadedImages(zone.at('a'), 'default'), []);
  });
});
