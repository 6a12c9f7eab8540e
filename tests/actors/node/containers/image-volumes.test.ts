// Image volumes: when they are pulled, what users are told, and which containers mount them.

import assert from 'node:assert/strict';
import type { PodSpec, Volume } from 'kubernetes-types/core/v1.d.ts';
import { imageSourceOf, podImages } from '../../../../actors/kinds/pod/pod-images.ts';
import { defaulted } from '../../../../actors/kinds/write-preparation.ts';
import { imageMounter } from '../../../../actors/node/containers/cri/image-mounts.ts';
import { mountArguments } from '../../../../actors/node/containers/cri/snapshot-mount.ts';
import { scriptedPod } from './scripted-pod.ts';

const volume = (name: string, reference: string, pullPolicy?: string): Volume =>
  ({ name, image: { reference, pullPolicy } }) as Volume;

/** Container `main` mounts all of them, and `other` none. */
const mounting = (...volumes: Volume[]): PodSpec => ({
  containers: [
    {
      name: 'main',
      image: 'busybox:1',
      volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `/${name}` })),
    },
    { name: 'other', image: 'other:1' },
  ],
  volumes: [...volumes, volume('unused', 'unused:1')],
});

describe('the image of a volume', () => {
  const pulls = (events: readonly string[]): readonly string[] =>
    events.flatMap((line) => /^Pulling: Pulling image "(.*)"/.exec(line)?.[1] ?? []);

  it('is pulled for the containers that mount it, before their own', () => {
    const pod = scriptedPod(mounting(volume('a', 'model:1'), volume('b', 'rules:1')), {
      other: { isHeld: true },
    });
    assert.deepEqual(pulls(pod.events()), ['model:1', 'rules:1', 'busybox:1']);
    assert.ok(pod.events().some((line) => line.includes('Successfully pulled image "rules:1"')));
    assert.equal(pod.pod().status?.phase, 'Running');
  });

  it('follows its own policy at each start of a container', () => {
    const spec = mounting(volume('a', 'model:1', 'Always'), volume('b', 'rules:1'));
    const pod = scriptedPod(spec, { main: { isHeld: true }, other: { isHeld: true } });
    pod.crash('main');
    assert.deepEqual(pulls(pod.events()), ['model:1', 'model:1']);
    assert.ok(
      pod.events().includes('Pulled: Container image "rules:1" already present on machine'),
    );
  });

  it('holds back only these containers while it is missing, and is named as the reason', () => {
    const states = (spec: PodSpec, ms: number) => {
      const pod = scriptedPod(spec, { main: { unpullable: true } });
      pod.pass(ms);
      const [main, other] = pod.pod().status?.containerStatuses ?? [];
      assert.ok(other?.state?.running);
      return `${main?.state?.waiting?.reason}: ${main?.state?.waiting?.message}`;
    };
    assert.equal(states(mounting(volume('a', 'model:1')), 0), 'ErrImagePull: no route');
    assert.equal(
      states(mounting(volume('a', 'model:1')), 5_000),
      'ImagePullBackOff: Back-off pulling image "model:1": ErrImagePull: no route',
    );
    assert.equal(
      states(mounting(volume('a', 'model:1', 'Never')), 0),
      'ErrImageNeverPull: Container image "model:1" is not present with pull policy of Never',
    );
    assert.match(states(mounting(volume('a', 'No Name')), 0), /^InvalidImageName: .*"No Name"/);
  });

  it('has the policy that its tag suggests, unless it names one', () => {
    const spec = mounting(
      volume('a', 'model'),
      volume('b', 'model:1'),
      volume('c', 'model', 'Never'),
    );
    const volumes = defaulted('Pod', { spec }).spec!.volumes!.slice(0, 3);
    const policies = volumes.map((one) => imageSourceOf(one)?.pullPolicy);
    assert.deepEqual(policies, ['Always', 'IfNotPresent', 'Never']);
  });

  it('is among those that a machine keeps for the pod', () => {
    assert.ok(podImages({ spec: mounting(volume('a', 'model:1')) }).includes('model:1'));
  });
});

describe('whether the engine or the peer mounts an image', () => {
  const cases = [
    ['containerd', '1.6.20~ds1', '', /^peer$/],
    ['containerd', 'v2.1.4', 'part', /^peer$/],
    ['containerd', 'v2.2.0', 'part', /^engine$/],
    ['containerd', 'v3.0.0', '', /^engine$/],
    ['cri-o', '1.30.4', '', /cri-o 1.30.4 cannot mount images: use version 1.31 or later/],
    ['cri-o', '1.31.0', '', /^engine$/],
    ['cri-o', '1.32.2', 'part', /cannot mount a subPath of an image: use version 1.33/],
    ['cri-o', '1.33.0', 'part', /^engine$/],
    ['docker', '27.1.0', '', /cannot mount images: use containerd or CRI-O/],
  ] as const;
  for (const [runtimeName, runtimeVersion, subPath, expected] of cases) {
    it(`is known for ${runtimeName} ${runtimeVersion}${subPath && ' and a subPath'}`, () => {
      const mount = { image: 'sha256:1', imageName: 'model:1', subPath, containerPath: '/a' };
      const found = imageMounter({ runtimeName, runtimeVersion }, [mount]);
      assert.match(found.ok ? found.value : found.error.message, expected);
    });
  }
});

describe('the mount of a snapshot', () => {
  const SNAPSHOTS = '/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots';
  const overlay = (count: number) => {
    const layers = Array.from({ length: count }, (_, i) => `${SNAPSHOTS}/${10_000 + i}/fs`);
    const options = ['index=off', `lowerdir=${layers.join(':')}`];
    return mountArguments([{ type: 'overlay', source: 'overlay', options }]);
  };

  it('uses short layer paths, and refuses more options than the kernel would read', () => {
    assert.deepEqual(overlay(2), {
      args: ['-t', 'overlay', '-o', 'index=off,lowerdir=10000/fs:10001/fs,ro', '--', 'overlay'],
      cwd: SNAPSHOTS,
    });
    assert.match(overlay(127).args[3]!, /:10126\/fs,ro$/);
    assert.throws(() => overlay(450), /it has 450 layers/);
  });
});
