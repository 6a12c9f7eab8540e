// Real engines get images from each other, and each blob comes from its registry once.

import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createCriContainerDriver } from '../../../../actors/node/containers/cri/cri-container-driver.ts';
import type { ContainerDriver } from '../../../../actors/node/containers/driver/container-driver.ts';
import { createDiskBlobFiles } from '../../../../actors/node/images/disk-blob-files.ts';
import { createDiskLoadedBlobs } from '../../../../actors/node/images/disk-loaded-blobs.ts';
import { createHttpsRegistries } from '../../../../actors/node/images/https-registries.ts';
import { openLoopbackImageServer } from '../../../../actors/node/images/loopback-image-server.ts';
import { openImages, type SharedImages } from '../../../../actors/node/images/open-images.ts';
import { imageSettingsKey } from '../../../../actors/objects/images/image-settings.ts';
import type { ImageStore } from '../../../../actors/objects/images/image-store.ts';
import { createSystemClock, createSystemRandom, runProgram } from '../../../../runtime/index.ts';
import { createRegistry } from '../../../containerd/image-registry.ts';
import { machinesOrSkip, startMachine, type Machine } from '../../../containerd/machine.ts';
import type { Service } from '../../../containerd/service-process.ts';
import { testImages } from '../../../containerd/test-images.ts';
import { somePorts } from '../../../some-ports.ts';
import { until } from '../../../until.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { viewOf } from '../../objects/view-of.ts';
import { valueOf } from '../containers/driver-compliance.ts';
import { createMemoryMeshes } from './memory-meshes.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

const PEERS = ['first', 'second'];
const pods = PEERS.map((nodeName) => ({
  kind: 'Pod' as const,
  object: {
    metadata: { name: nodeName, namespace: 'default', uid: nodeName },
    spec: {
      nodeName,
      containers: ['node:1', 'web:1'].map((image) => ({
        name: image,
        image: `open.test/${image}`,
      })),
    },
  },
}));

describe('the images of two machines', function () {
  const clock = createSystemClock();
  const log = createRingLogger(clock);
  const store = createMemoryStore();
  const machines: Machine[] = [];
  const drivers: ContainerDriver[] = [];
  const shared: SharedImages[] = [];
  let registry: Service;
  let port: number;
  const imagesOf = (peer: 0 | 1): ImageStore => shared[peer]!.images;

  before(async function () {
    await machinesOrSkip(this);
    port = (await somePorts(1))[0]!;
    const storage = await testImages();
    const meshes = createMemoryMeshes(PEERS);
    for (const peer of PEERS) {
      const machine = await startMachine();
      machines.push(machine);
      const { directory, socket } = machine;
      // Both engines send every registry but open.test to one server, as at a site without internet.
      const certs = join(directory, 'certs');
      for (const name of ['_default', 'open.test'])
        mkdirSync(join(certs, name), { recursive: true });
      writeFileSync(join(certs, '_default', 'hosts.toml'), `server = "http://127.0.0.1:${port}"`);
      appendFileSync(
        join(
          directory,
          readdirSync(directory).find((name) => name.endsWith('.toml'))!,
        ),
        `\n[plugins."io.containerd.grpc.v1.cri".registry]\nconfig_path = "${certs}"\n`,
      );
      await machine.engine.kill();
      await machine.engine.start();
      const own = join(directory, 'driver');
      const driver = createCriContainerDriver({ socket, owner: peer, directory: own, log });
      drivers.push(driver);
      const parts = { store, view: viewOf(pods), clock, random: createSystemRandom(), log };
      const images = await openImages({
        ...parts,
        engine: driver.images!,
        mesh: meshes.get(peer)!,
        files: createDiskBlobFiles(join(directory, 'arriving')),
        loadedBlobs: createDiskLoadedBlobs(join(directory, 'kept')),
        openServer: openLoopbackImageServer,
        registries: createHttpsRegistries(),
      });
      shared.push(images);
    }
    const { directory } = machines[0]!;
    registry = createRegistry({ directory, port, storage, isReadOnly: true });
    await registry.start();
    const mirrors = {
      'open.test': [`http://127.0.0.1:${port}`],
    };
    const put = (key: string, value: string): void =>
      void store.apply({ compare: [], success: [{ type: 'put', key, value }] });
    put(imageSettingsKey, JSON.stringify({ mirrors }));
  });
  after(async () => {
    for (const images of shared) images.close();
    for (const driver of drivers) await driver.close();
    await registry?.kill();
    for (const machine of machines) await machine.close();
  });

  const pull = (peer: 0 | 1, image: string) => imagesOf(peer).pull(image, undefined);

  it('can be served whole, although the engine had their layer in another compression', async () => {
    const { directory, socket } = machines[0]!;
    const archive = join(directory, 'own.tar');
    const source = `docker://127.0.0.1:${port}/web:2`;
    valueOf(
      await runProgram('skopeo', [
        'copy',
        '--src-tls-verify=false',
        source,
        `docker-archive:${archive}:own:1`,
      ]),
    );
    valueOf(await runProgram('ctr', ['-a', socket, '-n', 'k8s.io', 'images', 'import', archive]));
    const { id } = valueOf(await pull(0, 'open.test/user:1'));
    await until('the skipped layer is there', async () =>
      valueOf(await shared[0]!.list()).images.some((one) => one.id === id && !one.isLocalOnly),
    );
  });

  it('are downloaded from the registry once, although both pull at the same time', async () => {
    const both = await Promise.all([pull(0, 'open.test/node:1'), pull(1, 'open.test/node:1')]);
    for (const pulled of both)
      assert.match(valueOf(pulled).digests[0]!, /^open\.test\/node@sha256:/);
    const text = readFileSync(join(machines[0]!.directory, `registry-${port}.log`), 'utf8');
    const asked = [...text.matchAll(/method=GET .*uri="?\/v2\/node\/blobs\/([^\s"]+)/g)];
    assert.ok(asked.length > 1, text.slice(-3000));
    assert.equal(new Set(asked.map(([, digest]) => digest)).size, asked.length);
  });

  it('come from the other machine while the registry is unreachable', async () => {
    valueOf(await pull(0, 'open.test/web:1'));
    valueOf(await pull(0, 'mirrored.test/busybox:1'));
    await registry.kill();
    assert.match(valueOf(await pull(1, 'mirrored.test/busybox:1')).warning ?? '', /unreachable/);
    const { warning, tags } = valueOf(await pull(1, 'open.test/web:1'));
    assert.deepEqual(tags, ['open.test/web:1']);
    assert.match(warning ?? '', /open\.test is unreachable/);
  });
});
