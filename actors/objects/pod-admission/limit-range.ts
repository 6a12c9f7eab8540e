// Applies a namespace's LimitRanges to a pod: fills in missing requests and limits, and checks the given ones.

import type {
  Container,
  LimitRangeItem,
  Pod,
  ResourceRequirements,
} from 'kubernetes-types/core/v1.d.ts';
import {
  addQuantities,
  compareQuantities,
  formatQuantity,
  parseQuantity,
  type Quantity,
} from '../../values/quantity.ts';
import type { Admission } from './pod-admission.ts';

type Amounts = Readonly<Record<string, string>>;

const NONE = parseQuantity('0')!;
const ANNOTATION = 'kubernetes.io/limit-ranger';

/** Fills in defaults, then admits the pod if its requests and limits are within all bounds. */
export const withLimits: Admission = (pod, { view }) => {
  const ranges = view.list('LimitRange', pod.metadata?.namespace ?? '');
  const items = ranges.flatMap(({ spec }) => spec?.limits ?? []);
  if (items.length === 0 || pod.spec === undefined) return pod;
  const filled = items.filter(({ type }) => type === 'Container').reduce(withDefaults, pod);
  const problems = items.flatMap((item) => problemsOf(item, filled));
  if (problems.length === 0) return filled;
  return problems.length === 1 ? problems[0]! : `[${problems.join(', ')}]`;
};

function withDefaults(pod: Pod, item: LimitRangeItem): Pod {
  const notes: string[] = [];
  const filled =
    (kind: 'container' | 'init container') =>
    (container: Container): Container => {
      const { requests = {}, limits = {}, ...rest } = container.resources ?? {};
      const missing = (wanted: Amounts = {}, has: Amounts): Amounts =>
        Object.fromEntries(Object.entries(wanted).filter(([name]) => has[name] === undefined));
      const moreRequests = missing(item.defaultRequest, requests);
      const moreLimits = missing(item.default, limits);
      for (const [what, more] of [
        ['request', moreRequests],
        ['limit', moreLimits],
      ] as const) {
        const names = Object.keys(more).sort();
        if (names.length > 0)
          notes.push(`${names.join(', ')} ${what} for ${kind} ${container.name}`);
      }
      if (Object.keys({ ...moreRequests, ...moreLimits }).length === 0) return container;
      const resources: ResourceRequirements = {
        ...rest,
        requests: { ...requests, ...moreRequests },
        limits: { ...limits, ...moreLimits },
      };
      return { ...container, resources };
    };
  const spec = pod.spec!;
  const containers = spec.containers.map(filled('container'));
  const initContainers = spec.initContainers?.map(filled('init container'));
  if (notes.length === 0) return pod;
  const annotations = {
    ...pod.metadata?.annotations,
    [ANNOTATION]: `LimitRanger plugin set: ${notes.join('; ')}`,
  };
  return {
    ...pod,
    metadata: { ...pod.metadata, annotations },
    spec: { ...spec, containers, ...(initContainers && { initContainers }) },
  };
}

function problemsOf(item: LimitRangeItem, pod: Pod): readonly string[] {
  const spec = pod.spec!;
  if (item.type === 'Pod') {
    const of = (what: 'requests' | 'limits'): Amounts => podAmounts(pod, what);
    return boundsOf(item, of('requests'), of('limits'));
  }
  if (item.type !== 'Container') return [];
  return [...spec.containers, ...(spec.initContainers ?? [])].flatMap(({ resources }) =>
    boundsOf(item, resources?.requests ?? {}, resources?.limits ?? {}),
  );
}

/** The sum of the main containers, or the largest init container if that is more. */
export function podAmounts({ spec }: Readonly<Pod>, what: 'requests' | 'limits'): Amounts {
  const amounts = new Map<string, Quantity>();
  for (const { resources } of spec?.containers ?? []) {
    for (const [name, text] of Object.entries(resources?.[what] ?? {})) {
      amounts.set(name, addQuantities(amounts.get(name) ?? NONE, parseQuantity(text) ?? NONE));
    }
  }
  for (const { resources } of spec?.initContainers ?? []) {
    for (const [name, text] of Object.entries(resources?.[what] ?? {})) {
      const asked = parseQuantity(text) ?? NONE;
      if (compareQuantities(asked, amounts.get(name) ?? NONE) > 0) amounts.set(name, asked);
    }
  }
  return Object.fromEntries([...amounts].map(([name, amount]) => [name, formatQuantity(amount)]));
}

function boundsOf(item: LimitRangeItem, requests: Amounts, limits: Amounts): readonly string[] {
  const { type } = item;
  const isOver = (text: string | undefined, bound: string, sign: 1 | -1): boolean =>
    text !== undefined &&
    compareQuantities(parseQuantity(text) ?? NONE, parseQuantity(bound) ?? NONE) * sign > 0;
  const problems: string[] = [];
  const bound = (
    boundName: 'minimum' | 'maximum',
    name: string,
    least: string,
    first: readonly ['request' | 'limit', string | undefined],
    second: readonly ['request' | 'limit', string | undefined],
  ): void => {
    const sign = boundName === 'maximum' ? 1 : -1;
    const start = `${boundName} ${name} usage per ${type} is ${least}`;
    const [what, text] = first;
    if (text === undefined) {
      problems.push(`${start}.  No ${what} is specified`);
      return;
    }
    const violation = [first, second].find(([, one]) => isOver(one, least, sign));
    if (violation !== undefined) problems.push(`${start}, but ${violation[0]} is ${violation[1]}`);
  };
  for (const [name, least] of Object.entries(item.min ?? {})) {
    bound('minimum', name, least, ['request', requests[name]], ['limit', limits[name]]);
  }
  for (const [name, most] of Object.entries(item.max ?? {})) {
    bound('maximum', name, most, ['limit', limits[name]], ['request', requests[name]]);
  }
  for (const [name, most] of Object.entries(item.maxLimitRequestRatio ?? {})) {
    const problem = ratioProblem(most, requests[name], limits[name]);
    if (problem !== undefined) {
      problems.push(`${name} max limit to request ratio per ${type} is ${most}, but ${problem}`);
    }
  }
  return problems;
}

function ratioProblem(
  most: string,
  request: string | undefined,
  limit: string | undefined,
): string | undefined {
  const amount = (text: string | undefined): number =>
    Number(parseQuantity(text ?? '0')?.nanos ?? 0n);
  if (amount(request) === 0) return 'no request is specified or request is 0';
  if (amount(limit) === 0) return 'no limit is specified or limit is 0';
  const ratio = amount(limit) / amount(request);
  return ratio > amount(most) / 1e9 ? `provided ratio is ${ratio.toFixed(6)}` : undefined;
}
