// Placement: its names, columns and rules.

import type { Condition } from 'kubernetes-types/meta/v1.d.ts';
import { ageColumn, column, nameColumn, wideColumn } from '../columns.ts';
import type { KindDefinition } from '../kind-definition.ts';
import type { KubernetesObject } from '../kinds.ts';
import { duplicate, forbidden, required, tooMany, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause, notNegative, oneOf, within } from '../rules/field-rules.ts';
import { nanosOf } from '../../cel/times.ts';
import { labelProblems } from '../../values/name-rules.ts';
import { confirmWritten } from './placement-confirmation.ts';
import type { PlacementSpec, PlacementStatus } from './placement-fields.ts';
import { firstIndex } from '../values/first-index.ts';

/** The API group of Skein's own kinds. */
export const SKEIN_GROUP = 'skein.dev';

/** The maximum number of zones in a charter. */
export const ZONES_LIMIT = 16;

/** A namespace has one Placement, so it always has the same name. */
export const PLACEMENT_NAME = 'placement';

/**
 * The annotation that lists, separated by commas, the zones whose local objects may be replaced by the home zone's
 * objects.
 */
export const ADOPT = 'skein.dev/adopt';
export const adoptsAt = (placement: KubernetesObject | undefined, zone: string): boolean =>
  (placement?.metadata?.annotations?.[ADOPT] ?? '').split(',').includes(zone);

/** Zero if the value is invalid. */
export const maxDataLossMs = (maxDataLoss = '60s'): number =>
  Number((nanosOf(maxDataLoss) ?? 0n) / 1_000_000n);

/** Why a namespace cannot be spread; undefined when it can. */
export const whyNotSpread = (namespace: string): string | undefined =>
  namespace.startsWith('kube-')
    ? `${namespace} is local to each zone: only namespaces without the prefix kube- can be spread`
    : undefined;

export const placementKind: KindDefinition<'Placement'> = {
  names: {
    kind: 'Placement',
    group: SKEIN_GROUP,
    version: 'v1',
    plural: 'placements',
    singular: 'placement',
    shortNames: [],
    categories: [],
    namespaced: true,
  },
  schema: `${SKEIN_GROUP}/v1.Placement`,
  subresources: ['status'],
  columns: [
    nameColumn(),
    column('Zones', 'The zones that have the namespace.', ({ spec }) =>
      spec?.zones === undefined ? 'all' : spec.zones.join(','),
    ),
    column(
      'Prefer',
      'Which zones are preferred for new replicas.',
      ({ spec }) => spec?.prefer ?? '',
    ),
    column(
      'Home',
      'The home zone, which accepts writes for the namespace.',
      ({ status }) => status?.home ?? '',
    ),
    column(
      'Ready',
      'Whether all its zones mirror the namespace.',
      ({ status }) => readiness(status)?.status ?? 'Unknown',
    ),
    ageColumn(),
    wideColumn(
      'Message',
      'The message of the Ready condition.',
      ({ status }) => readiness(status)?.message ?? '',
    ),
  ],
  selectableFields: {},
  since: 'zones',
  strategy: {
    nameProblems: (name) =>
      name === PLACEMENT_NAME
        ? []
        : [`a namespace has one Placement, which must be named '${PLACEMENT_NAME}'`],
    setDefaults: (placement) => {
      const spec = (placement.spec ??= {});
      spec.prefer ??= 'cheapest';
      spec.atLeast ??= 2;
      spec.singleWriters ??= 'stay';
      spec.rebalance ??= 'never';
    },
    validate: ({ spec }) => validateSpec(spec ?? {}),
    validateCreate: ({ metadata }) => {
      const why = whyNotSpread(metadata?.namespace ?? '');
      return why === undefined ? [] : [forbidden('metadata.namespace', why)];
    },
    validateUpdate: () => [],
    prepareCreate: (placement) => confirmWritten(placement),
    prepareUpdate: confirmWritten,
    hasStatus: true,
    countsGenerations: true,
  },
};

const readiness = (status: PlacementStatus | undefined): Condition | undefined =>
  status?.conditions?.find(({ type }) => type === 'Ready');

function validateSpec({
  zones,
  prefer,
  atLeast,
  singleWriters,
  maxDataLoss,
  rebalance,
  budgetPerHour,
  jobs,
}: Readonly<PlacementSpec>): readonly FieldError[] {
  return [
    ...(zones === undefined ? [] : validateZones(zones)),
    ...oneOf('spec.prefer', prefer, ['cheapest', 'even', 'order']),
    ...(prefer === 'order' && zones === undefined
      ? [required('spec.zones', "the order of zones is needed when `prefer` is 'order'")]
      : []),
    ...within('spec.atLeast', atLeast, 1, ZONES_LIMIT),
    ...oneOf('spec.singleWriters', singleWriters, ['stay', 'move']),
    ...invalidBecause(
      'spec.maxDataLoss',
      maxDataLoss,
      maxDataLossMs(maxDataLoss) > 0 ? [] : ['must be a positive duration, such as 60s or 5m'],
    ),
    ...oneOf('spec.rebalance', rebalance, ['never', 'slowly']),
    ...notNegative('spec.budgetPerHour', budgetPerHour),
    ...(jobs === undefined ? [] : oneOf('spec.jobs', jobs, ['home', 'anywhere'])),
  ];
}

function validateZones(zones: readonly string[]): readonly FieldError[] {
  if (zones.length > ZONES_LIMIT) return [tooMany('spec.zones', zones.length, ZONES_LIMIT)];
  return zones.flatMap((zone, i) => {
    const path = `spec.zones[${i}]`;
    return firstIndex(zones, zone) < i
      ? [duplicate(path, zone)]
      : invalidBecause(path, zone, labelProblems(zone));
  });
}
