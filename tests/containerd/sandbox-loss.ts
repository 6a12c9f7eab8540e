// Ways in which a pod loses its sandbox while its peer lives, done behind the peer's back.

import assert from 'node:assert/strict';
import { createCriClient, type CriClient } from '../../actors/node/containers/cri/cri-client.ts';
import { killContained } from '../../actors/node/containers/cri/fence/pod-processes.ts';
import { LABEL } from '../../actors/node/containers/cri/sandbox-config.ts';
import type { Machine } from './machine.ts';
import { eventually } from '../until.ts';

async function withSandboxes(
  { socket }: Machine,
  uid: string,
  act: (engine: CriClient, ids: readonly string[]) => Promise<void>,
): Promise<void> {
  const engine = createCriClient(socket);
  const filter = { labelSelector: { [LABEL.podUid]: uid } };
  const listed = await engine.call('ListPodSandbox', { filter });
  assert.ok(listed.ok);
  await act(
    engine,
    listed.value.items.map(({ id }) => id),
  );
  engine.close();
}

/** Its first process is killed; the pod's containers run on. */
export const killSandbox = (machine: Machine, uid: string): Promise<void> =>
  withSandboxes(machine, uid, async (_engine, ids) => assert.ok(await killContained(ids)));

/** As somebody does with `crictl stopp` and `crictl rmp`. */
export const removeSandbox = (machine: Machine, uid: string): Promise<void> =>
  withSandboxes(machine, uid, async (engine, ids) => {
    for (const podSandboxId of ids) {
      assert.ok((await engine.call('StopPodSandbox', { podSandboxId })).ok);
      // The peer reacts to the stop, and the engine refuses a removal while the peer works on the same containers.
      await eventually(
        () => engine.call('RemovePodSandbox', { podSandboxId }),
        ({ ok }) => ok,
      );
    }
  });
