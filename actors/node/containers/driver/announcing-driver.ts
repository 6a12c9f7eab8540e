// Wraps a driver to announce a pod's addresses before it has containers, and its removal. Listeners can delay the
// containers' start.

import type { Result } from '../../../../runtime/index.ts';
import { addressesOf, type ContainerDriver, type PodSandbox } from './container-driver.ts';

/** Resolves once containers may start at these addresses, or with an error that explains why they may not. */
export type Announce = (uid: string, addresses: readonly string[]) => Promise<Result<void>>;

/** `listed` is called each time the engine has listed its pods. */
export function createAnnouncingDriver(
  driver: ContainerDriver,
  announce: Announce,
  ended: (uid: string) => void,
  listed: () => void = () => undefined,
): ContainerDriver {
  const lastAnnounced = new Map<string, string>();
  /** The machine's addresses do not belong to the pod. */
  const ownAddresses = (pod: PodSandbox): readonly string[] =>
    pod.config.namespaces?.network === 'node' ? [] : addressesOf(pod);
  const announcePod = (pod: PodSandbox): Promise<Result<void>> => {
    const { uid } = pod.config;
    const addresses = ownAddresses(pod);
    lastAnnounced.set(uid, addresses.join());
    return announce(uid, addresses);
  };
  const wrap = (engine: ContainerDriver): ContainerDriver => {
    const { forHandler } = engine;
    return {
      ...engine,
      ...(forHandler && { forHandler: (handler) => wrap(forHandler(handler)) }),
      runPod: async (config) => {
        const made = await engine.runPod(config);
        const announced = made.ok ? await announcePod(made.value) : made;
        return announced.ok ? made : announced;
      },
      pods: async () => {
        const found = await engine.pods();
        // Pods from an earlier run of this peer already have containers.
        for (const pod of found.ok ? found.value : []) {
          const isNew = lastAnnounced.get(pod.config.uid) !== ownAddresses(pod).join();
          if (pod.state === 'ready' && isNew) void announcePod(pod);
        }
        if (found.ok) listed();
        return found;
      },
      removePod: async (uid) => {
        const removed = await engine.removePod(uid);
        if (!removed.ok) return removed;
        // The entry is deleted only after the removal. Until then the engine may still list the pod, which would be
        // announced again.
        lastAnnounced.delete(uid);
        ended(uid);
        return removed;
      },
    };
  };
  return wrap(driver);
}
