// `skein images` shows which nodes have which images, and configures where images come from.

import assert from 'node:assert/strict';
import { createMemoryMeshes } from '../actors/node/images/memory-meshes.ts';
import { LIST_PROTOCOL, listImages, serveImageList } from '../../actors/node/images/image-lists.ts';
import type { SharedImages } from '../../actors/node/images/open-images.ts';
import type { ImageStore } from '../../actors/objects/images/image-store.ts';
import { imageSettingsResource } from '../../actors/resources/images/settings-resource.ts';
import { imageResource } from '../../actors/resources/images/image-resource.ts';
import { singleChunk } from '../../actors/objects/images/engine-content.ts';
import { failed, ok, SkeinError } from '../../runtime/index.ts';
import { createMemoryStore } from '../actors/objects/memory-store.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

const store = (...names: readonly string[]): ImageStore => ({
  find: async () => ok(undefined),
  pull: () => Promise.reject(new Error('nobody pulls here')),
  list: async () =>
    ok(
      names.map((name) => {
        const sizeBytes = 12_345_678;
        return {
          id: `sha256:${name}`,
          tags: [name],
          digests: [`app@${name}`],
          sizeBytes,
          isPinned: false,
        };
      }),
    ),
  remove: async () => ok(undefined),
  usage: async () => ok({ path: '/', usedBytes: 2_500_000_000 }),
});

const LAYER = `sha256:${'d'.repeat(64)}`;

/** The layer of web:1 is missing. */
const open = async (digest: string) => {
  if (digest === LAYER) return failed(new SkeinError('not-found', 'it is not here'));
  const layers = digest === 'web:1' ? [{ digest: LAYER, size: 1 }] : [];
  return ok({ sizeBytes: 1, bytes: singleChunk(Buffer.from(JSON.stringify({ layers }))) });
};

/** One image is loaded, and its only blob is here. */
const listOf = (...names: readonly string[]) => {
  const digest = `sha256:${'c'.repeat(64)}`;
  const loaded = [{ name: 'own:1', digest, blobs: [{ digest, sizeBytes: 1 }] }];
  return listImages(store(...names), { size: async () => 1, open }, loaded);
};

describe('the images of a cluster', () => {
  let api: ApiServer;
  const records = createMemoryStore();

  before(async () => {
    const meshes = createMemoryMeshes(['peer-1', 'peer-2', 'peer-3']);
    const other = await listOf('app:1');
    meshes
      .get('peer-2')!
      .handleStream(LIST_PROTOCOL, (_from, _header, stream) => serveImageList(stream, other));
    const list = () => listOf('app:1', 'web:1');
    const work = { images: { list } as SharedImages };
    api = await startApiServer({
      store: records,
      extras: [
        imageSettingsResource({ store: records }),
        imageResource({ mesh: meshes.get('peer-1')!, work }),
      ],
    });
  });
  after(() => api.close());

  it('are listed with the peers that have them, and the peers that do not respond', async () => {
    const { out, err } = await api.skein(['images']);
    assert.match(out, /^app:1 +12\.3 MB +peer-1, peer-2$/m, err);
    assert.match(out, /^web:1 +12\.3 MB +peer-1 \(local only\)$/m);
    assert.match(out, /^own:1 +peer-1, peer-2$/m);
    assert.match(out, /^peer-1 +2 +2\.5 GB$/m);
    assert.match(out, /^peer-3 +\? +no way to peer-3$/m);
  });

  it('have a Secret for mirrors only once no peer would drop it', async () => {
    const own = createMemoryStore();
    const other = await startApiServer({
      store: own,
      extras: [imageSettingsResource({ store: own })],
    });
    const set = (secret: string) => {
      return other.skein(['images', 'set', '--mirror-secret', secret]);
    };
    try {
      assert.match(
        (await set('kube-system/harbor')).out,
        /For mirrors +Secret kube-system\/harbor/,
      );
      assert.doesNotMatch((await set('none')).out, /For mirrors/);
    } finally {
      await other.close();
    }
  });

  it('have mirrors as soon as all peers know them', async () => {
    const words = [
      'images',
      'set',
      '--mirror',
      'docker.io=https://a.example,https://b.example/hub',
    ];
    const set = await api.skein(words);
    assert.match(
      set.out,
      /^docker\.io +https:\/\/a\.example, https:\/\/b\.example\/hub$/m,
      set.err,
    );
    assert.match((await api.skein(['images', 'set', '--when-away', 'none'])).out, /wait$/m);
    const lending = ['images', 'set', '--credentials', 'default/registry'];
    assert.match((await api.skein(lending)).out, /^Credentials +Secret default\/registry$/m);
    const none = await api.skein(['images', 'set', '--mirror', 'docker.io=none']);
    assert.doesNotMatch(none.out, /docker\.io/);
    const own = '[fd00::1]:5000=http://[fd00::1]:5000';
    const byAddress = await api.skein(['images', 'set', '--mirror', own]);
    assert.match(byAddress.out, /^\[fd00::1\]:5000 +http:/m, byAddress.err);
  });

  const refused: readonly (readonly [readonly string[], RegExp])[] = [
    [['--mirror', 'https://a.example'], /names no registry/],
    [['--mirror', 'docker.io=a.example'], /write a URL/],
    [['--mirror', 'docker.io=https://me:secret@a.example'], /must not have credentials/],
    [['--mirror', 'docker.io/library=https://a.example'], /name a registry/],
    [['--credentials', 'registry'], /NAMESPACE\/NAME/],
    [['--when-away', 'perhaps'], /whenAway/],
  ];
  for (const [words, why] of refused) {
    it(`are not set with ${words.join(' ')}`, async () => {
      const { code, err } = await api.skein(['images', 'set', ...words]);
      assert.notEqual(code, 0);
      assert.match(err, why);
    });
  }
});
