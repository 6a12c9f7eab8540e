// Who gets the files of a claim where each pod has a user of its own.

import assert from 'node:assert/strict';
import type { PodSecurityContext } from 'kubernetes-types/core/v1.d.ts';
import { containerMounts } from '../../../../../actors/node/containers/volumes/container-mounts.ts';
import type { MountDependencies } from '../../../../../actors/node/containers/volumes/container-mounts.ts';
import type {
  PodUser,
  VolumeDisk,
} from '../../../../../actors/node/containers/volumes/volume-disk.ts';
import { ok } from '../../../../../runtime/index.ts';
import { createSimulatedVolumeHost } from '../../../../simulation/simulated-volume-disk.ts';
import { valueOf } from '../driver-compliance.ts';
import { asStored } from '../../../../stored-objects.ts';

const OWN = { uid: 400_000, gid: 400_000 };

/** `users` has the `runAsUser` of each container that mounts the claim. */
async function ownerOf(
  securityContext: PodSecurityContext,
  ...users: readonly (number | undefined)[]
): Promise<PodUser | undefined> {
  const containers = users.map((runAsUser, index) => ({
    name: `c${index}`,
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
    ...(runAsUser !== undefined && { securityContext: { runAsUser } }),
  }));
  const bystander = { name: 'bystander', securityContext: { runAsUser: 7 } };
  const pod = asStored({ spec: { securityContext, containers: [...containers, bystander] } });
  let owner: PodUser | undefined;
  const openClaim: VolumeDisk['openClaim'] = (_podUid, _claim, { user }) => {
    owner = user;
    return Promise.resolve(ok(undefined));
  };
  const claim = { type: 'claim', path: '/claim', isReadOnly: false, isOwned: true } as const;
  const volumes = new Map([['data', { ...claim, claim }]]);
  const sources = { disk: { openClaim }, volumes, user: OWN } as unknown as MountDependencies;
  valueOf(await containerMounts(pod, containers[0]!, sources));
  return owner;
}

describe('container mounts', () => {
  it('give the files of a claim to the user that its containers run as', async () => {
    assert.deepEqual(await ownerOf({}, undefined), OWN);
    assert.deepEqual(await ownerOf({ runAsUser: 101 }, undefined), { ...OWN, uid: 101 });
    const whole = { runAsUser: 101, runAsGroup: 104 };
    assert.deepEqual(await ownerOf(whole, 102, 102), { uid: 102, gid: 104 });
  });

  it('refuse to start a container, with any driver, once the directory of its claim is missing', async () => {
    const host = createSimulatedVolumeHost();
    const disk = host.disk();
    const path = valueOf(await disk.makeClaim('pvc-1'));
    const claim = { type: 'claim', path, isReadOnly: false, isOwned: true } as const;
    const container = { name: 'main', volumeMounts: [{ name: 'data', mountPath: '/data' }] };
    const mount = (user: PodUser | undefined) => {
      const volumes = new Map([['data', { ...claim, claim }]]);
      const sources = { disk, volumes, user } as unknown as MountDependencies;
      return containerMounts(asStored({ spec: { containers: [container] } }), container, sources);
    };
    assert.equal(valueOf(await mount(undefined))[0]?.hostPath, path);
    await disk.removeClaim('pvc-1');
    for (const user of [OWN, undefined]) {
      const mounts = await mount(user);
      assert.equal(mounts.ok ? 'mounted' : mounts.error.code, 'not-found');
    }
    assert.deepEqual(host.claims(), []);
  });

  it('do not change the owner of the files from one container to the next', async () => {
    assert.deepEqual(await ownerOf({}, 101, undefined), OWN);
    assert.equal(await ownerOf({}, 101, 102), undefined);
  });
});
