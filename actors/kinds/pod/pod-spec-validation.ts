// Validates a pod's spec, for pods and for pod templates.

import type {
  HostAlias,
  PodSpec,
  Toleration,
  TopologySpreadConstraint,
} from 'kubernetes-types/core/v1.d.ts';
import { duplicate, invalid, required, tooMany, type FieldError } from '../rules/field-errors.ts';
import {
  atLeast,
  invalidBecause,
  oneOf,
  optionalName,
  requiredName,
  nameIfSet,
  validateLabels,
  validateLabelSelector,
  within,
} from '../rules/field-rules.ts';
import { validateHostnameOverride } from './hostname-override.ts';
import { isOldIpAddress, IP_PROBLEM } from '../../values/ip-addresses.ts';
import {
  labelProblems,
  labelValueProblems,
  qualifiedNameProblems,
  subdomainProblems,
} from '../../values/name-rules.ts';
import { validateAffinity } from './affinity-validation.ts';
import { validateContainers } from './container-validation.ts';
import { validatePodClaims } from './device-claims.ts';
import { validateDns } from './dns-validation.ts';
import { validateAmounts, validatePodResources } from './resource-validation.ts';
import { RESTART_POLICIES } from './restart-validation.ts';
import { validatePodSecurity } from './security-validation.ts';
import { validateVolumes } from './volume-validation.ts';
import { firstIndex } from '../values/first-index.ts';

type Errors = readonly FieldError[];

const PREEMPTION_POLICIES = ['Never', 'PreemptLowerPriority'];
const DEADLINE_LIMIT = 2_147_483_647;

export function validatePodSpec(spec: Readonly<PodSpec> | undefined, path: string): Errors {
  if (spec === undefined) return [required(`${path}.containers`)];
  return [
    ...validateVolumes(spec.volumes, `${path}.volumes`),
    ...validateContainerCount(spec, path),
    ...validateContainers(spec, path),
    ...validatePodClaims(spec, path),
    ...oneOf(`${path}.restartPolicy`, spec.restartPolicy, RESTART_POLICIES),
    ...validateDns(spec, path),
    ...validatePodSecurity(spec, path),
    ...validatePodResources(spec, `${path}.resources`),
    ...validateAmounts(`${path}.overhead`, spec.overhead),
    ...oneOf(`${path}.os.name`, spec.os?.name, ['linux', 'windows']),
    ...oneOf(`${path}.preemptionPolicy`, spec.preemptionPolicy, PREEMPTION_POLICIES),
    ...within(`${path}.activeDeadlineSeconds`, spec.activeDeadlineSeconds, 1, DEADLINE_LIMIT),
    ...validateNames(spec, path),
    ...validateLabels(`${path}.nodeSelector`, spec.nodeSelector),
    ...(spec.tolerations ?? []).flatMap((one, i) =>
      validateToleration(one, `${path}.tolerations[${i}]`),
    ),
    ...validateAffinity(spec.affinity, `${path}.affinity`),
    ...validateSpreads(spec.topologySpreadConstraints ?? [], `${path}.topologySpreadConstraints`),
    ...(spec.hostAliases ?? []).flatMap((one, i) =>
      validateHostAlias(one, `${path}.hostAliases[${i}]`),
    ),
  ];
}

/** The node checks all containers of a pod after each container event, so the cost is quadratic in their number. */
const CONTAINERS_LIMIT = 250;

function validateContainerCount(spec: Readonly<PodSpec>, path: string): Errors {
  const lists = [spec.initContainers, spec.containers, spec.ephemeralContainers];
  const count = lists.reduce((sum, list) => sum + (list?.length ?? 0), 0);
  return count > CONTAINERS_LIMIT ? [tooMany(`${path}.containers`, count, CONTAINERS_LIMIT)] : [];
}

function validateNames(spec: Readonly<PodSpec>, path: string): Errors {
  const gates = (spec.schedulingGates ?? []).map(({ name }) => name);
  return [
    ...optionalName(`${path}.nodeName`, spec.nodeName, subdomainProblems),
    ...optionalName(`${path}.serviceAccountName`, spec.serviceAccountName, subdomainProblems),
    ...optionalName(`${path}.hostname`, spec.hostname, labelProblems),
    ...validateHostnameOverride(spec, path),
    ...optionalName(`${path}.subdomain`, spec.subdomain, labelProblems),
    ...optionalName(`${path}.priorityClassName`, spec.priorityClassName, subdomainProblems),
    ...nameIfSet(`${path}.runtimeClassName`, spec.runtimeClassName, subdomainProblems),
    ...gates.flatMap((name, i) =>
      requiredName(`${path}.schedulingGates[${i}].name`, name, qualifiedNameProblems),
    ),
    ...gates.flatMap((name, i) =>
      firstIndex(gates, name) === i ? [] : [duplicate(`${path}.schedulingGates[${i}].name`, name)],
    ),
    ...(spec.readinessGates ?? []).flatMap(({ conditionType }, i) =>
      invalidBecause(
        `${path}.readinessGates[${i}].conditionType`,
        conditionType,
        qualifiedNameProblems(conditionType),
      ),
    ),
  ];
}

export function validateToleration(toleration: Toleration, path: string): Errors {
  const { key = '', operator = 'Equal', value = '', effect = '', tolerationSeconds } = toleration;
  const errors = [
    ...optionalName(`${path}.key`, key, qualifiedNameProblems),
    ...oneOf(`${path}.operator`, operator, ['Equal', 'Exists', '']),
  ];
  if (key === '' && operator !== 'Exists') {
    const detail =
      'operator must be Exists when `key` is empty, which means "match all values and all keys"';
    errors.push(invalid(`${path}.operator`, operator, detail));
  }
  if (operator === 'Exists' && value !== '') {
    const detail = 'value must be empty when `operator` is `Exists`';
    errors.push(invalid(`${path}.operator`, toleration, detail));
  } else errors.push(...invalidBecause(`${path}.value`, value, labelValueProblems(value)));
  if (effect !== '') {
    errors.push(
      ...oneOf(`${path}.effect`, effect, ['NoExecute', 'NoSchedule', 'PreferNoSchedule']),
    );
  }
  if (tolerationSeconds !== undefined && effect !== 'NoExecute') {
    const detail = "effect must be 'NoExecute' when `tolerationSeconds` is set";
    errors.push(invalid(`${path}.effect`, effect, detail));
  }
  return errors;
}

function validateSpreads(spreads: readonly TopologySpreadConstraint[], path: string): Errors {
  const keys = spreads.map((one) => JSON.stringify([one.topologyKey, one.whenUnsatisfiable]));
  const last = new Map(keys.map((key, i) => [key, i]));
  return spreads.flatMap((spread, i) => {
    const at = `${path}[${i}]`;
    const { topologyKey, whenUnsatisfiable } = spread;
    const isRepeated = last.get(keys[i]!) !== i;
    return [
      ...validateSpread(spread, at),
      ...(isRepeated
        ? [
            duplicate(
              `${at}.{topologyKey, whenUnsatisfiable}`,
              `{${topologyKey}, ${whenUnsatisfiable}}`,
            ),
          ]
        : []),
    ];
  });
}

function validateSpread(spread: TopologySpreadConstraint, path: string): Errors {
  const { minDomains, whenUnsatisfiable } = spread;
  const policies = ['Honor', 'Ignore'];
  const errors = [
    ...atLeast(`${path}.maxSkew`, spread.maxSkew, 1),
    ...atLeast(`${path}.minDomains`, minDomains, 1),
    ...(spread.topologyKey === '' ? [required(`${path}.topologyKey`, 'can not be empty')] : []),
    ...oneOf(`${path}.whenUnsatisfiable`, whenUnsatisfiable, ['DoNotSchedule', 'ScheduleAnyway']),
    ...oneOf(`${path}.nodeAffinityPolicy`, spread.nodeAffinityPolicy, policies),
    ...oneOf(`${path}.nodeTaintsPolicy`, spread.nodeTaintsPolicy, policies),
    ...validateLabelSelector(`${path}.labelSelector`, spread.labelSelector),
  ];
  if (minDomains !== undefined && whenUnsatisfiable !== 'DoNotSchedule') {
    const detail = 'can only use minDomains if whenUnsatisfiable=DoNotSchedule';
    errors.push(invalid(`${path}.minDomains`, minDomains, detail));
  }
  return errors;
}

function validateHostAlias({ ip, hostnames }: HostAlias, path: string): Errors {
  return [
    ...(isOldIpAddress(ip ?? '') ? [] : [invalid(`${path}.ip`, ip ?? '', IP_PROBLEM)]),
    ...(hostnames ?? []).flatMap((name, i) =>
      invalidBecause(`${path}.hostnames[${i}]`, name, subdomainProblems(name)),
    ),
  ];
}
