// Finds the cgroups that an engine created for pods: by path (cgroupfs), or as systemd slices.

import { createSingleFlight, ok, runProgram, type Result } from '../../../../runtime/index.ts';
import {
  cpuWeightOf,
  findCgroup,
  memoryKills,
  deleteCgroup,
  setCgroupWeight,
} from '../keeper/cgroup.ts';
import { PODS_CGROUP, systemdPathOf, systemdSliceOf } from '../manifest/pod-cgroup.ts';
import type { CriClient } from './cri-client.ts';

const SYSTEMD_TIMEOUT_MS = 10_000;
/** The same timeout as for creating a pod sandbox. */
const NAME_TIMEOUT_MS = 120_000;

/** Cgroups are named by their path, as in `PodConfig`. */
export interface PodCgroups {
  /**
   * The engine's name for the cgroup. Waits for an unresponsive engine, because a pod with a wrong cgroup name cannot
   * start.
   */
  readonly name: (path: string | undefined) => Promise<Result<string | undefined>>;
  /** Sets the CPU weight of the pod's group, after the engine has created it. */
  readonly weigh: (path: string | undefined, cpuShares: number | undefined) => Promise<void>;
  /** The cgroup's directory; undefined if there is none, as when the engine runs on another machine. */
  readonly directory: (path: string | undefined) => Promise<string | undefined>;
  /**
   * Whether the kernel has OOM-killed a process of the cgroup since the last call. The pod's cgroup is used, because
   * the container's own may be deleted before the engine reads it, especially with systemd.
   */
  readonly ranOutOfMemory: (path: string | undefined) => Promise<boolean>;
  /** Call this when the pod's containers are gone, because engines do not delete the pod's parent cgroup. */
  readonly remove: (path: string | undefined) => Promise<void>;
}

export function createPodCgroups(client: Pick<CriClient, 'call'>): PodCgroups {
  let known: boolean | undefined;
  const asking = createSingleFlight<Result<boolean>>();
  /** The number of OOM kills already reported, by cgroup path. */
  const reportedKills = new Map<string, number>();
  /** Many pods start at once and share one query; a caller with a longer timeout sends its own query. */
  const askSystemd = async (limitMs?: number): Promise<Result<boolean>> => {
    if (known !== undefined) return ok(known);
    const result = await asking(String(limitMs), () => usesSystemd(client, limitMs));
    if (result.ok) known = result.value;
    return result;
  };
  const isSystemd = async (): Promise<boolean> => {
    const result = await askSystemd();
    return result.ok && result.value;
  };
  const directoryOf = async (path: string): Promise<string> =>
    (await isSystemd()) ? systemdPathOf(path) : path;
  return {
    name: async (path) => {
      const result = await askSystemd(NAME_TIMEOUT_MS);
      if (!result.ok) return result;
      // With the systemd cgroup driver, containerd cannot start a pod without a parent cgroup.
      return ok(result.value ? systemdSliceOf(path ?? PODS_CGROUP) : path);
    },
    weigh: async (path, cpuShares) => {
      if (path === undefined || cpuShares === undefined) return;
      if (!(await isSystemd())) setCgroupWeight(path, cpuShares);
      else {
        const weight = `CPUWeight=${cpuWeightOf(cpuShares)}`;
        await systemctl('set-property', '--runtime', systemdSliceOf(path), weight);
      }
    },
    directory: async (path) => path && findCgroup(await directoryOf(path)),
    ranOutOfMemory: async (path) => {
      if (path === undefined) return false;
      const kills = memoryKills(await directoryOf(path));
      const before = reportedKills.get(path) ?? 0;
      reportedKills.set(path, kills);
      return kills > before;
    },
    remove: async (path) => {
      if (path === undefined) return;
      reportedKills.delete(path);
      // systemd keeps a slice until it is stopped explicitly.
      if (await isSystemd()) await systemctl('stop', systemdSliceOf(path));
      else deleteCgroup(path);
    },
  };
}

async function usesSystemd(
  { call }: Pick<CriClient, 'call'>,
  limitMs?: number,
): Promise<Result<boolean>> {
  const result = await call('RuntimeConfig', {}, limitMs);
  if (result.ok) return ok(result.value.linux?.cgroupDriver === 'SYSTEMD');
  if (result.error.code !== 'unsupported') return result;
  // Engines before containerd 2 return their whole configuration instead.
  const status = await call('Status', { verbose: true }, limitMs);
  if (!status.ok) return status;
  return ok(/"systemdCgroup":\s*true/i.test(Object.values(status.value.info).join('\n')));
}

/**
 * A peer in a container may have no access to systemd. Then cgroups keep their default CPU weight, and empty slices are
 * not removed.
 */
async function systemctl(...args: readonly string[]): Promise<void> {
  await runProgram('systemctl', args, { timeoutMs: SYSTEMD_TIMEOUT_MS });
}
