// Computes a container's user and privileges from its `securityContext` and the pod's. Pure.

import type { Container, PodSecurityContext, SecurityContext } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { qualifiedName } from '../../../kinds/meta/meta.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { APPARMOR_ANNOTATION, notedProfile } from '../../../kinds/pod/apparmor-annotation.ts';
import type { ContainerSecurity, SelinuxLabel } from '../driver/container-config.ts';
import type { HeldImage } from '../../../objects/images/image-store.ts';
import type { PodSecurity } from '../driver/pod-config.ts';
import { containersOf } from '../pod/pod-state.ts';

/** The directory of the machine's seccomp profiles for pods. */
const SECCOMP_DIRECTORY = '/var/lib/skein/seccomp';

/**
 * The security settings that the sandbox needs for all of the pod's containers. Undefined if the pod sets none of them.
 */
export function podSecurityOf(pod: Stored<'Pod'>): PodSecurity | undefined {
  // This field exists since Kubernetes 1.31, and is missing in the type declarations.
  const whole: PodSecurityContext & { readonly supplementalGroupsPolicy?: string } =
    pod.spec?.securityContext ?? {};
  const isPrivileged = containersOf(pod).some(
    ({ role, spec }) => role !== 'ephemeral' && spec.securityContext?.privileged === true,
  );
  const security: PodSecurity = {
    ...(isPrivileged && { isPrivileged }),
    ...(whole.seLinuxOptions && { selinux: selinuxOf(whole.seLinuxOptions) }),
    ...(whole.supplementalGroupsPolicy === 'Strict' && { hasOnlyNamedGroups: true }),
  };
  return Object.keys(security).length === 0 ? undefined : security;
}

/**
 * `image` is undefined when the driver runs programs of the machine and chooses their users. Errors: invalid; the
 * message is shown with the reason CreateContainerConfigError.
 */
export function securityOf(
  pod: Stored<'Pod'>,
  container: Container,
  image: Pick<HeldImage, 'user'> | undefined,
): Result<ContainerSecurity> {
  const whole = pod.spec?.securityContext ?? {};
  const own = container.securityContext ?? {};
  const user = own.runAsUser ?? whole.runAsUser;
  const problem = (own.runAsNonRoot ?? whole.runAsNonRoot) === true && rootProblem(user, image);
  if (typeof problem === 'string') {
    const where = `(pod: "${qualifiedName(pod)}", container: ${container.name})`;
    return failed(new SkeinError('invalid', `${problem} ${where}`));
  }
  const group = own.runAsGroup ?? whole.runAsGroup;
  const seccomp = seccompOf(own.seccompProfile ?? whole.seccompProfile);
  const apparmor = apparmorOf(pod, container);
  const selinux = own.seLinuxOptions ?? whole.seLinuxOptions;
  const { add = [], drop = [] } = own.capabilities ?? {};
  return ok({
    ...userOf(user, group, image),
    ...(group !== undefined && { group }),
    supplementalGroups: groupsOf(whole),
    isPrivileged: own.privileged === true,
    hasReadOnlyRoot: own.readOnlyRootFilesystem === true,
    hasNoNewPrivileges: own.allowPrivilegeEscalation === false,
    addedCapabilities: add.map(capability),
    droppedCapabilities: drop.map(capability),
    ...(seccomp !== undefined && { seccomp }),
    ...(apparmor !== undefined && { apparmor }),
    ...(selinux !== undefined && { selinux: selinuxOf(selinux) }),
    ...(own.procMount === 'Unmasked' && { seesWholeProc: true }),
  });
}

/** Explains why a container with runAsNonRoot would or might run as root; false when it does not. */
function rootProblem(
  user: number | undefined,
  image: Pick<HeldImage, 'user'> | undefined,
): string | false {
  if (user !== undefined) return user === 0 && "container's runAsUser breaks non-root policy";
  if (image === undefined) return false;
  if (typeof image.user === 'string') {
    return `container has runAsNonRoot and image has non-numeric user (${image.user}), cannot verify user is non-root`;
  }
  return (image.user ?? 0) === 0 && 'container has runAsNonRoot and image will run as root';
}

/** Engines accept a group only together with a user; without one, the image's user is given. */
function userOf(
  user: number | undefined,
  group: number | undefined,
  image: Pick<HeldImage, 'user'> | undefined,
): Pick<ContainerSecurity, 'user' | 'userName'> {
  if (user !== undefined) return { user };
  if (group === undefined || image === undefined) return {};
  return typeof image.user === 'string' ? { userName: image.user } : { user: image.user ?? 0 };
}

/** Each container is also a member of the group that owns the pod's volumes. */
function groupsOf({ supplementalGroups = [], fsGroup }: PodSecurityContext): readonly number[] {
  return [...new Set([...supplementalGroups, ...(fsGroup === undefined ? [] : [fsGroup])])];
}

const capability = (name: string): string => name.toUpperCase().replace(/^CAP_/, '');

function seccompOf(profile: SecurityContext['seccompProfile']): ContainerSecurity['seccomp'] {
  switch (profile?.type) {
    case 'RuntimeDefault':
      return 'runtime-default';
    case 'Unconfined':
      return 'unconfined';
    case 'Localhost':
      return { path: `${SECCOMP_DIRECTORY}/${profile.localhostProfile ?? ''}` };
    default:
      return undefined;
  }
}

/**
 * The AppArmor profile: from the container's securityContext, else from its annotation, else from the pod's
 * securityContext.
 */
function apparmorOf(pod: Stored<'Pod'>, container: Container): ContainerSecurity['apparmor'] {
  const noted = pod.metadata.annotations?.[`${APPARMOR_ANNOTATION}${container.name}`];
  const profile =
    container.securityContext?.appArmorProfile ??
    notedProfile(noted) ??
    pod.spec?.securityContext?.appArmorProfile;
  switch (profile?.type) {
    case 'RuntimeDefault':
      return 'runtime-default';
    case 'Unconfined':
      return 'unconfined';
    case 'Localhost':
      return { name: profile.localhostProfile ?? '' };
    default:
      return undefined;
  }
}

const selinuxOf = ({
  user,
  role,
  type,
  level,
}: NonNullable<SecurityContext['seLinuxOptions']>): SelinuxLabel => ({
  ...(user !== undefined && { user }),
  ...(role !== undefined && { role }),
  ...(type !== undefined && { type }),
  ...(level !== undefined && { level }),
});
