// Images as volumes on a real containerd, which may be too old to mount them by itself.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import type { ImageMount } from '../../../../actors/node/containers/driver/container-config.ts';
import type { PodConfig } from '../../../../actors/node/containers/driver/pod-config.ts';
import { mountsBelow } from '../../../containerd/machine-traces.ts';
import { machinesOrSkip, startMachine, type Machine } from '../../../containerd/machine.ts';
import type { TestImage } from '../../../containerd/test-images.ts';
import { makeCriHarness, type CriHarness } from './cri-driver-harness.ts';
import { containerConfig, podConfig, valueOf } from './driver-compliance.ts';

describe('image volumes on containerd', function () {
  let machine: Machine;
  let harness: CriHarness;
  let pod: PodConfig;
  before(function () {
    return machinesOrSkip(this);
  });
  before(async () => {
    machine = await startMachine();
  });
  after(() => machine?.close());
  beforeEach(async () => {
    harness = await makeCriHarness(machine);
    pod = podConfig();
    valueOf(await harness.driver().runPod(pod));
  });
  afterEach(() => harness.close());

  const ctr = async (...words: string[]): Promise<string> => {
    const engine = [`--address=${machine.socket}`, '--namespace=k8s.io'];
    return (await promisify(execFile)('ctr', [...engine, ...words])).stdout;
  };
  const views = async (): Promise<readonly string[]> => [
    ...mountsBelow(harness.directory),
    ...((await ctr('snapshots', 'list')).match(/^skein\S+/gm) ?? []),
  ];
  const mountOf = async (name: TestImage, subPath = ''): Promise<ImageMount> => {
    const imageName = machine.image(name);
    const { id } = valueOf(await harness.driver().images!.pull(imageName, undefined));
    return { image: id, imageName, subPath, containerPath: '/volume' };
  };
  const create = (name: string, mount: ImageMount) => {
    const more = { name, image: harness.image, imageMounts: [mount] };
    const config = containerConfig(pod, harness.programs.runsUntilStopped, more);
    return harness.driver().createContainer(config);
  };
  const start = async (name: string, mount: ImageMount): Promise<string> => {
    const id = valueOf(await create(name, mount));
    valueOf(await harness.driver().startContainer(id));
    return id;
  };
  const outputOf = async (id: string, script: string): Promise<string> => {
    const options = { container: '', command: ['sh', '-c', script], stdin: false, tty: false };
    return text(valueOf(await harness.driver().exec(id, options)).stdout);
  };

  it('have the files of all layers, which nobody can change, even after the image was removed', async () => {
    const mount = await mountOf('node:1');
    const id = await start('main', mount);
    valueOf(await harness.driver().images!.remove(mount.image));
    // Whoever deletes a lease may wait until the engine has collected its garbage.
    await ctr('leases', 'create', '--id=garbage');
    await ctr('leases', 'delete', '--sync', 'garbage');
    const script = 'cd /volume; cat www/2/index.html; ls bin/node; touch more 2>&1';
    assert.equal(await outputOf(id, script), '2\nbin/node\ntouch: more: Read-only file system\n');
  });

  it('show only their subPath, and are refused if the image lacks it', async () => {
    const id = await start('main', await mountOf('web:1', 'www/1'));
    const script = 'cd /volume; ls; cat index.html; touch more 2>&1';
    assert.equal(await outputOf(id, script), 'index.html\n1\ntouch: more: Read-only file system\n');
    const refused = await create('other', await mountOf('web:1', 'www/3'));
    assert.match(refused.ok ? '' : refused.error.message, /www\/3/);
  });

  it('are shared by the containers of a pod, also after a restart of the peer, and end with it', async () => {
    const mount = await mountOf('web:1');
    const ids = await Promise.all([start('one', mount), start('two', mount)]);
    const before = await views();
    await harness.crashPeer();
    ids.push(await start('three', mount));
    for (const id of ids) assert.equal(await outputOf(id, 'cat /volume/www/1/index.html'), '1\n');
    assert.deepEqual(await views(), before);
    valueOf(await harness.driver().stopPod(pod.uid));
    assert.deepEqual(await views(), []);
  });

  it('are mounted again when the machine has lost its mounts', async () => {
    const mount = await mountOf('web:1');
    await start('one', mount);
    for (const path of mountsBelow(harness.directory)) await promisify(execFile)('umount', [path]);
    assert.equal(await outputOf(await start('two', mount), 'cat /volume/www/1/index.html'), '1\n');
  });
});
