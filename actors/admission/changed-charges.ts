// Recomputes the quota charges for controllers' pods and Jobs after webhooks and policies have mutated them. Pure.

import { SkeinError } from '../../runtime/index.ts';
import type { ObjectView, ObjectWrite } from '../objects/objects.ts';
import { chargeQuotas } from '../objects/pod-admission/quota.ts';
import { refused, type AdmissionResult } from './refused-write.ts';

/** The same writes with corrected charges, or the error of an exceeded quota. */
export function recomputeCharges(
  view: ObjectView,
  before: readonly ObjectWrite[],
  writes: readonly ObjectWrite[],
): readonly ObjectWrite[] | SkeinError {
  const isCharge = ({ kind }: ObjectWrite): boolean => kind === 'ResourceQuota';
  const isSame = writes.every((write, i) => write === before[i]);
  const quota = writes.find(isCharge);
  if (isSame || quota === undefined) return writes;
  const counted = writes.filter(
    ({ type, kind }) => type === 'create' && (kind === 'Pod' || kind === 'Job'),
  );
  const charges = chargeQuotas(view, quota.object.metadata?.namespace ?? '', counted);
  if (charges instanceof SkeinError) return charges;
  return [...writes.filter((write) => !isCharge(write)), ...charges];
}

/** Refuses the last new pods if they do not all fit the quota now that mutations have made them larger. */
export function withoutExcess(
  view: ObjectView,
  writes: readonly ObjectWrite[],
  results: readonly AdmissionResult[],
): readonly AdmissionResult[] {
  const next = [...results];
  for (let i = next.length - 1; i >= 0; i--) {
    const write = next[i]!;
    if (write instanceof SkeinError || write.type !== 'create' || write.kind !== 'Pod') continue;
    const accepted = next.flatMap((one) => (one instanceof SkeinError ? [] : [one]));
    const charges = recomputeCharges(view, writes, accepted);
    if (!(charges instanceof SkeinError)) break;
    const name = JSON.stringify(write.object.metadata?.name);
    next[i] = refused(write, { message: `pods ${name} is forbidden: ${charges.message}` });
  }
  return next;
}
