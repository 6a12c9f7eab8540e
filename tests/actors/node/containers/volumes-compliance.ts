// Volumes as containers see them, the same for every driver: manifests that begin their paths with $SKEIN_ROOT.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Container, Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { createLocalPodStreams } from '../../../../actors/node/containers/streams/local-pod-streams.ts';
import { createNodeVolumes } from '../../../../actors/node/containers/volumes/node-volumes.ts';
import type { NodeVolumes } from '../../../../actors/node/containers/volumes/node-volumes.ts';
import type { ObjectTypes } from '../../../../actors/kinds/kinds.ts';
import { createSystemClock, createSystemRandom, ok } from '../../../../runtime/index.ts';
import { markDeleted } from './containers-world.ts';
import { valueOf, type DriverHarness } from './driver-compliance.ts';
import { createLivePeer, type LivePeer } from './live-peer.ts';
import { makeDiskHarness, type DiskHarness } from './volumes/disk-harness.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

export interface VolumesWorld {
  readonly peer: LivePeer;
  readonly disk: DiskHarness;
  /** What the one container of a pod that has ended has written. */
  readonly outputOf: (spec: Partial<PodSpec>) => Promise<string>;
  readonly remove: () => Promise<void>;
}

export interface VolumesSetting {
  readonly makeDriver: () => Promise<DriverHarness>;
  readonly image: () => string;
}

/** A keeper ends what another run of this test has under the same. */
const UID = randomUUID();
const allLog = { container: 'main', follow: false, previous: false, timestamps: false };

/** The cases that every driver passes; gives what more cases may use, within the same `describe`. */
export function describeVolumes({ makeDriver, image }: VolumesSetting): () => VolumesWorld {
  let harness: DriverHarness;
  let disk: DiskHarness;
  let peer: LivePeer;
  let volumes: NodeVolumes;
  beforeEach(async () => {
    harness = await makeDriver();
    disk = makeDiskHarness(harness.driver().capabilities.mounts === 'mounted');
    peer = createLivePeer();
    const clock = createSystemClock();
    volumes = createNodeVolumes({
      nodeName: 'node-a',
      hostIP: () => '127.70.3.1',
      objects: peer.objects.view,
      disk: disk.disk,
      signToken: () => Promise.resolve(ok('signed')),
      clock,
      random: createSystemRandom(),
      log: createRingLogger(clock),
    });
    peer.boot(harness.driver(), undefined, volumes);
    await put('ConfigMap', { metadata: { name: 'settings' }, data: { colour: 'red' } });
    const word = Buffer.from('open').toString('base64');
    await put('Secret', { metadata: { name: 'keys' }, data: { word } });
  });
  afterEach(async () => {
    await peer.halt();
    await harness.close();
    await volumes.close();
    await disk.close();
    await peer.close();
  });

  const put = async <K extends 'ConfigMap' | 'Secret' | 'Pod'>(
    kind: K,
    { metadata, ...rest }: ObjectTypes[K],
  ): Promise<void> => {
    const uid = `uid-${metadata?.name}`;
    const object = { metadata: { namespace: 'default', uid, ...metadata }, ...rest };
    valueOf(await peer.objects.write([{ type: 'create', kind, object: object as ObjectTypes[K] }]));
  };
  const pod = () => peer.find('web');
  const bind = (spec: Partial<PodSpec>): Promise<void> => {
    const withImage = (container: Container): Container => ({
      image: image(),
      imagePullPolicy: 'IfNotPresent',
      ...container,
    });
    return put('Pod', {
      metadata: { name: 'web', uid: UID, creationTimestamp: '2026-01-01T00:00:00Z' },
      spec: {
        nodeName: 'node-a',
        restartPolicy: 'Never',
        terminationGracePeriodSeconds: 2,
        ...spec,
        initContainers: (spec.initContainers ?? []).map(withImage),
        containers: (spec.containers ?? []).map(withImage),
      },
    } satisfies Pod);
  };
  const ended = async (): Promise<string> => {
    await peer.when(() => ['Succeeded', 'Failed'].includes(pod()?.status?.phase ?? ''));
    const streams = createLocalPodStreams(harness.driver());
    return text(valueOf(await streams.logs({ node: '', uid: UID }, allLog)));
  };
  const remove = async (): Promise<void> => {
    await peer.change('web', (object) => markDeleted(object, 1));
    await peer.when(() => pod() === undefined);
    assert.ok(!existsSync(join(disk.directory, 'pods', UID)), 'volumes are gone with the pod');
  };

  it('hold settings, secrets for the pod alone, and a directory that containers share', async () => {
    const shared = { name: 'shared', mountPath: '/data' };
    const script = [
      'cd $SKEIN_ROOT/; cat etc/config/colour etc/keys/word data/left etc/one',
      'cd - >/dev/null; touch more; ls',
    ];
    await bind({
      initContainers: [
        {
          name: 'first',
          command: ['sh', '-c', 'printf left > $SKEIN_ROOT/data/left'],
          volumeMounts: [shared],
        },
      ],
      containers: [
        {
          name: 'main',
          command: ['sh', '-c', script.join('\n')],
          workingDir: '/data',
          volumeMounts: [
            shared,
            { name: 'config', mountPath: '/etc/config' },
            { name: 'config', mountPath: '/etc/one', subPath: 'colour' },
            { name: 'keys', mountPath: '/etc/keys' },
          ],
        },
      ],
      volumes: [
        { name: 'shared', emptyDir: {} },
        { name: 'config', configMap: { name: 'settings' } },
        { name: 'keys', secret: { secretName: 'keys', defaultMode: 0o400 } },
      ],
    });
    assert.equal(await ended(), 'redopenleftredleft\nmore\n');
    await remove();
  });

  it('are waited for, and the pod starts as soon as they are available', async () => {
    await bind({
      containers: [
        {
          name: 'main',
          command: ['sh', '-c', 'cat $SKEIN_ROOT/etc/late/a; echo $B'],
          env: [{ name: 'B', valueFrom: { configMapKeyRef: { name: 'later', key: 'b' } } }],
          volumeMounts: [{ name: 'late', mountPath: '/etc/late' }],
        },
      ],
      volumes: [{ name: 'late', configMap: { name: 'late' } }],
    });
    const waits = 'MountVolume.SetUp failed for volume "late" : configmap "late" not found';
    const { view } = peer.objects;
    await new Promise<void>((resolve) => {
      const inspect = (): void => {
        const said = view.list('Event').find(({ message }) => message === waits);
        if (said?.reason === 'FailedMount') resolve();
      };
      view.watch(['Event'], inspect);
      inspect();
    });
    await put('ConfigMap', { metadata: { name: 'late' }, data: { a: '1' } });
    const waiting = () => pod()?.status?.containerStatuses?.[0]?.state?.waiting;
    await peer.when(() => waiting()?.reason === 'CreateContainerConfigError');
    assert.equal(waiting()?.message, 'configmap "later" not found');
    await put('ConfigMap', { metadata: { name: 'later' }, data: { b: '2' } });
    assert.equal(await ended(), '12\n');
    await remove();
  });

  return () => ({
    peer,
    disk,
    outputOf: async (spec) => {
      await bind(spec);
      return ended();
    },
    remove,
  });
}
