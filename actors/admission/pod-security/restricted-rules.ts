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
  const wrong = ({ capabilities }: SecuritySettings): readonly string[] =>
    (capabilities?.add ?? []).filter((name) => name !== 'NET_BIND_SERVICE');
  const keeping = namesWhere(
    pod,
    ({ capabilities }) => capabilities?.drop?.includes('ALL') !== true,
  );
  const adding = namesWhere(pod, (settings) => wrong(settings).length > 0);
  const added = quoted(distinct(pod.containers.flatMap(({ settings }) => wrong(settings))));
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
  const wrong = (spec.volumes ?? []).filter((volume) => !SAFE_SOURCES.has(sourceOf(volume)));
  if (wrong.length === 0) return undefined;
  const use = wrong.length === 1 ? 'uses' : 'use';
  const types = counted('restricted volume type', distinct(wrong.map(sourceOf)));
  const names = counted(
    'volume',
    wrong.map(({ name }) => name),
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
  const silent = namesWhere(pod, (settings) => settings.runAsNonRoot === undefined);
  const who = counted('container', silent);
  const detail = `pod or ${who} must set securityContext.runAsNonRoot=true`;
  return silent.length === 0 ? undefined : { reason, detail };
};

export const runAsUser: Rule = (pod) => {
  const setters = settersOf(pod, (settings) => settings.runAsUser === 0);
  return setters === ''
    ? undefined
    : { reason: 'runAsUser=0', detail: `${setters} must not set runAsUser=0` };
};

export const someSeccompProfile: Rule = (pod) => {
  const wrong = seccompProfile(pod);
  if (wrong !== undefined || pod.settings.seccompProfile !== undefined) return wrong;
  const silent = namesWhere(pod, (settings) => settings.seccompProfile === undefined);
  const who = counted('container', silent);
  const detail = `pod or ${who} must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"`;
  return silent.length === 0 ? undefined : { reason: 'seccompProfile', detail };
};
