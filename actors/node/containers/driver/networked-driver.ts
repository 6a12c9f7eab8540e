// Wraps a driver so that pods with an address of their own wait until this machine has a network for them.

import type { Result } from '../../../../runtime/index.ts';
import type { ContainerDriver } from './container-driver.ts';

/** `pass` resolves once the machine has a pod network. */
export function createNetworkedDriver(
  driver: ContainerDriver,
  pass: () => Promise<Result<void>>,
): ContainerDriver {
  const { forHandler } = driver;
  return {
    ...driver,
    ...(forHandler && {
      forHandler: (handler) => createNetworkedDriver(forHandler(handler), pass),
    }),
    runPod: async (config) => {
      const engine = forHandler?.(config.runtimeHandler) ?? driver;
      // Processes have no network of their own.
      const needsNone = engine.images === undefined || config.namespaces?.network === 'node';
      const passed = needsNone ? undefined : await pass();
      return passed?.ok === false ? passed : driver.runPod(config);
    },
  };
}
