// Uses two drivers at one peer: the machine's engine, and plain processes for pods whose RuntimeClass asks for them.

import { ok, type Result } from '../../../../runtime/index.ts';
import type { ContainerDriver } from './container-driver.ts';
import { runCommand } from './run-command.ts';

/** Calls for a pod or container go to the driver that has it. */
export function createRoutingDriver(
  engine: ContainerDriver,
  processes: ContainerDriver,
): ContainerDriver {
  const owner = async <T>(
    ask: (driver: ContainerDriver) => Promise<Result<T>>,
  ): Promise<Result<T>> => {
    const result = await ask(processes);
    return result.ok || result.error.code !== 'not-found' ? result : ask(engine);
  };
  const both = async (
    ask: (driver: ContainerDriver) => Promise<Result<void>>,
  ): Promise<Result<void>> => {
    const [first, second] = await Promise.all([ask(processes), ask(engine)]);
    return first.ok ? second : first;
  };
  const all = async <T>(
    ask: (driver: ContainerDriver) => Promise<Result<readonly T[]>>,
  ): Promise<Result<readonly T[]>> => {
    const [first, second] = await Promise.all([ask(processes), ask(engine)]);
    if (!first.ok) return first;
    return second.ok ? ok([...first.value, ...second.value]) : second;
  };

  return {
    name: `${engine.name},${processes.name}`,
    capabilities: {
      addresses: processes.capabilities.addresses,
      tty: processes.capabilities.tty && engine.capabilities.tty,
      mounts: engine.capabilities.mounts,
    },
    ...(engine.images === undefined ? {} : { images: engine.images }),
    ...(engine.engine === undefined ? {} : { engine: engine.engine }),
    forHandler: (handler) => (handler === processes.name ? processes : engine),
    open: () => both((driver) => driver.open()),
    runPod: (config) =>
      (config.runtimeHandler === processes.name ? processes : engine).runPod(config),
    createContainer: (config) => owner((driver) => driver.createContainer(config)),
    startContainer: (id) => owner((driver) => driver.startContainer(id)),
    stopContainer: (id, graceMs) => owner((driver) => driver.stopContainer(id, graceMs)),
    resizeContainer: (id, resources, podCpuShares) =>
      owner((driver) => driver.resizeContainer(id, resources, podCpuShares)),
    removeContainer: (id) => owner((driver) => driver.removeContainer(id)),
    stopPod: (uid) => both((driver) => driver.stopPod(uid)),
    removePod: (uid) => both((driver) => driver.removePod(uid)),
    pods: () => all((driver) => driver.pods()),
    containers: (podUid) => all((driver) => driver.containers(podUid)),
    watch: (changed) => {
      const stops = [processes.watch(changed), engine.watch(changed)];
      return () => stops.forEach((stop) => stop());
    },
    watchSandboxes: (lost) => {
      const stops = [processes.watchSandboxes(lost), engine.watchSandboxes(lost)];
      return () => stops.forEach((stop) => stop());
    },
    exec: (id, options) => owner((driver) => driver.exec(id, options)),
    run: (id, command, limitMs) => owner((driver) => runCommand(driver, id, command, limitMs)),
    attach: (id, stdin) => owner((driver) => driver.attach(id, stdin)),
    ...(engine.connect === undefined ? {} : { connect: engine.connect }),
    ...(engine.freeze === undefined ? {} : { freeze: engine.freeze }),
    ...(engine.watchFreezes === undefined ? {} : { watchFreezes: engine.watchFreezes }),
    ...(engine.limitUsage && { limitUsage: engine.limitUsage }),
    ...(engine.networkUsage === undefined ? {} : { networkUsage: engine.networkUsage }),
    ...(engine.listeningPorts === undefined ? {} : { listeningPorts: engine.listeningPorts }),
    ...(engine.isClosingConnections && { isClosingConnections: engine.isClosingConnections }),
    usage: async () => (await Promise.all([processes.usage(), engine.usage()])).flat(),
    diskUsage: async (podUid) => {
      const used = [processes, engine].map(
        async (driver) => (await driver.diskUsage?.(podUid)) ?? 0,
      );
      // A driver without this pod returns 0.
      return (await Promise.all(used)).reduce((sum, bytes) => sum + bytes, 0);
    },
    wildcardListeners: async () =>
      (await Promise.all([processes.wildcardListeners(), engine.wildcardListeners()])).flat(),
    setDeadline: (...deadline) => owner((driver) => driver.setDeadline(...deadline)),
    close: async () => {
      await Promise.all([processes.close(), engine.close()]);
    },
  };
}
