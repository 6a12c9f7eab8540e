// Warns of pod settings that are valid but probably a mistake, or deprecated. Also for pod templates. Pure.

import type { PodSpec, PodTemplateSpec, AppArmorProfile } from 'kubernetes-types/core/v1.d.ts';
import { addressWarnings } from './address-warnings.ts';
import { fractionWarnings } from './amount-warnings.ts';
import { APPARMOR_ANNOTATION, notedProfile } from '../pod/apparmor-annotation.ts';
import { containersOf, containerWarnings } from './container-warnings.ts';
import {
  annotationWarnings,
  labelAt,
  labelNamed,
  preferenceWarnings,
  termWarnings,
  type Warnings,
} from './deprecated-names.ts';
import { volumeWarnings } from './volume-warnings.ts';
import { firstIndex } from '../values/first-index.ts';

const SYSCTLS = 'non-functional in v1.11+; use the "sysctls" field instead';
const SECCOMP = 'non-functional in v1.27+; use the "seccompProfile" field instead';

const ANNOTATIONS: Readonly<Record<string, string>> = {
  'scheduler.alpha.kubernetes.io/critical-pod':
    'non-functional in v1.16+; use the "priorityClassName" field instead',
  'security.alpha.kubernetes.io/sysctls': SYSCTLS,
  'security.alpha.kubernetes.io/unsafe-sysctls': SYSCTLS,
};

const NO_SELECTOR = 'a null labelSelector results in matching no pod';

function placementWarnings(spec: PodSpec, path: string): Warnings {
  const { nodeSelector = {}, affinity = {}, topologySpreadConstraints = [] } = spec;
  const { nodeAffinity: nodes } = affinity;
  const required = 'requiredDuringSchedulingIgnoredDuringExecution';
  const preferred = 'preferredDuringSchedulingIgnoredDuringExecution';
  const terms = nodes?.[required]?.nodeSelectorTerms ?? [];
  const at = `${path}.affinity.nodeAffinity`;
  const pods = (['podAffinity', 'podAntiAffinity'] as const).flatMap((kind) => [
    ...(affinity[kind]?.[required] ?? []).map((term, i) => ({
      term,
      field: `${path}.affinity.${kind}.${required}[${i}]`,
    })),
    ...(affinity[kind]?.[preferred] ?? []).map(({ podAffinityTerm: term }, i) => ({
      term,
      field: `${path}.affinity.${kind}.${preferred}[${i}].podAffinityTerm`,
    })),
  ]);
  return [
    ...Object.keys(nodeSelector).flatMap((key) => labelAt(key, `${path}.nodeSelector[${key}]`)),
    ...terms.flatMap((term, i) => termWarnings(term, `${at}.${required}.nodeSelectorTerms[${i}]`)),
    ...(nodes?.[preferred] ?? []).flatMap(({ preference }, i) =>
      preferenceWarnings(preference, `${at}.${preferred}[${i}].preference`),
    ),
    ...topologySpreadConstraints.flatMap(({ topologyKey, labelSelector }, i) => {
      const field = `${path}.topologySpreadConstraints[${i}]`;
      const missing = labelSelector === undefined ? [`${field}.labelSelector: ${NO_SELECTOR}`] : [];
      return [...labelNamed(topologyKey, `${field}.topologyKey`), ...missing];
    }),
    ...pods.flatMap(({ term, field }) =>
      term.labelSelector === undefined ? [`${field}.labelSelector: ${NO_SELECTOR}`] : [],
    ),
  ];
}

/** If two items have the same name, the warning is about the second one. */
const repeated = (
  names: readonly string[],
  describe: (name: string, i: number) => string,
): Warnings => names.flatMap((name, i) => (firstIndex(names, name) < i ? [describe(name, i)] : []));

function seccompWarnings({ metadata }: PodTemplateSpec, spec: PodSpec, path: string): Warnings {
  if (metadata?.annotations === undefined) return [];
  const without = containersOf(spec, '').filter(
    ({ container }) => container.securityContext?.seccompProfile === undefined,
  );
  const names = [
    ...(spec.securityContext?.seccompProfile === undefined
      ? ['seccomp.security.alpha.kubernetes.io/pod']
      : []),
    ...without.map(
      ({ container }) => `container.seccomp.security.alpha.kubernetes.io/${container.name}`,
    ),
  ];
  const messages = Object.fromEntries(names.map((name) => [name, SECCOMP]));
  return annotationWarnings(metadata.annotations, path, messages);
}

const isSame = (one: AppArmorProfile | undefined, other: AppArmorProfile | undefined): boolean =>
  one?.type === other?.type && one?.localhostProfile === other?.localhostProfile;

/**
 * An annotation causes no warning if the container sets the field too, or if the annotation matches the pod's field.
 */
function appArmorWarnings({ metadata, spec }: PodTemplateSpec, path: string): Warnings {
  const annotations = metadata?.annotations;
  if (annotations === undefined) return [];
  const own = spec?.securityContext?.appArmorProfile;
  return containersOf(spec!, '').flatMap(({ container }) => {
    const name = `${APPARMOR_ANNOTATION}${container.name}`;
    const isFine =
      container.securityContext?.appArmorProfile !== undefined ||
      (own !== undefined && isSame(notedProfile(annotations[name]), own));
    const why = 'deprecated since v1.30; use the "appArmorProfile" field instead';
    return isFine ? [] : annotationWarnings(annotations, path, { [name]: why });
  });
}

/** `prefix` is empty for a pod, and `spec.template.` for a template. */
export function podWarnings(pod: PodTemplateSpec | undefined, prefix = ''): Warnings {
  const spec = pod?.spec;
  if (pod === undefined || spec === undefined) return [];
  const path = `${prefix}spec`;
  const annotations = `${prefix}metadata.annotations`;
  const { hostAliases = [], imagePullSecrets = [] } = spec;
  const secrets = imagePullSecrets.map(({ name = '' }) => name);
  return [
    ...placementWarnings(spec, path),
    ...annotationWarnings(pod.metadata?.annotations, annotations, ANNOTATIONS),
    ...volumeWarnings(spec.volumes ?? [], `${path}.volumes`),
    ...repeated(
      hostAliases.map(({ ip = '' }) => ip),
      (ip, i) => `${path}.hostAliases[${i}].ip: duplicate ip "${ip}"`,
    ),
    ...repeated(
      secrets,
      (name, i) => `${path}.imagePullSecrets[${i}].name: duplicate name "${name}"`,
    ),
    ...secrets.flatMap((name, i) =>
      name === '' ? [`${path}.imagePullSecrets[${i}].name: invalid empty name ""`] : [],
    ),
    ...fractionWarnings(spec.overhead, `${path}.overhead`),
    ...seccompWarnings(pod, spec, annotations),
    ...appArmorWarnings(pod, annotations),
    ...containerWarnings(spec, path),
    ...(spec.dnsConfig?.nameservers ?? []).flatMap((server, i) =>
      addressWarnings(server, `${path}.dnsConfig.nameservers[${i}]`),
    ),
    ...hostAliases.flatMap(({ ip }, i) => addressWarnings(ip, `${path}.hostAliases[${i}].ip`)),
  ];
}
