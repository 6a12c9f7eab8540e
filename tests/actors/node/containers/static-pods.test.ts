// Static pods from a peer's own manifests: they run regardless of the zone, and are visible in the zone.

import assert from 'node:assert/strict';
import { readStaticPods } from '../../../../actors/node/containers/static/static-pod.ts';
import type { StaticFile } from '../../../../actors/node/containers/static/static-pod.ts';
import { createWorld, isRunning, markDeleted, type World } from './containers-world.ts';

const manifest = (command: string): StaticFile => ({
  name: 'proxy.yaml',
  text: `apiVersion: v1
kind: Pod
metadata: { name: proxy, namespace: system }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - { name: main, image: none, command: [simulate, ${command}] }
`,
});

describe('static pods', () => {
  let world: World;
  const mirror = () => world.objects.view.get('Pod', 'system', 'proxy-node-a');

  beforeEach(() => {
    world = createWorld('static');
    world.manifests = [manifest('one')];
  });
  afterEach(() => world.close());

  it('run here, and are in the zone under the name of their node', async () => {
    world.boot();
    assert.ok(await world.until(() => isRunning(mirror())));
    assert.equal(mirror()?.metadata?.annotations?.['kubernetes.io/config.source'], 'file');
    assert.ok(mirror()?.metadata?.annotations?.['kubernetes.io/config.mirror'] !== undefined);
  });

  it('start and keep running while the zone has no quorum', async () => {
    const held = world.store.hold();
    world.boot();
    assert.ok(await world.until(() => world.host.running().length === 1));
    assert.equal(mirror(), undefined);
    held.release();
    assert.ok(await world.until(() => isRunning(mirror())));
  });

  it('keep running when their mirror pod is deleted, which is recreated', async () => {
    world.boot();
    await world.until(() => isRunning(mirror()));
    const [before] = world.host.running();
    const revision = mirror()?.metadata?.resourceVersion;
    const object = structuredClone(mirror()!);
    markDeleted(object);
    await world.settle(world.objects.write([{ type: 'update', kind: 'Pod', object }]));
    const isBack = (): boolean =>
      isRunning(mirror()) &&
      mirror()?.metadata?.deletionTimestamp === undefined &&
      mirror()?.metadata?.resourceVersion !== revision;
    assert.ok(await world.until(isBack));
    assert.deepEqual(world.host.running(), [before]);
  });

  it('are taken over by a restarted peer, end when their file has gone, and leave nothing', async () => {
    world.boot();
    await world.until(() => isRunning(mirror()));
    const [before] = world.host.running();
    world.crash();
    world.boot();
    await world.pass(10_000);
    assert.deepEqual(world.host.running(), [before]);
    world.manifests = [];
    assert.ok(await world.until(() => world.host.heldAddresses() === 0 && mirror() === undefined));
  });

  it('also stop when their file was removed while the peer was down', async () => {
    world.boot();
    await world.until(() => isRunning(mirror()));
    world.crash();
    world.manifests = undefined;
    world.boot();
    assert.ok(await world.until(() => world.host.heldAddresses() === 0 && mirror() === undefined));
  });

  it('are replaced when their file changes, one after the other, and kept when it is invalid', async () => {
    world.boot();
    await world.until(() => isRunning(mirror()));
    const first = mirror()?.metadata?.uid;
    world.manifests = [{ name: 'proxy.yaml', text: 'kind: [' }];
    await world.pass(20_000);
    assert.equal(world.host.running()[0]?.podUid, first);
    world.manifests = [manifest('two')];
    let most = 0;
    const isReplaced = (): boolean => {
      most = Math.max(most, world.host.running().length);
      return isRunning(mirror()) && mirror()?.metadata?.uid !== first;
    };
    assert.ok(await world.until(isReplaced));
    assert.equal(most, 1);
  });

  it('never run twice when their file changed while the peer was down and they had no mirror pod', async () => {
    const held = world.store.hold();
    // It takes all of its grace.
    world.manifests = [manifest('stubborn')];
    world.boot();
    assert.ok(await world.until(() => world.host.running().length === 1));
    const [first] = world.host.running();
    world.crash();
    world.manifests = [manifest('two')];
    world.boot();
    let most = 0;
    const isReplaced = (): boolean => {
      const running = world.host.running();
      most = Math.max(most, running.length);
      return running.length === 1 && running[0]?.podUid !== first?.podUid;
    };
    assert.ok(await world.until(isReplaced));
    assert.equal(most, 1);
    held.release();
  });

  it('are refused with the reason when their manifest breaks the rules of pods', () => {
    const file = { name: 'bad.yaml', text: 'kind: Pod\nmetadata: { name: x }\nspec: {}' };
    const read = readStaticPods(file, 'node-a', 0);
    assert.ok(!read.ok);
    assert.match(read.error.message, /bad\.yaml is not a valid static pod: .*spec\.containers/);
  });

  it('are read as kubectl reads manifests, in the encoding of their file', () => {
    const text = [
      'kind: Pod',
      'metadata: {name: x}',
      'spec:',
      '  volumes: [{name: key, hostPath: {path: /k}}, {name: t, downwardAPI: {defaultMode: 0400}}]',
      '  containers: [{name: c, image: y-z, tty: yes}]',
    ].join('\r\n');
    const file = { name: 'powershell.YAML', text: Buffer.from(`\ufeff${text}`, 'utf16le') };
    const read = readStaticPods(file, 'node-a', 0);
    assert.ok(read.ok, read.ok ? '' : read.error.message);
    const { volumes, containers } = read.value[0]!.spec!;
    assert.deepEqual([volumes?.[1]?.downwardAPI?.defaultMode, containers[0]?.tty], [0o400, true]);
  });
});
