// Wraps a driver for single writers: starts such a pod only with a deadline, and gives it a fencing token for its
// storage.

import { failed, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { ContainerConfig } from '../driver/container-config.ts';
import type { ContainerDriver } from '../driver/container-driver.ts';

/**
 * An environment variable of single writers, with a higher value for each successor. Storage that refuses lower values
 * than it has seen is safe even from a writer that no clock could stop.
 */
const FENCING_TOKEN = 'SKEIN_FENCING_TOKEN';

/** `guard` resolves once this pod may start. */
export function createFencedDriver(
  driver: ContainerDriver,
  guard: (uid: string) => Promise<Result<void>>,
): ContainerDriver {
  /**
   * Each container's pod and fencing token, as of its creation by this run of the peer. Later data from the store may
   * already describe the pod's successor.
   */
  const made = new Map<string, Pick<ContainerConfig, 'podUid' | 'fencingToken'>>();
  const fence = (engine: ContainerDriver): ContainerDriver => {
    const { forHandler } = engine;
    return {
      ...engine,
      ...(forHandler && { forHandler: (handler) => fence(forHandler(handler)) }),
      createContainer: async (config) => {
        const created = await engine.createContainer(withToken(config));
        const { podUid, fencingToken } = config;
        if (created.ok) made.set(created.value, { podUid, fencingToken });
        return created;
      },
      startContainer: async (id) => {
        const container = made.get(id);
        if (container === undefined) {
          const sentence = `container ${id} was created before this peer restarted: it must be created again before it starts`;
          return failed(new SkeinError('not-found', sentence));
        }
        const guarded =
          container.fencingToken === undefined ? undefined : await guard(container.podUid);
        return guarded?.ok === false ? guarded : engine.startContainer(id);
      },
      removeContainer: (id) => {
        made.delete(id);
        return engine.removeContainer(id);
      },
      removePod: (uid) => {
        for (const [id, { podUid }] of made) if (podUid === uid) made.delete(id);
        return engine.removePod(uid);
      },
    };
  };
  return fence(driver);
}

const withToken = (config: ContainerConfig): ContainerConfig =>
  config.fencingToken === undefined
    ? config
    : {
        ...config,
        environment: { ...config.environment, [FENCING_TOKEN]: config.fencingToken },
      };
