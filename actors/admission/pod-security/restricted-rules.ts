// The additional rules of the Pod Security Standard `restricted`: pods get no privileges that they do not need.

import type { Volume } from 'kubernetes-types/core/v1.d.ts';
import { seccompProfile } from './baseline-rules.ts';
import { counted, distinct, namesWhere, quoted, settersOf } from './checked-pod.ts';
import type { Rule, SecuritySettings } from './checked-pod.ts';

export const allowPrivilegeEscalation: Rule = (pod) => {
  const names = namesWhere(pod, (settings) => settings.allowPrivilegeEscalation !== false);
  const detail = `${counted('container', names)} must set securityContext.allowPrivilegeEscalation=false`;
  return names.length === 0 ? undefined : { reason: 'allowPrivilegeEscalation != false', detail };
};

export const fewCapabilities: Rule = (pod) => {
  const violations = ({ capabilities }: SecuritySettings): readonly string[] =>
    (capabilities?.add ?? []).filter((name) => name !== 'NET_BIND_SERVICE');
  const keeping = namesWhere(
    pod,
    ({ capabilities }) => capabilities?.drop?.includes('ALL') !== true,
  );
  const adding = namesWhere(pod, (settings) => violations(settings).length > 0);
  const added = quoted(distinct(pod.containers.flatMap(({ settings }) => violations(settings))));
  const where = 'securityContext.capabilities';
  const details = [
    ...(keeping.length === 0
      ? []
      : [`${counted('container', keeping)} must set ${where}.drop=["ALL"]`]),
    ...(adding.length === 0
      ? []
      : [`${counted('container', adding)} must not include ${added} in ${where}.add`]),
  ];
  return details.length === 0
    ? undefined
    : { reason: 'unrestricted capabilities', detail: details.join('; ') };
};

const SAFE_SOURCES: ReadonlySet<string> = new Set(
  'configMap csi downwardAPI emptyDir ephemeral image persistentVolumeClaim projected secret'.split(
    ' ',
  ),
);

const sourceOf = (volume: Volume): string =>
  Object.keys(volume).find((field) => field !== 'name') ?? 'unknown';

export const volumes: Rule = ({ spec }) => {
  const violations = (spec.volumes ?? []).filter((volume) => !SAFE_SOURCES.has(sourceOf(volume)));
  if (violations.length === 0) return undefined;
  const use = violations.length === 1 ? 'uses' : 'use';
  const types = counted('restricted volume type', distinct(violations.map(sourceOf)));
  const names = counted(
    'volume',
    violations.map(({ name }) => name),
  );
  return { reason: 'restricted volume types', detail: `${names} ${use} ${types}` };
};

export const runAsNonRoot: Rule = (pod) => {
  const reason = 'runAsNonRoot != true';
  const setters = settersOf(pod, (settings) => settings.runAsNonRoot === false);
  if (setters !== '') {
    return { reason, detail: `${setters} must not set securityContext.runAsNonRoot=false` };
  }
  if (pod.settings.runAsNonRoot === true) return undefined;
  const unset = namesWhere(pod, (settings) => settings.runAsNonRoot === undefined);
  const containers = counted('container', unset);
  const detail = `pod or ${containers} must set securityContext.runAsNonRoot=true`;
  return unset.length === 0 ? undefined : { reason, detail };
};

export const runAsUser: Rule = (pod) => {
  const setters = settersOf(pod, (settings) => settings.runAsUser === 0);
  return setters === ''
    ? undefined
    : { reason: 'runAsUser=0', detail: `${setters} must not set runAsUser=0` };
};

export const someSeccompProfile: Rule = (pod) => {
  const violations = seccompProfile(pod);
  if (violations !== undefined || pod.settings.seccompProfile !== undefined) return violations;
  const unset = namesWhere(pod, (settings) => settings.seccompProfile === undefined);
  const containers = counted('container', unset);
  const detail = `pod or ${containers} must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"`;
  return unset.length === 0 ? undefined : { reason: 'seccompProfile', detail };
};
