// Confines a pod's processes as far as this machine allows: their rights, their resources, their OOM score.

import { existsSync, readFileSync } from 'node:fs';
import { failed, ok, SkeinError, type Logger, type Result } from '../../../../runtime/index.ts';
import type { ContainerConfig, ContainerResources } from '../driver/container-config.ts';
import { mayLowerScore } from '../../../objects/containers/processes/oom-score.ts';
import { claimCgroup, findCgroup, forbidSwap, makeCgroup, limitCgroup } from '../keeper/cgroup.ts';
import { PODS_CGROUP } from '../manifest/pod-cgroup.ts';
import type { ProcessRights } from '../keeper/keeper-protocol.ts';
import { idConflict, privilegedGroupsIn } from './id-conflicts.ts';
import type { KeeperPod, Confinement } from './keeper-pod.ts';
import { instanceOf } from './pod-directory.ts';
import { rightsOf } from './process-rights.ts';

/** Errors: invalid, for rights that are impossible here. */
export type Confine = (config: ContainerConfig, pod: KeeperPod) => Result<Confinement>;

/** Logs once each setting that cannot be enforced. */
export function createConfinement(log: Logger, allPods: () => readonly KeeperPod[]): Confine {
  const warned = new Set<string>();
  const say = (what: string, why: string): void => {
    if (warned.has(what)) return;
    warned.add(what);
    log.warn('a pod setting is not enforced on this machine', { what, why });
  };
  let hasGroups: boolean | undefined;
  const tryGroups = (): boolean => {
    try {
      claimCgroup(PODS_CGROUP);
      return true;
    } catch (error) {
      say('CPU and memory limits', (error as Error).message);
      return false;
    }
  };

  return (config, pod) => {
    const granted = rightsOf(config.security ?? {}, pod.user());
    if (typeof granted === 'string') return failed(new SkeinError('invalid', granted));
    const conflict = conflictOf(granted.rights, pod, allPods());
    if (conflict !== undefined) return failed(new SkeinError('invalid', conflict));
    for (const field of granted.unmet) say(field, 'pods are processes of the machine itself');
    if (process.platform !== 'linux') return ok({ rights: granted.rights });
    const { resources = {} } = config;
    const { oomScoreAdjust = 0 } = resources;
    if (oomScoreAdjust < 0 && !mayLowerScore()) {
      say("oom_score_adj below the peer's own", 'this peer lacks CAP_SYS_RESOURCE');
    }
    hasGroups ??= tryGroups();
    const { cgroupParent: parent, cpuShares, forbidsSwap } = pod.sandbox().config;
    if (hasGroups && parent !== undefined && cpuShares !== undefined)
      limitCgroup(parent, { cpuShares });
    if (hasGroups && parent !== undefined && forbidsSwap === true) forbidSwap(parent);
    const path = `${parent}/${instanceOf(config.name, config.attempt)}`;
    return ok({
      rights: granted.rights,
      ...(hasGroups && parent !== undefined && { group: { path, resources } }),
      ...(resources.oomScoreAdjust !== undefined && { oomScoreAdjust }),
    });
  };
}

const GROUP_FILE = '/etc/group';

function conflictOf(
  rights: ProcessRights,
  pod: KeeperPod,
  all: readonly KeeperPod[],
): string | undefined {
  const own = pod.user();
  const { user, groups = [] } = rights;
  const isOwn = user?.uid === own?.uid && user?.gid === own?.gid && groups.length === 0;
  if (own === undefined || isOwn) return undefined;
  const { namespace } = pod.sandbox().config;
  const others = all
    .filter(
      (one) => one.sandbox().config.namespace !== namespace && one.sandbox().state === 'ready',
    )
    .flatMap((one) => one.rights());
  const text = existsSync(GROUP_FILE) ? readFileSync(GROUP_FILE, 'utf8') : '';
  return idConflict(rights, { own, others, privilegedGroups: privilegedGroupsIn(text) });
}

/** Changes the limits of a running instance, if it has a cgroup. */
export function reconfine(
  parent: string | undefined,
  instance: string,
  resources: ContainerResources,
  podCpuShares: number,
): Result<void> {
  const path = `${parent}/${instance}`;
  if (parent === undefined || findCgroup(path) === undefined) return ok(undefined);
  try {
    makeCgroup(path, resources);
    limitCgroup(parent, { cpuShares: podCpuShares });
    return ok(undefined);
  } catch (error) {
    return failed(new SkeinError('unavailable', (error as Error).message));
  }
}
