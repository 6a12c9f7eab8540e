// Validates the security settings of a pod and its containers: users, groups, profiles, sysctls.

import type { PodSpec, SecurityContext, Sysctl } from 'kubernetes-types/core/v1.d.ts';
import { duplicate, forbidden, invalid, required, type FieldError } from '../rules/field-errors.ts';
import { oneOf, within } from '../rules/field-rules.ts';
import { validateDescending } from './path-validation.ts';
import { firstIndex } from '../values/first-index.ts';

type Errors = readonly FieldError[];

const ID_LIMIT = 2_147_483_647;

/** Validates the id of a user or group. */
const validateId = (path: string, id: number | undefined): Errors => within(path, id, 0, ID_LIMIT);

interface Profile {
  readonly type: string;
  readonly localhostProfile?: string;
}

/** Validates a seccomp or AppArmor profile. A profile of type Localhost is a file on the node. */
function validateProfile(path: string, profile: Profile | undefined): Errors {
  if (profile === undefined) return [];
  const { type, localhostProfile: file } = profile;
  const at = `${path}.localhostProfile`;
  if (type === 'Localhost') {
    return file === undefined
      ? [required(at, 'must be set when type is Localhost')]
      : validateDescending(at, file);
  }
  return [
    ...oneOf(`${path}.type`, type, ['Localhost', 'RuntimeDefault', 'Unconfined']),
    ...(file === undefined ? [] : [invalid(at, file, 'can only be set when type is Localhost')]),
  ];
}

/** Fields of newer Kubernetes releases, which the type declarations lack. */
interface Newer {
  readonly appArmorProfile?: Profile;
  readonly supplementalGroupsPolicy?: string;
  readonly seLinuxChangePolicy?: string;
}

export function validatePodSecurity(spec: Readonly<PodSpec>, path: string): Errors {
  const at = `${path}.securityContext`;
  const context: NonNullable<PodSpec['securityContext']> & Newer = spec.securityContext ?? {};
  return [
    ...validateId(`${at}.fsGroup`, context.fsGroup),
    ...validateId(`${at}.runAsUser`, context.runAsUser),
    ...validateId(`${at}.runAsGroup`, context.runAsGroup),
    ...(context.supplementalGroups ?? []).flatMap((id, i) =>
      validateId(`${at}.supplementalGroups[${i}]`, id),
    ),
    ...validateSysctls(context.sysctls ?? [], `${at}.sysctls`),
    ...oneOf(`${at}.fsGroupChangePolicy`, context.fsGroupChangePolicy, [
      'Always',
      'OnRootMismatch',
    ]),
    ...oneOf(`${at}.supplementalGroupsPolicy`, context.supplementalGroupsPolicy, [
      'Merge',
      'Strict',
    ]),
    ...oneOf(`${at}.seLinuxChangePolicy`, context.seLinuxChangePolicy, [
      'MountOption',
      'Recursive',
    ]),
    ...validateProfile(`${at}.seccompProfile`, context.seccompProfile),
    ...validateProfile(`${at}.appArmorProfile`, context.appArmorProfile),
    ...validateHostNamespaces(spec, path),
  ];
}

function validateHostNamespaces(spec: Readonly<PodSpec>, path: string): Errors {
  const errors: FieldError[] = [];
  if (spec.shareProcessNamespace === true && spec.hostPID === true) {
    const detail = 'ShareProcessNamespace and HostPID cannot both be enabled';
    errors.push(invalid(`${path}.securityContext.shareProcessNamespace`, true, detail));
  }
  if (spec.hostUsers !== false) return errors;
  const shared = (['hostNetwork', 'hostPID', 'hostIPC'] as const).filter((name) => spec[name]);
  return [
    ...errors,
    ...shared.map((name) => forbidden(`${path}.${name}`, 'when `hostUsers` is false')),
  ];
}

const SYSCTL = /^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[./])*([a-z0-9][-_a-z0-9]*)?[a-z0-9]$/;
const SYSCTL_LENGTH = 253;

function validateSysctls(sysctls: readonly Sysctl[], path: string): Errors {
  const names = sysctls.map(({ name }) => name);
  return names.flatMap((name, i) => {
    const at = `${path}[${i}].name`;
    if (name === '') return [required(at)];
    if (name.length > SYSCTL_LENGTH || !SYSCTL.test(name)) {
      const detail = `must have at most ${SYSCTL_LENGTH} characters and match regex ${SYSCTL.source}`;
      return [invalid(at, name, detail)];
    }
    return firstIndex(names, name) === i ? [] : [duplicate(at, name)];
  });
}

export function validateContainerSecurity(
  context: Readonly<SecurityContext & Newer> | undefined,
  path: string,
): Errors {
  if (context === undefined) return [];
  const { privileged, allowPrivilegeEscalation, capabilities } = context;
  const errors = [
    ...validateId(`${path}.runAsUser`, context.runAsUser),
    ...validateId(`${path}.runAsGroup`, context.runAsGroup),
    ...oneOf(`${path}.procMount`, context.procMount, ['Default', 'Unmasked']),
    ...validateProfile(`${path}.seccompProfile`, context.seccompProfile),
    ...validateProfile(`${path}.appArmorProfile`, context.appArmorProfile),
  ];
  if (allowPrivilegeEscalation !== false) return errors;
  const cannot = 'cannot set `allowPrivilegeEscalation` to false and';
  if (privileged === true) {
    errors.push(invalid(path, context, `${cannot} \`privileged\` to true`));
  }
  if (capabilities?.add?.includes('CAP_SYS_ADMIN') === true) {
    errors.push(invalid(path, context, `${cannot} \`capabilities.Add\` CAP_SYS_ADMIN`));
  }
  return errors;
}
