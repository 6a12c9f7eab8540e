// The loaded images of a namespace: what its editors may do, and that other namespaces' images stay out of reach.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createBlobFetcher } from '../../../../actors/node/images/blob-fetcher.ts';
import { createDiskLoadedBlobs } from '../../../../actors/node/images/disk-loaded-blobs.ts';
import { createImageReplicas } from '../../../../actors/node/images/image-replicas.ts';
import type { LoadedBlobs } from '../../../../actors/node/images/loaded-blobs.ts';
import type { SharedImages } from '../../../../actors/node/images/open-images.ts';
import { findImage, pullImage } from '../../../../actors/node/containers/pod/pod-images.ts';
import {
  isImageUsableIn,
  reportedImages,
} from '../../../../actors/objects/federation/spread-images.ts';
import type { HeldImage, ImageStore } from '../../../../actors/objects/images/image-store.ts';
import {
  loadedImage,
  loadedImages,
  loadedKey,
  NAMESPACE_IMAGES_LIMIT,
} from '../../../../actors/objects/images/loaded-images.ts';
import { createObjects, inNameOf } from '../../../../actors/objects/store/object-store.ts';
import { loadedImagesResource } from '../../../../actors/resources/images/loaded-image-resource.ts';
import { namespaceImagesResource } from '../../../../actors/resources/images/namespace-image-resource.ts';
import { createClient, type Client } from '../../../../cli/client/client.ts';
import {
  blobOf,
  type ArchivedBlob,
  type ArchivedImage,
} from '../../../../cli/images/image-archive.ts';
import { listArchitectures } from '../../../../cli/images/image-resource.ts';
import { listLoadedImages, unloadImage, uploadImage } from '../../../../cli/images/image-upload.ts';
import { asFailure } from '../../../../cli/shell/failure.ts';
import { createSystemClock, ok } from '../../../../runtime/index.ts';
import { startApiServer, type ApiServer } from '../../../cli/api-server.ts';
import { ADMIN_TOKEN, deployment } from '../../api/api-fixture.ts';
import { createMemoryMeshes } from '../../node/images/memory-meshes.ts';
import { createMemoryStore, type MemoryStore } from '../../objects/memory-store.ts';
import { writeDefaultRoles } from '../../zone/replication/default-roles-fixture.ts';
import { storeKey } from '../../../../actors/objects/store/object-keys.ts';

const SHOP = 'skein.invalid/shop/web:1';
const BLOG = 'skein.invalid/blog/web:1';
const pathOf = (namespace: string): string =>
  `/apis/skein.dev/v1/namespaces/${namespace}/namespaceimages`;

const blob = (content: unknown): ArchivedBlob => blobOf(Buffer.from(JSON.stringify(content)));
const descriptorOf = ({ digest, sizeBytes }: ArchivedBlob): object => ({ digest, size: sizeBytes });

function imageOf(...layers: readonly ArchivedBlob[]): ArchivedImage {
  const config = blob({ layers: layers.length });
  const manifest = blob({ config: descriptorOf(config), layers: layers.map(descriptorOf) });
  return { names: [], digest: manifest.digest, blobs: [manifest, config, ...layers] };
}

/** 0 for success. */
const codeOf = (request: Promise<unknown>): Promise<number | undefined> =>
  request.then(
    () => 0,
    (error: unknown) => asFailure(error).status?.code,
  );

describe('the images of a namespace', () => {
  const secret = blob('the source of the shop');
  const shopImage = imageOf(secret);
  let directory: string;
  let store: MemoryStore;
  let api: ApiServer;
  let loadedBlobs: LoadedBlobs;
  let clients: Record<'admin' | 'shop' | 'blog' | 'viewer', Client>;

  const upload = (
    client: Client,
    image: ArchivedImage,
    name: string,
  ): ReturnType<typeof uploadImage> =>
    uploadImage(client, image, name, new AbortController().signal);
  const askAsBlog = (spec: object): Promise<{ readonly status: object }> =>
    clients.blog.json({ method: 'POST', path: pathOf('blog'), body: { spec } });
  const without = (image: ArchivedImage, left: ArchivedBlob): ArchivedImage => ({
    ...image,
    blobs: image.blobs.filter((one) => one !== left),
  });

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'skein-namespace-images-'));
    store = createMemoryStore();
    loadedBlobs = createDiskLoadedBlobs(directory, 0);
    const mesh = createMemoryMeshes(['peer-1']).get('peer-1')!;
    const clock = createSystemClock();
    const fetchBlob = createBlobFetcher(loadedBlobs, [loadedBlobs.open]);
    const loaded = () => loadedImages(store.view);
    const { replicate } = createImageReplicas({ mesh, loadedBlobs, fetchBlob, loaded, clock });
    const work = { images: { loadedBlobs, fetchBlob, replicate } as SharedImages };
    const objects = createObjects(store);
    // The fixture's store passes writes through the leader's guard.
    const transact: MemoryStore['transact'] = (...given) =>
      api.fixture.options.store.transact(...given);
    const deps = { store: { view: store.view, transact }, mesh, work, objects };
    const extras = [loadedImagesResource(deps, clock), namespaceImagesResource(deps, clock)];
    api = await startApiServer({ store, extras });
    await writeDefaultRoles(objects, clock.wallMs());
    for (const name of ['shop', 'blog']) await api.skein(['create', 'namespace', name]);
    for (const [user, role, namespace] of [
      ['bob', 'edit', 'shop'],
      ['carol', 'edit', 'blog'],
      ['reader', 'view', 'shop'],
    ])
      await api.skein([
        'create',
        'rolebinding',
        user!,
        `--clusterrole=${role}`,
        `--user=${user}`,
        `-n=${namespace}`,
      ]);
    const clientOf = (token: string, namespace: string): Client => {
      const { server, authority } = api;
      const peer = { name: 'peer-1', server, authority, token, namespace, skipVerification: false };
      return createClient({ peers: [peer], mayMoveOn: false, note: () => undefined });
    };
    clients = {
      admin: clientOf(ADMIN_TOKEN, 'default'),
      shop: clientOf('bob', 'shop'),
      blog: clientOf('carol', 'blog'),
      viewer: clientOf('reader-token', 'shop'),
    };
    await upload(clients.shop, shopImage, SHOP);
  });
  afterEach(async () => {
    for (const client of Object.values(clients)) client.close();
    await api.close();
    rmSync(directory, { recursive: true });
  });

  it('do not pass to a later namespace of the same name, until they are loaded again', async () => {
    const { view } = api.fixture.options.objects;
    const isAvailable = async (): Promise<readonly boolean[]> => [
      isImageUsableIn(view, store.view, 'shop', SHOP),
      (await listLoadedImages(clients.shop)).length > 0,
    ];
    assert.deepEqual(await isAvailable(), [true, true]);
    const key = storeKey({ kind: 'Namespace', namespace: '', name: 'shop' });
    store.apply({ compare: [], success: [{ type: 'delete', key }] });
    await api.skein(['create', 'namespace', 'shop']);
    assert.deepEqual(await isAvailable(), [false, false]);
    await upload(clients.shop, shopImage, SHOP);
    assert.deepEqual(await isAvailable(), [true, true]);
  });

  it('are loaded, listed and unloaded by its editors, who send each layer once', async () => {
    await upload(clients.admin, imageOf(blob('other')), 'nginx:1');
    const changed = blob('changed');
    const { sent } = await upload(
      clients.shop,
      imageOf(secret, changed),
      'skein.invalid/shop/web:2',
    );
    assert.deepEqual(
      [secret, changed].map(({ digest }) => sent.includes(digest)),
      [false, true],
    );
    await unloadImage(clients.shop, 'skein.invalid/shop/web:2');
    assert.deepEqual(await listLoadedImages(clients.shop), [
      { image: SHOP, digest: shopImage.digest },
    ]);
    assert.deepEqual(await listLoadedImages(clients.blog), []);
    assert.equal((await listLoadedImages(clients.admin)).length, 2);
  });

  it('are only listed by its viewers', async () => {
    assert.equal((await listLoadedImages(clients.viewer)).length, 1);
    assert.equal(await codeOf(upload(clients.viewer, shopImage, SHOP)), 403);
    assert.equal(await codeOf(unloadImage(clients.viewer, SHOP)), 403);
  });

  it('are not listed, replaced or unloaded from another namespace', async () => {
    assert.equal(await codeOf(listLoadedImages(clients.blog, 'shop')), 403);
    assert.equal(await codeOf(upload(clients.blog, imageOf(blob('x')), SHOP)), 403);
    assert.equal(await codeOf(unloadImage(clients.blog, SHOP)), 403);
    const { items } = await clients.shop.json<{ items: { metadata: { name: string } }[] }>({
      path: pathOf('shop'),
    });
    const path = `${pathOf('blog')}/${items[0]!.metadata.name}`;
    assert.equal(await codeOf(clients.blog.json({ method: 'DELETE', path })), 404);
    assert.equal(loadedImage(store.view, SHOP)?.digest, shopImage.digest);
  });

  it('take no name of a registry or of another namespace', async () => {
    const own = imageOf(blob('blog'));
    await upload(clients.blog, own, BLOG);
    assert.equal(await codeOf(upload(clients.blog, own, 'nginx:1')), 403);
    const names = [
      SHOP,
      'nginx:1',
      'blog/web:1',
      'skein.invalid/blog:1',
      'skein.invalid/blog2/web:1',
      'skein.invalid/blog/../shop/web:1',
      'skein.invalid:443/blog/web:1',
    ];
    for (const image of names) {
      assert.equal(await codeOf(askAsBlog({ image, digest: own.digest })), 400, image);
      assert.equal(
        await codeOf(askAsBlog({ replicate: { image, digest: own.digest } })),
        400,
        image,
      );
    }
  });

  it('are checked again by the leader', async () => {
    const { digest, blobs } = loadedImage(store.view, SHOP)!;
    const action = {
      group: 'skein.dev',
      resource: 'namespaceimages',
      subresource: '',
      namespace: 'blog',
      verb: 'create',
      name: '',
    };
    const isAccepted = async (image: string, more: object): Promise<boolean> => {
      const value = JSON.stringify({ digest, blobs, ...more });
      const written = await api.fixture.options.store.transact(
        { compare: [], success: [{ type: 'put', key: loadedKey(image), value }] },
        inNameOf({ type: 'user', user: { name: 'carol', groups: [] }, action }),
      );
      return written.ok;
    };
    assert.equal(await isAccepted(SHOP, { isPrivate: true }), false);
    assert.equal(await isAccepted('nginx:1', { isPrivate: true }), false);
    assert.equal(await isAccepted(BLOG, {}), false);
    assert.equal(await isAccepted(BLOG, { isPrivate: true }), true);
  });

  it("include no blob of another namespace, nor reveal it, for the blob's digest alone", async () => {
    const piece = {
      digest: secret.digest,
      sizeBytes: secret.sizeBytes,
      offset: 0,
      data: '',
      fetch: true,
    };
    assert.deepEqual((await askAsBlog({ piece })).status, { hereBytes: 0 });
    assert.equal(await codeOf(askAsBlog({ image: BLOG, digest: shopImage.digest })), 400);
    assert.equal(await codeOf(upload(clients.blog, without(imageOf(secret), secret), BLOG)), 400);
    const own = imageOf(blob('blog'));
    const index = blob({ manifests: [own, shopImage].map(({ blobs }) => descriptorOf(blobs[0]!)) });
    const mixed = { names: [], digest: index.digest, blobs: [index, ...own.blobs] };
    assert.equal(await codeOf(upload(clients.blog, mixed, BLOG)), 400);
    const { sent } = await upload(clients.blog, shopImage, BLOG);
    assert.ok(sent.includes(secret.digest), String(sent));
  });

  it('cannot damage a shared blob, or the upload of another namespace', async () => {
    const layer = blob('a common base');
    const wrong = ({ digest, sizeBytes }: ArchivedBlob, length: number): Promise<unknown> =>
      askAsBlog({
        piece: { digest, sizeBytes, offset: 0, data: Buffer.alloc(length).toString('base64') },
      });
    await wrong(layer, 3);
    await upload(clients.shop, imageOf(layer), 'skein.invalid/shop/web:2');
    assert.notEqual(await codeOf(wrong(secret, secret.sizeBytes)), 0);
    const sent = loadedBlobs.sentBy('blog');
    await sent.add(secret.digest, 0, secret.content as Buffer);
    const [, late] = await Promise.all([
      sent.finish(secret.digest),
      sent.add(secret.digest, secret.sizeBytes, Buffer.from('x')),
    ]);
    assert.equal(late.ok, false);
    assert.equal(await loadedBlobs.size(secret.digest), secret.sizeBytes);
  });

  it('are limited in number, and by the free disk space', async () => {
    const { value } = store.view.get(loadedKey(SHOP))!;
    for (let tag = 2; tag <= NAMESPACE_IMAGES_LIMIT; tag++)
      store.apply({
        compare: [],
        success: [{ type: 'put', key: loadedKey(`skein.invalid/shop/web:${tag}`), value }],
      });
    assert.equal(await codeOf(upload(clients.shop, shopImage, 'skein.invalid/shop/web:new')), 400);
    await upload(clients.shop, imageOf(blob('replaced')), SHOP);
    const full = createDiskLoadedBlobs(directory, Number.MAX_SAFE_INTEGER);
    const added = await full.sentBy('blog').add(secret.digest, 0, Buffer.from('x'));
    assert.equal(!added.ok && added.error.code, 'too-large');
  });

  it('come with the architectures to build for', async () => {
    const metadata = { name: 'n1', labels: { 'kubernetes.io/arch': 'arm64' } };
    await api.fixture.json('POST', '/api/v1/nodes', { metadata });
    assert.deepEqual(await listArchitectures(clients.shop, 'shop'), ['arm64']);
    assert.deepEqual(await listArchitectures(clients.shop, 'blog'), []);
  });

  describe('in pods', () => {
    const isUsable = (namespace: string, image: string): boolean =>
      isImageUsableIn(api.fixture.options.objects.view, store.view, namespace, image);

    it('are for that namespace only, by name and by digest, also once they are unloaded', async () => {
      const byDigest = `skein.invalid/shop/web@${shopImage.digest}`;
      assert.deepEqual(
        [isUsable('shop', SHOP), isUsable('blog', SHOP), isUsable('blog', byDigest)],
        [true, false, false],
      );
      await unloadImage(clients.shop, SHOP);
      assert.deepEqual([isUsable('shop', SHOP), isUsable('blog', SHOP)], [true, false]);
    });

    it('stay open to all if an administrator loaded them, until an editor replaces them', async () => {
      await upload(clients.admin, shopImage, 'skein.invalid/shop/base:1');
      assert.equal(isUsable('blog', 'skein.invalid/shop/base:1'), true);
      await upload(clients.shop, imageOf(blob('other')), 'skein.invalid/shop/base:1');
      assert.equal(isUsable('blog', 'skein.invalid/shop/base:1'), false);
    });

    it('are neither found nor pulled for another namespace, even by their id', async () => {
      const held: HeldImage = {
        id: 'sha256:3f',
        tags: [SHOP],
        digests: [],
        sizeBytes: 1,
        isPinned: false,
      };
      const images: Partial<ImageStore> = {
        isUsableIn: isUsable,
        find: async () => ok(held),
        pull: async () => ok(held),
      };
      const podIn = (namespace: string) =>
        ({
          pod: { metadata: { namespace } },
          driver: { images },
          objects: api.fixture.options.objects.view,
        }) as unknown as Parameters<typeof findImage>[0];
      const wanting = (image: string) => ({
        name: 'main',
        wanted: { image, policy: 'IfNotPresent' },
      });
      for (const image of [SHOP, '3f']) {
        const event = { type: 'image-found', name: 'main' };
        assert.deepEqual(await findImage(podIn('shop'), wanting(image)), { ...event, image: held });
        assert.deepEqual(await findImage(podIn('blog'), wanting(image)), {
          ...event,
          image: undefined,
        });
      }
      const pulls = ['shop', 'blog'].map((one) =>
        pullImage(podIn(one), wanting(SHOP), api.fixture.clock),
      );
      assert.deepEqual(
        (await Promise.all(pulls)).map(({ type }) => type),
        ['image-pulled', 'container-refused'],
      );
    });

    it('are copied to other zones for that namespace only, in the format of earlier releases', async () => {
      const body = JSON.parse(
        JSON.stringify(deployment('web')).replace('"none"', `"${SHOP}"`),
      ) as object;
      for (const namespace of ['shop', 'blog'])
        await api.fixture.json('POST', `/apis/apps/v1/namespaces/${namespace}/deployments`, body);
      const { view } = api.fixture.options.objects;
      assert.deepEqual(reportedImages(view, store.view, 'blog'), []);
      assert.deepEqual(
        reportedImages(view, store.view, 'shop').map((one) => Object.keys(one).sort()),
        [['blobs', 'digest', 'name']],
      );
    });
  });
});
