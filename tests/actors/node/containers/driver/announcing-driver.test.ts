// A pod's containers wait until its addresses have been announced. Addresses from an earlier run are announced too.

import assert from 'node:assert/strict';
import { createAnnouncingDriver } from '../../../../../actors/node/containers/driver/announcing-driver.ts';
import type {
  ContainerDriver,
  PodSandbox,
} from '../../../../../actors/node/containers/driver/container-driver.ts';
import type { PodConfig } from '../../../../../actors/node/containers/driver/pod-config.ts';
import { failed, ok, SkeinError } from '../../../../../runtime/index.ts';

const sandbox = (uid: string, address: string): PodSandbox => ({
  config: { uid } as PodConfig,
  state: 'ready',
  address,
  ports: [],
  createdAtMs: 0,
});

describe('a driver that announces pods', () => {
  it('returns a sandbox only once it is announced, and announces each from an earlier run once', async () => {
    const told: string[] = [];
    const engine = {
      runPod: ({ uid }: PodConfig) => Promise.resolve(ok(sandbox(uid, '10.244.1.2'))),
      removePod: (uid: string) =>
        Promise.resolve(
          uid === 'old' ? failed(new SkeinError('unavailable', 'busy')) : ok(undefined),
        ),
      pods: () => Promise.resolve(ok([sandbox('old', '10.244.1.1'), sandbox('new', '10.244.1.2')])),
    } as unknown as ContainerDriver;
    const driver = createAnnouncingDriver(
      engine,
      (uid, addresses) => {
        told.push(`${uid} ${addresses.join()}`);
        return Promise.resolve(
          uid === 'refused' ? failed(new SkeinError('unavailable', 'no rules')) : ok(undefined),
        );
      },
      (uid) => told.push(`${uid} ended`),
    );
    assert.ok((await driver.runPod({ uid: 'new' } as PodConfig)).ok);
    const refused = await driver.runPod({ uid: 'refused' } as PodConfig);
    assert.equal(refused.ok ? '' : refused.error.message, 'no rules');
    await driver.pods();
    await driver.pods();
    assert.deepEqual(told, ['new 10.244.1.2', 'refused 10.244.1.2', 'old 10.244.1.1']);
    await driver.removePod('old');
    await driver.removePod('new');
    assert.deepEqual(told.slice(3), ['new ended']);
  });

  it('does not announce a pod again that is inspected while it is being removed', async () => {
    const told: string[] = [];
    const running = new Map([['a', sandbox('a', '10.244.1.1')]]);
    const engine = {
      pods: () => Promise.resolve(ok([...running.values()])),
      removePod: async (uid: string) => {
        await driver.pods();
        running.delete(uid);
        return ok(undefined);
      },
    } as unknown as ContainerDriver;
    const driver: ContainerDriver = createAnnouncingDriver(
      engine,
      (uid) => {
        told.push(uid);
        return Promise.resolve(ok(undefined));
      },
      (uid) => told.push(`${uid} ended`),
    );
    await driver.pods();
    await driver.removePod('a');
    assert.deepEqual(told, ['a', 'a ended']);
  });
});
