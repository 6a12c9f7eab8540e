// Validates the resource requests and limits of a container or a whole pod, and a pod's overhead.

import type { PodSpec, ResourceRequirements } from 'kubernetes-types/core/v1.d.ts';
import { forbidden, invalid, notSupported, required } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { invalidBecause } from '../rules/field-rules.ts';
import {
  compareQuantities,
  parseQuantity,
  quantityMillis,
  quantityUnits,
} from '../../values/quantity.ts';
import { containerResourceProblems, isShareable, isWholeNumber } from '../core/resource-names.ts';
import { containerRequests, podLevelResources } from './pod-requests.ts';

type Errors = readonly FieldError[];
type Amounts = Readonly<Record<string, string>>;

export function validateResources(
  resources: Readonly<ResourceRequirements> | undefined,
  path: string,
): Errors {
  const { limits = {}, requests = {} } = resources ?? {};
  const names = [...Object.keys(limits), ...Object.keys(requests)];
  const isIdle = !names.includes('cpu') && !names.includes('memory');
  return [
    ...validateAmounts(`${path}.limits`, limits),
    ...validateAmounts(`${path}.requests`, requests),
    ...Object.entries(requests).flatMap(([name, amount]) =>
      validateRequest(name, amount, limits[name], path),
    ),
    ...(isIdle && names.some((name) => name.startsWith('hugepages-'))
      ? [forbidden(path, 'HugePages require cpu or memory')]
      : []),
  ];
}

const OF_WHOLE_PODS = ['cpu', 'hugepages-', 'memory'];

/** Validates pod-level resources. Resources that pods do not support can only be requested by containers. */
export function validatePodResources(spec: Readonly<PodSpec>, path: string): Errors {
  const resources = podLevelResources(spec);
  if (resources === undefined) return [];
  const others = (['limits', 'requests'] as const).flatMap((part) =>
    Object.keys(resources[part] ?? {})
      .filter((name) => !OF_WHOLE_PODS.includes(name.replace(/-.*/, '-')))
      .map((name) => notSupported(`${path}.${part}[${name}]`, name, OF_WHOLE_PODS)),
  );
  const hasClaims = (resources.claims ?? []).length > 0;
  return [
    ...(hasClaims ? [forbidden(`${path}.claims`, 'only containers can use claims')] : []),
    ...(others.length > 0 ? others : validateResources(resources, path)),
    ...validateCovering(resources.requests ?? {}, spec, `${path}.requests`),
  ];
}

/** The node reserves the pod-level requests, so the containers' requests must not exceed them. */
function validateCovering(requests: Amounts, spec: Readonly<PodSpec>, path: string): Errors {
  const { cpuMillis, memoryBytes } = containerRequests(spec);
  const isShort = {
    cpu: quantityMillis(requests['cpu']) < cpuMillis,
    memory: quantityUnits(requests['memory']) < memoryBytes,
  };
  const detail = 'must be at least what the containers request together';
  return (['cpu', 'memory'] as const)
    .filter((name) => requests[name] !== undefined && isShort[name])
    .map((name) => invalid(`${path}[${name}]`, requests[name], detail));
}

const WHOLE = 1_000_000_000n;

/** `nameProblems` checks which resource names are allowed at this path. */
export const validateAmounts = (
  path: string,
  amounts: Amounts | undefined,
  nameProblems = containerResourceProblems,
): Errors =>
  Object.entries(amounts ?? {}).flatMap(([name, amount]) => {
    const at = `${path}[${name}]`;
    const { nanos } = parseQuantity(amount) ?? { nanos: 0n };
    return [
      ...invalidBecause(at, name, nameProblems(name)),
      ...(nanos < 0n ? [invalid(at, amount, 'must be greater than or equal to 0')] : []),
      ...(isWholeNumber(name) && nanos % WHOLE !== 0n
        ? [invalid(at, amount, 'must be an integer')]
        : []),
    ];
  });

/** For resources that cannot be shared, the request must equal the limit. */
function validateRequest(
  name: string,
  amount: string,
  most: string | undefined,
  path: string,
): Errors {
  if (most === undefined) {
    const detail = 'Limit must be set for non overcommitable resources';
    return isShareable(name) ? [] : [required(`${path}.limits`, detail)];
  }
  const request = parseQuantity(amount);
  const limit = parseQuantity(most);
  if (request === undefined || limit === undefined) return [];
  const order = compareQuantities(request, limit);
  if (order === 0 || (order < 0 && isShareable(name))) return [];
  const relation = isShareable(name) ? 'less than or equal to' : 'equal to';
  return [invalid(`${path}.requests`, amount, `must be ${relation} ${name} limit of ${most}`)];
}
