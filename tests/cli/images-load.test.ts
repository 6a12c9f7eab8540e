// `skein images load` imports images from archives that other programs write, and explains what is wrong with invalid
// ones.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
  createWriteStream,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { pack } from 'tar-fs';
import { createBlobFetcher } from '../../actors/node/images/blob-fetcher.ts';
import { createImageReplicas } from '../../actors/node/images/image-replicas.ts';
import { loadedImages } from '../../actors/objects/images/loaded-images.ts';
import { createSystemClock } from '../../runtime/index.ts';
import { createDiskLoadedBlobs } from '../../actors/node/images/disk-loaded-blobs.ts';
import type { LoadedBlobs } from '../../actors/node/images/loaded-blobs.ts';
import type { SharedImages } from '../../actors/node/images/open-images.ts';
import { loadedImagesResource } from '../../actors/resources/images/loaded-image-resource.ts';
import { createMemoryMeshes } from '../actors/node/images/memory-meshes.ts';
import { valueOf } from '../actors/node/containers/driver-compliance.ts';
import { createMemoryStore } from '../actors/objects/memory-store.ts';
import { runAs, startApiServer, type ApiServer } from './api-server.ts';
import { createObjects } from '../../actors/objects/store/object-store.ts';

const digestOf = (text: string | Buffer): string =>
  `sha256:${createHash('sha256').update(text).digest('hex')}`;
/** Larger than one piece. */
const LAYER = Buffer.alloc(5 << 20, 'layer');
const CONFIG = '{"architecture":"amd64"}';

type Files = Readonly<Record<string, string | Buffer>>;

/** As skopeo and containerd write it; another platform is named and not there. */
function layout(name: string | undefined): Files {
  const blob = (content: string | Buffer): readonly [string, string | Buffer] => [
    `blobs/${digestOf(content).replace(':', '/')}`,
    content,
  ];
  const part = (content: string | Buffer) => ({
    digest: digestOf(content),
    size: content.length,
  });
  const manifest = JSON.stringify({ config: part(CONFIG), layers: [part(LAYER)] });
  const platforms = JSON.stringify({ manifests: [part(manifest), part('of another platform')] });
  const annotations = name === undefined ? {} : { 'io.containerd.image.name': name };
  return {
    'index.json': JSON.stringify({ manifests: [{ ...part(platforms), annotations }] }),
    ...Object.fromEntries([platforms, manifest, CONFIG, LAYER].map(blob)),
  };
}

/** As Docker wrote it before release 25. */
const saved: Files = {
  'manifest.json': JSON.stringify([
    { Config: 'c.json', RepoTags: ['old:1', 'old:2'], Layers: ['1/layer.tar', '2/layer.tar'] },
  ]),
  'c.json': CONFIG,
  '1/layer.tar': LAYER,
  '2/layer.tar': 'another layer',
};

describe('images from a file', () => {
  let api: ApiServer;
  let loadedBlobs: LoadedBlobs;
  const directory = mkdtempSync(join(tmpdir(), 'skein-load-'));
  const store = createMemoryStore();

  before(async () => {
    loadedBlobs = createDiskLoadedBlobs(join(directory, 'kept'));
    const mesh = createMemoryMeshes(['peer-1']).get('peer-1')!;
    const clock = createSystemClock();
    const fetchBlob = createBlobFetcher(loadedBlobs, [loadedBlobs.open]);
    const loaded = () => loadedImages(store.view);
    const { replicate } = createImageReplicas({ mesh, loadedBlobs, fetchBlob, loaded, clock });
    const work = { images: { loadedBlobs, fetchBlob, replicate } as SharedImages };
    api = await startApiServer({
      store,
      extras: [loadedImagesResource({ store, mesh, work, objects: createObjects(store) }, clock)],
    });
  });
  after(async () => {
    await api.close();
    rmSync(directory, { recursive: true });
  });

  let serial = 0;
  const archive = async (files: Files, isZipped = false, link?: string): Promise<string> => {
    const home = join(directory, `files-${serial++}`);
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(join(home, name)), { recursive: true });
      writeFileSync(join(home, name), content);
    }
    if (link !== undefined) symlinkSync(link, join(home, 'c.json'));
    const path = `${home}.tar`;
    const zip = isZipped ? [createGzip({ level: 1 })] : [];
    await pipeline([pack(home) as unknown as Readable, ...zip, createWriteStream(path)]);
    return path;
  };
  const load = (path: string, ...more: readonly string[]) =>
    api.skein(['images', 'load', path, ...more]);

  it('have the names and digests that they had', async () => {
    const { out, err } = await load(await archive(layout('registry.test/app:1'), true));
    assert.equal(out, 'registry.test/app:1 loaded, 5.2 MB\n', err);
    assert.equal(await loadedBlobs.size(digestOf(LAYER)), LAYER.length);
  });

  it('are read from older archives, several names at once', async () => {
    const { out, err } = await load(await archive(saved));
    assert.match(out, /^old:1 loaded.*\nold:2 loaded/, err);
    const gone = await api.skein(['images', 'unload', 'old:1']);
    assert.equal(gone.out, 'docker.io/library/old:1 unloaded\n', gone.err);
    assert.equal((await api.skein(['images', 'unload', 'old:1'])).code, 1);
  });

  it('are loaded with a warning if some nodes have another architecture', async () => {
    const path = await archive(layout('plain:1'));
    const warningWith = async (architecture: string): Promise<string> => {
      const metadata = { name: architecture, labels: { 'kubernetes.io/arch': architecture } };
      const manifest = join(directory, 'node.json');
      writeFileSync(manifest, JSON.stringify({ apiVersion: 'v1', kind: 'Node', metadata }));
      assert.equal((await api.skein(['apply', '-f', manifest])).code, 0);
      const { code, err } = await load(path);
      assert.equal(code, 0);
      return err;
    };
    assert.doesNotMatch(await warningWith('amd64'), /built for/);
    assert.match(await warningWith('arm64'), /built for amd64, so it cannot run on .* arm64/);
    await api.skein(['delete', 'node', 'amd64', 'arm64']);
  });

  it('get a name where the file has none', async () => {
    const path = await archive(layout(undefined));
    assert.match((await load(path)).err, /add --name/);
    assert.match((await load(path, '--name', 'named:1')).out, /^named:1 loaded/);
    assert.match((await load(path, '--name', 'No Name')).err, /is not an image name with a tag/);
  });

  it('are refused when a part is missing, or lies elsewhere on the machine', async () => {
    const { [`blobs/${digestOf(LAYER).replace(':', '/')}`]: _, ...rest } = layout('app:1');
    assert.match((await load(await archive(rest))).err, /the archive lacks blobs/);
    const { 'c.json': _config, ...without } = saved;
    const outside = await load(await archive(without, false, '/etc/hostname'));
    assert.notEqual(outside.code, 0);
    assert.match((await load(await archive({ notes: '' }))).err, /not an image archive/);
  });

  it('stop loading on an interrupt, and leave no unpacked files', async () => {
    const path = await archive(layout('registry.test/stopped:1'));
    const { TMPDIR: usual } = process.env;
    const temporary = mkdtempSync(join(directory, 'temporary-'));
    process.env['TMPDIR'] = temporary;
    try {
      const person = { directory: api.directory, interrupted: AbortSignal.abort() };
      const stopped = await runAs(person, ['images', 'load', path]);
      assert.match(stopped.err, /Interrupted\. Run the command again/);
      assert.deepEqual(readdirSync(temporary), []);
    } finally {
      if (usual === undefined) delete process.env['TMPDIR'];
      else process.env['TMPDIR'] = usual;
    }
  });

  it('are complete only with the right bytes, and resume where they stopped', async () => {
    const digest = digestOf('whole');
    assert.equal(valueOf(await loadedBlobs.add(digest, 0, Buffer.from('wh'))), 2);
    const late = await loadedBlobs.add(digest, 0, Buffer.from('wh'));
    assert.ok(!late.ok && late.error.code === 'conflict');
    assert.equal(await loadedBlobs.begun(digest), 2);
    valueOf(await loadedBlobs.add(digest, 2, Buffer.from('ale')));
    const wrong = await loadedBlobs.finish(digest);
    assert.ok(!wrong.ok && wrong.error.code === 'corrupt');
    assert.equal(await loadedBlobs.begun(digest), 0);
    assert.equal(await loadedBlobs.size(digest), undefined);
  });
});
