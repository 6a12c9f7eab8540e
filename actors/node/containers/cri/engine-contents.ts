// Looks at all that a container engine holds, whichever peer made it: for the removal of Skein from a machine.

import { ok } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import { createCriClient } from './cri-client.ts';
import type { CriClient } from './cri-client.ts';
import { LABEL } from './sandbox-config.ts';

async function withClient<T>(socket: string, use: (client: CriClient) => Promise<T>): Promise<T> {
  const client = createCriClient(socket);
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** The ids of the peers that have pods in the engine. */
export const podOwners = (socket: string): Promise<Result<readonly string[]>> =>
  withClient(socket, async ({ call }) => {
    const pods = await call('ListPodSandbox', {});
    if (!pods.ok) return pods;
    return ok([...new Set(pods.value.items.flatMap(({ labels }) => labels[LABEL.owner] ?? []))]);
  });

/** Removes the images of pods, unless another program still has pods in the engine. Docker's images are not among them. */
export const removeImages = (socket: string): Promise<Result<void>> =>
  withClient(socket, async ({ call }) => {
    const pods = await call('ListPodSandbox', {});
    if (!pods.ok) return pods;
    if (pods.value.items.length > 0) return ok(undefined);
    const images = await call('ListImages', {});
    if (!images.ok) return images;
    for (const { id } of images.value.images) {
      const removed = await call('RemoveImage', { image: { image: id } });
      if (!removed.ok) return removed;
    }
    return ok(undefined);
  });
