// Validates a Node.

import type { Node, Taint } from 'kubernetes-types/core/v1.d.ts';
import { CIDR_PROBLEM, parseCidr } from '../../values/cidr.ts';
import { duplicate, forbidden, invalid, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause, oneOf, sameValue } from '../rules/field-rules.ts';
import { labelValueProblems, qualifiedNameProblems } from '../../values/name-rules.ts';
import { parseQuantity } from '../../values/quantity.ts';

const EFFECTS = ['NoExecute', 'NoSchedule', 'PreferNoSchedule'];

export function validateNode({ spec, status }: Readonly<Node>): readonly FieldError[] {
  const errors: FieldError[] = [];
  const seen = new Set<string>();
  for (const [i, taint] of (spec?.taints ?? []).entries()) {
    errors.push(...validateTaint(`spec.taints[${i}]`, taint));
    const mark = `${taint.key}:${taint.effect}`;
    if (seen.has(mark)) errors.push(duplicate(`spec.taints[${i}]`, taint));
    seen.add(mark);
  }
  errors.push(...validatePodRanges(spec?.podCIDRs ?? []));
  for (const field of ['capacity', 'allocatable'] as const) {
    for (const [name, amount] of Object.entries(status?.[field] ?? {})) {
      const path = `status.${field}[${name}]`;
      errors.push(...invalidBecause(path, name, qualifiedNameProblems(name)));
      if ((parseQuantity(amount)?.nanos ?? 0n) < 0n) {
        errors.push(invalid(path, amount, 'must be greater than or equal to 0'));
      }
    }
  }
  return errors;
}

/** At most one range of each address family. */
function validatePodRanges(ranges: readonly string[]): readonly FieldError[] {
  const errors = ranges.flatMap((range, i) =>
    parseCidr(range) === undefined ? [invalid(`spec.podCIDRs[${i}]`, range, CIDR_PROBLEM)] : [],
  );
  if (errors.length > 0 || ranges.length < 2) return errors;
  const families = new Set(ranges.map((range) => range.includes(':')));
  return families.size === ranges.length
    ? []
    : [invalid('spec.podCIDRs', ranges, 'may hold no more than one CIDR for each IP family')];
}

const validateTaint = (path: string, { key, value, effect }: Taint): readonly FieldError[] => [
  ...invalidBecause(`${path}.key`, key, qualifiedNameProblems(key)),
  ...invalidBecause(`${path}.value`, value, labelValueProblems(value ?? '')),
  ...oneOf(`${path}.effect`, effect, EFFECTS),
];

/** The identity of the machine and the range of its pods cannot change once they are set. */
export function validateNodeUpdate(
  next: Readonly<Node>,
  old: Readonly<Node>,
): readonly FieldError[] {
  const errors: FieldError[] = [];
  for (const field of ['providerID', 'podCIDRs'] as const) {
    const was = old.spec?.[field] ?? [];
    // A Node has such an id by default, and no cloud knows it.
    const isPlaceholder = typeof was === 'string' && was.startsWith('skein://');
    if (was.length > 0 && !isPlaceholder && !sameValue(next.spec?.[field], was)) {
      errors.push(forbidden(`spec.${field}`, 'node updates may not change it once it is set'));
    }
  }
  if ((next.spec?.externalID ?? '') !== (old.spec?.externalID ?? '')) {
    const detail = 'node updates may only change labels, taints, or capacity';
    errors.push(forbidden('spec.externalID', detail));
  }
  return errors;
}
