// The fields of Placement: over which zones a namespace is spread, and how its replicas are distributed.
//
// Each field of the spec is declared here alone. Its type, schema, default, validation and flag follow from the table.

import { GO_DURATION, parseDurationMs } from '../../../runtime/index.ts';
import type { Condition, ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { labelProblems } from '../../values/name-rules.ts';
import { duplicate, required, tooMany, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause, notNegative, oneOf, within } from '../rules/field-rules.ts';
import { firstIndex } from '../values/first-index.ts';

/** The maximum number of zones in a charter. */
export const ZONES_LIMIT = 16;

interface SpecField<T> {
  /** In the notation of `schema.generated.ts`. */
  readonly type: string;
  /** The valid values of a choice. */
  readonly values?: readonly string[];
  /** Written into a Placement that lacks the field. */
  readonly default?: T;
  readonly validate: (path: string, value: T) => readonly FieldError[];
  /** A flag of `skein spread`, named after the field, that changes this setting and leaves the zones as they are. */
  readonly flag?: { readonly value: string; readonly help: string };
}

const field = <T>(definition: SpecField<T>): SpecField<T> => definition;

const choice = <const T extends string>(
  values: readonly T[],
  more: Pick<SpecField<NoInfer<T>>, 'default' | 'flag'>,
): SpecField<T> => ({
  type: 'string',
  values,
  validate: (path, value) => oneOf(path, value, values),
  ...more,
});

/** Zero if the value is invalid. */
export const maxDataLossMs = (maxDataLoss = '60s'): number =>
  Math.trunc(parseDurationMs(maxDataLoss, GO_DURATION) ?? 0);

function validateZones(path: string, zones: readonly string[]): readonly FieldError[] {
  if (zones.length > ZONES_LIMIT) return [tooMany(path, zones.length, ZONES_LIMIT)];
  return zones.flatMap((zone, i) =>
    firstIndex(zones, zone) < i
      ? [duplicate(`${path}[${i}]`, zone)]
      : invalidBecause(`${path}[${i}]`, zone, labelProblems(zone)),
  );
}

const FIELDS = {
  /** The zones that have the namespace; absent or empty: all of today's, which the API fills in. */
  zones: field<string[]>({ type: 'string[]', validate: validateZones }),
  /** Where the next replica goes: where it costs least, where fewest run, or to the first listed zone with capacity. */
  prefer: choice(['cheapest', 'even', 'order'], { default: 'cheapest' }),
  /** The minimum number of zones with a replica, for workloads with two or more replicas. */
  atLeast: field<number>({
    type: 'int32',
    default: 2,
    validate: (path, value) => within(path, value, 1, ZONES_LIMIT),
  }),
  /** Whether workloads with geo-replicated claims fail over from a lost zone automatically. */
  singleWriters: choice(['stay', 'move'], {
    default: 'stay',
    flag: {
      value: 'WHAT',
      help: 'move: geo-replicated volumes fail over automatically; stay: only on request',
    },
  }),
  /** The most writes that an automatic failover may lose, as a duration such as `90s`; absent: 60 s. */
  maxDataLoss: field<string>({
    type: 'string',
    validate: (path, value) =>
      invalidBecause(
        path,
        value,
        maxDataLossMs(value) > 0 ? [] : ['must be a positive duration, such as 60s or 5m'],
      ),
    flag: {
      value: 'DURATION',
      help: 'the most writes that an automatic failover may lose (default 60s)',
    },
  }),
  /** Whether running replicas move when that saves enough. */
  rebalance: choice(['never', 'slowly'], { default: 'never' }),
  /** In the unit of the nodes' prices; absent: no limit. */
  budgetPerHour: field<number>({ type: 'float', validate: notNegative }),
  /** Whether Jobs run in the cheapest zone, and CronJobs follow the home zone; absent: `home`. */
  jobs: choice(['home', 'anywhere'], {
    flag: {
      value: 'WHERE',
      help: 'where Jobs run: home, or anywhere, which also lets CronJobs outlast their zone',
    },
  }),
};

type FieldName = keyof typeof FIELDS;

export type PlacementSpec = {
  [K in FieldName]?: (typeof FIELDS)[K] extends SpecField<infer T> ? T : never;
};

export const PLACEMENT_FIELDS = Object.entries(FIELDS) as unknown as readonly (readonly [
  FieldName,
  SpecField<unknown>,
])[];

export function setSpecDefaults(spec: Partial<Record<FieldName, unknown>>): void {
  for (const [name, definition] of PLACEMENT_FIELDS) {
    if (definition.default !== undefined) spec[name] ??= definition.default;
  }
}

export const validateSpec = (spec: Readonly<PlacementSpec>): readonly FieldError[] => [
  ...(spec.prefer === 'order' && spec.zones === undefined
    ? [required('spec.zones', "the order of zones is needed when `prefer` is 'order'")]
    : []),
  ...PLACEMENT_FIELDS.flatMap(([name, { validate }]) =>
    spec[name] === undefined ? [] : validate(`spec.${name}`, spec[name]),
  ),
];

export interface PlacementStatus {
  observedGeneration?: number;
  /** The home zone, which accepts writes for the namespace. */
  home?: string;
  conditions?: Condition[];
}

export interface Placement {
  apiVersion?: 'skein.dev/v1';
  kind?: 'Placement';
  metadata?: ObjectMeta;
  spec?: PlacementSpec;
  status?: PlacementStatus;
}
