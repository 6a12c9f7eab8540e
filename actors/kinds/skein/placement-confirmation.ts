// Placement values that a release has stored without effect. They stay inactive until the user confirms them, so that
// an upgrade starts nothing by surprise. Setting such a value now confirms it.

import type { Placement } from './placement-fields.ts';

/** The values that need a confirmation. */
const GUARDED = [
  { field: 'rebalance', value: 'slowly' },
  { field: 'singleWriters', value: 'move' },
] as const;
type Guarded = (typeof GUARDED)[number];

const annotationOf = ({ field }: Guarded): string => `skein.dev/confirm-${field}`;

const isSet = ({ spec }: Placement, { field, value }: Guarded): boolean => spec?.[field] === value;

const isConfirmed = ({ metadata }: Placement, guarded: Guarded): boolean =>
  metadata?.annotations?.[annotationOf(guarded)] === guarded.value;

/** Whether the field has its guarded value, and Skein acts on it. */
export const isActive = (placement: Placement | undefined, field: Guarded['field']): boolean =>
  placement !== undefined &&
  GUARDED.some(
    (one) => one.field === field && isSet(placement, one) && isConfirmed(placement, one),
  );

export interface InactiveValue {
  readonly field: Guarded['field'];
  readonly value: string;
  /** Says why the value is inactive, and how to confirm it. */
  readonly message: string;
}

/** The stored values on which Skein does not act. */
export const inactiveValues = (placement: Placement): readonly InactiveValue[] =>
  GUARDED.filter((one) => isSet(placement, one) && !isActive(placement, one.field)).map((one) => {
    const { field, value } = one;
    const command = `skein annotate placement placement -n ${placement.metadata?.namespace} --overwrite ${annotationOf(one)}=${value}`;
    const why = `was stored when it had no effect, and stays inactive until you run \`${command}\``;
    return { field, value, message: `${field}: ${value} ${why}` };
  });

/** Confirms the values that this write sets, and keeps earlier confirmations for as long as their values stay. */
export function confirmWritten(next: Placement, old?: Readonly<Placement>): void {
  for (const one of GUARDED) {
    const isNew = old === undefined || !isSet(old, one);
    if (!isSet(next, one)) delete next.metadata?.annotations?.[annotationOf(one)];
    else if (isNew || isConfirmed(old, one))
      ((next.metadata ??= {}).annotations ??= {})[annotationOf(one)] = one.value;
  }
}
