// Peer-to-peer image distribution: the zone downloads an image once, and machines get it while the registry is down.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Event, Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ApiObject } from '../../cli/client/watch.ts';
import { createRegistry } from '../containerd/image-registry.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import type { Service } from '../containerd/service-process.ts';
import { testImages } from '../containerd/test-images.ts';
import { isReady, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { eventually } from '../until.ts';

const PORT = 5001;
const PRIVATE_PORT = 5002;
const REGISTRY = 'registry.test';
/** `reader` with the password `secret`. */
const USERS = 'reader:$2b$04$IAgEkofDa98P/WeVfx3UKux720qao0eRvRkjJ8dNNWOlfYvLK2BWO\n';

/** A pod on the named node, with an image from that registry. */
const pod = (name: string, node: string, image: string, more = ''): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 1
  containers:
    - { name: main, image: '${REGISTRY}/${image}', command: [sh, -c, 'trap "exit 0" TERM; sleep 3600 & wait'] ${more} }
---`;

describe('images of a zone on three machines', function () {
  let zone: MachineZone;
  let registry: Service;
  let directory: string;

  before(async function () {
    await machinesOrSkip(this);
    zone = await startMachineZone(3);
    const { address, inside, directory: home } = zone.machineOf('peer-1');
    directory = home;
    const storage = await testImages();
    const place = { inside, directory, host: address, port: PORT };
    registry = createRegistry({ ...place, storage, isReadOnly: true });
    await registry.start();
    const mirror = `${REGISTRY}=http://${address}:${PORT}`;
    const set = await zone.skein('peer-1', ['images', 'set', '--mirror', mirror]);
    assert.equal(set.code, 0, set.err);
  });
  after(async () => {
    await registry?.kill();
    await zone?.end();
  });

  const applyAt = async (peer: string, text: string): Promise<void> => {
    const applied = await zone.skein(peer, ['apply', '-f', '-'], text);
    assert.equal(applied.code, 0, applied.err);
  };
  const apply = (text: string): Promise<void> => applyAt('peer-1', text);
  const untilReady = (...names: readonly string[]): Promise<readonly ApiObject[]> =>
    untilPods(zone.at('peer-1'), (all) =>
      names.every((name) => all.some((one) => one.metadata?.name === name && isReady(one))),
    );
  /** How often the registry was asked for each blob. */
  const fetched = (): readonly number[] => {
    const log = readFileSync(join(directory, `registry-${PORT}.log`), 'utf8');
    const counts = new Map<string, number>();
    for (const [, digest] of log.matchAll(/response completed.*method=GET.*\/blobs\/(\S+)/g)) {
      counts.set(digest!, (counts.get(digest!) ?? 0) + 1);
    }
    return [...counts.values()];
  };

  it('leave their registry once, although all machines start them at once', async () => {
    await apply(zone.names.map((name) => pod(`big-${name}`, name, 'node:1')).join('\n'));
    const pods = await untilReady(...zone.names.map((name) => `big-${name}`));
    const counts = fetched();
    assert.ok(counts.length > 1, 'the registry was asked for layers and configuration');
    assert.deepEqual([...new Set(counts)], [1]);
    for (const one of pods as unknown as readonly Pod[]) {
      const [status] = one.status?.containerStatuses ?? [];
      assert.match(status?.imageID ?? '', /^registry\.test\/node@sha256:/);
    }
  });

  it('come from another machine while their registry is away', async () => {
    await apply(pod('first', 'peer-1', 'web:1'));
    await untilReady('first');
    await registry.kill();
    await apply(pod('second', 'peer-2', 'web:1'));
    await untilReady('second');
    const path = '/api/v1/namespaces/default/events';
    const { items } = await zone.at('peer-1').json<{ items: readonly Event[] }>({ path });
    const doubt = items.find(({ reason }) => reason === 'ImageMayBeOld');
    assert.match(doubt?.message ?? '', /registry\.test is unreachable/);
    const { out } = await zone.skein('peer-3', ['images']);
    assert.match(out, /registry\.test\/web:1 .* peer-1, peer-2$/m);
  });

  it('that are private stay so, whether their registry answers or not', async () => {
    const { address, inside } = zone.machineOf('peer-1');
    const host = `${address}:${PRIVATE_PORT}`;
    const place = { inside, directory, host: address, port: PRIVATE_PORT, users: USERS };
    const own = createRegistry({ ...place, storage: await testImages(), isReadOnly: true });
    await own.start();
    try {
      const set = await zone.skein('peer-1', [
        'images',
        'set',
        '--mirror',
        `${host}=http://${host}`,
      ]);
      assert.equal(set.code, 0, set.err);
      const auths = { [host]: { username: 'reader', password: 'secret' } };
      const secret = {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { name: 'reader' },
        type: 'kubernetes.io/dockerconfigjson',
        stringData: { '.dockerconfigjson': JSON.stringify({ auths }) },
      };
      await apply(JSON.stringify(secret));
      const named = (name: string, node: string): string =>
        pod(name, node, 'user:1').replace(REGISTRY, host);
      const withSecret = (name: string, node: string): string =>
        named(name, node).replace('spec:', 'spec:\n  imagePullSecrets: [{ name: reader }]');
      await apply(withSecret('reads', 'peer-1'));
      await untilReady('reads');
      await own.kill();
      await apply(withSecret('reads-too', 'peer-2') + named('reads-not', 'peer-3'));
      await untilReady('reads-too');
      await untilPods(zone.at('peer-1'), (all) => {
        const refused = all.find(({ metadata }) => metadata?.name === 'reads-not');
        return JSON.stringify(refused?.status).includes('ErrImagePull');
      });
    } finally {
      await own.kill();
    }
  });

  it('run a command under `compose run`, with all three streams intact', async () => {
    const file = join(directory, 'compose.yaml');
    const tool = { image: zone.machineOf('peer-1').image('busybox:1'), command: ['true'] };
    writeFileSync(file, JSON.stringify({ name: 'tools', services: { tool } }));
    const compose = (words: readonly string[], input?: string) =>
      zone.skein('peer-1', ['compose', '-f', file, ...words], input);
    const deployed = await compose(['up']);
    assert.equal(deployed.code, 0, deployed.err);
    const dump = 'row\r\n'.repeat(50_000);
    const script = 'printf first; cat; echo notice >&2; sleep 999 & exit 3';
    const { code, out, err } = await compose(['run', '-T', 'tool', 'sh', '-c', script], dump);
    assert.deepEqual([code, err, out === `first${dump}`], [3, 'notice\n', true]);
  });

  it('come from a file where there is no registry, and stay when a machine is lost', async () => {
    const { inside, image } = zone.machineOf('peer-1');
    const file = join(directory, 'images.tar');
    const from = `docker://${image('web:2')}`;
    const to = `docker-archive:${file}:${REGISTRY}/brought:2`;
    const [program, ...words] = [...inside, 'skopeo', 'copy', '--src-tls-verify=false', from, to];
    await promisify(execFile)(program, words);
    const loaded = await zone.skein('peer-1', ['images', 'load', file]);
    assert.match(loaded.out, /^registry\.test\/brought:2 loaded/, loaded.err);
    const keepers = async (): Promise<readonly string[]> => {
      const { out } = await zone.skein('peer-2', ['images']);
      return /^registry\.test\/brought:2 +(.*)$/m.exec(out)?.[1]?.split(', ') ?? [];
    };
    await eventually(keepers, (peers) => peers.length >= 2);
    await zone.kill('peer-1');
    await applyAt('peer-2', pod('brought', 'peer-3', 'brought:2'));
    await untilPods(zone.at('peer-2'), (all) =>
      all.some((one) => one.metadata?.name === 'brought' && isReady(one)),
    );
  });
});
