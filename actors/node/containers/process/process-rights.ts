// Decides a process's user and rights from the container's manifest, and reports what this machine cannot do. Pure.
//
// If a container needs more rights than it can have here, it is refused. If the machine cannot take away certain
// rights, this is only reported once: most of these settings are precautions of images, and a process that is not root
// has few of these rights anyway.

import type { PodUser } from '../volumes/volume-disk.ts';
import type { ContainerSecurity } from '../driver/container-config.ts';
import type { ProcessRights } from '../keeper/keeper-protocol.ts';

export interface GrantedRights {
  readonly rights: ProcessRights;
  /** The fields that are not enforced. */
  readonly unmet: readonly string[];
}

/**
 * A capability that is not needed: processes of one user may trace each other without it. `kubectl debug` always
 * requests it.
 */
const NEEDLESS = 'SYS_PTRACE';

/**
 * `podUser` is undefined when all pods run as the peer's own user. A string result explains why the container cannot
 * run.
 */
export function rightsOf(
  security: ContainerSecurity,
  podUser: PodUser | undefined,
): GrantedRights | string {
  const { user, group, supplementalGroups = [], addedCapabilities = [] } = security;
  const [asked] = [
    security.isPrivileged === true ? 'privileged' : undefined,
    addedCapabilities.some((name) => name !== NEEDLESS) ? 'capabilities.add' : undefined,
    user === 0 ? 'runAsUser: 0' : undefined,
    group === 0 || supplementalGroups.includes(0) ? 'the group 0' : undefined,
  ].filter((one) => one !== undefined);
  if (asked !== undefined) {
    return `securityContext asks for ${asked}: this peer runs pods as processes of the machine, and never as root`;
  }
  const unmet = [
    security.hasReadOnlyRoot === true ? 'readOnlyRootFilesystem' : undefined,
    security.seccomp !== undefined && security.seccomp !== 'unconfined'
      ? 'seccompProfile'
      : undefined,
  ].filter((one) => one !== undefined);
  const hasNoNewPrivileges = security.hasNoNewPrivileges === true;
  if (podUser === undefined) {
    const fixed = [
      user === undefined ? undefined : 'runAsUser',
      group === undefined ? undefined : 'runAsGroup',
      supplementalGroups.length === 0 ? undefined : 'supplementalGroups',
    ].filter((one) => one !== undefined);
    return { rights: { hasNoNewPrivileges }, unmet: [...unmet, ...fixed] };
  }
  const ids = { uid: user ?? podUser.uid, gid: group ?? podUser.gid };
  // Any user of the pod may use its directory.
  const groups =
    ids.gid === podUser.gid ? supplementalGroups : [podUser.gid, ...supplementalGroups];
  return { rights: { user: ids, groups, hasNoNewPrivileges }, unmet };
}
