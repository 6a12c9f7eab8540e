// Finds the cgroups that an engine created for pods: by path (cgroupfs), or as systemd slices.

import { createSingleFlight, ok, runProgram, type Result } from '../../../../runtime/index.ts';
import {
  cpuWeightOf,
  findCgroup,
  forbidSwap,
  isUnified,
  limitCgroup,
  memoryKills,
  deleteCgroup,
} from '../keeper/cgroup.ts';
import type { PodLimits } from '../driver/pod-config.ts';
import { PODS_CGROUP, systemdPathOf, systemdSliceOf } from '../manifest/pod-cgroup.ts';
import type { CriClient } from './cri-client.ts';

const SYSTEMD_TIMEOUT_MS = 10_000;
/** The same timeout as for creating a pod sandbox. */
const NAME_TIMEOUT_MS = 120_000;

/** Cgroups are named by their path, as in `PodConfig`. */
export interface PodCgroups {
  /**
   * The engine's name for the cgroup of a new sandbox. The engine is asked again after a restart, which may change its
   * cgroup driver. Waits for an unresponsive engine, because a pod with a wrong cgroup name cannot start.
   */
  readonly name: (path: string | undefined) => Promise<Result<string | undefined>>;
  /** The name for the containers of an existing sandbox, which keeps the cgroup driver that it was created with. */
  readonly nameInUse: PodCgroups['name'];
  /** Sets the CPU weight of the pod's group, after the engine has created it. */
  readonly weigh: (path: string | undefined, cpuShares: number | undefined) => Promise<void>;
  /** Limits the pod's containers together. Call this before they start. */
  readonly limit: (path: string | undefined, limits: PodLimits) => Promise<void>;
  /** Keeps the pod out of swap. Call this after the engine has created the group, and before its containers start. */
  readonly forbidSwap: (path: string | undefined) => Promise<void>;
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

/** `find` returns the directory of a cgroup that exists. `engineRun` is that of the engine's follower. */
export function createPodCgroups(
  client: Pick<CriClient, 'call'>,
  find: (path: string) => string | undefined = findCgroup,
  engineRun: () => number | undefined = () => undefined,
): PodCgroups {
  const asking = createSingleFlight<Result<boolean>>();
  /** The number of OOM kills already reported, by cgroup path. */
  const reportedKills = new Map<string, number>();
  let known: { readonly run: number; readonly answer: Result<boolean> } | undefined;
  /** Many pods start at once and share one query; a caller with a longer timeout sends its own query. */
  const askSystemd = (limitMs?: number): Promise<Result<boolean>> =>
    asking(String(limitMs), async () => {
      const run = engineRun();
      if (known !== undefined && known.run === run) return known.answer;
      const answer = await usesSystemd(client, limitMs);
      if (answer.ok && run !== undefined) known = { run, answer };
      return answer;
    });
  const existing = (path: string): readonly string[] =>
    [path, systemdPathOf(path)].filter((one) => find(one) !== undefined);
  /** The cgroup that exists shows the pod's driver. If both or neither exist, the engine's current driver counts. */
  const hasSlice = async (path: string | undefined, limitMs?: number): Promise<Result<boolean>> => {
    const found = path === undefined ? [] : existing(path);
    return found.length === 1 ? ok(found[0] !== path) : askSystemd(limitMs);
  };
  const isSystemd = async (path: string): Promise<boolean> => {
    const result = await hasSlice(path);
    return result.ok && result.value;
  };
  const directoryOf = async (path: string): Promise<string> =>
    existing(path).length > 0 && (await isSystemd(path)) ? systemdPathOf(path) : path;
  return {
    name: async (path) => nameOf(path, await askSystemd(NAME_TIMEOUT_MS)),
    nameInUse: async (path) => nameOf(path, await hasSlice(path, NAME_TIMEOUT_MS)),
    weigh: async (path, cpuShares) => {
      if (path === undefined || cpuShares === undefined) return;
      if (!(await isSystemd(path))) limitCgroup(path, { cpuShares });
      else {
        const weight = `CPUWeight=${cpuWeightOf(cpuShares)}`;
        await systemctl('set-property', '--runtime', systemdSliceOf(path), weight);
      }
    },
    limit: async (path, limits) => {
      if (path === undefined) return;
      if (!(await isSystemd(path))) return void limitCgroup(path, limits);
      const { cpuQuotaUs, cpuPeriodUs = 1, memoryLimitBytes } = limits;
      const properties = [
        ...(cpuQuotaUs === undefined
          ? []
          : [`CPUQuota=${Math.ceil((100 * cpuQuotaUs) / cpuPeriodUs)}%`]),
        ...(memoryLimitBytes === undefined ? [] : [`MemoryMax=${memoryLimitBytes}`]),
      ];
      await systemctl('set-property', '--runtime', systemdSliceOf(path), ...properties);
    },
    forbidSwap: async (path) => {
      if (path === undefined) return;
      const group = await directoryOf(path);
      // systemd would undo a direct write with cgroup v2, and has no such property with v1.
      if (group === path || !isUnified()) return forbidSwap(group);
      await systemctl('set-property', '--runtime', systemdSliceOf(path), 'MemorySwapMax=0');
    },
    directory: async (path) => path && find(await directoryOf(path)),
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
      if (await isSystemd(path)) await systemctl('stop', systemdSliceOf(path));
      deleteCgroup(path);
    },
  };
}

/** With the systemd cgroup driver, containerd cannot start a pod without a parent cgroup. */
const nameOf = (path: string | undefined, isSlice: Result<boolean>): Result<string | undefined> =>
  isSlice.ok ? ok(isSlice.value ? systemdSliceOf(path ?? PODS_CGROUP) : path) : isSlice;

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
