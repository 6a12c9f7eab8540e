// Placement: its names, columns and rules.

import type { Condition } from 'kubernetes-types/meta/v1.d.ts';
import { ageColumn, column, nameColumn, wideColumn } from '../columns.ts';
import type { KindDefinition } from '../kind-definition.ts';
import type { KubernetesObject } from '../kinds.ts';
import { forbidden } from '../rules/field-errors.ts';
import { confirmWritten } from './placement-confirmation.ts';
import { setSpecDefaults, validateSpec, type PlacementStatus } from './placement-fields.ts';

/** The API group of Skein's own kinds. */
export const SKEIN_GROUP = 'skein.dev';

/** A namespace has one Placement, so it always has the same name. */
export const PLACEMENT_NAME = 'placement';

/**
 * The annotation that lists, separated by commas, the zones whose local objects may be replaced by the home zone's
 * objects.
 */
export const ADOPT = 'skein.dev/adopt';
export const adoptsAt = (placement: KubernetesObject | undefined, zone: string): boolean =>
  (placement?.metadata?.annotations?.[ADOPT] ?? '').split(',').includes(zone);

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
  strategy: {
    nameProblems: (name) =>
      name === PLACEMENT_NAME
        ? []
        : [`a namespace has one Placement, which must be named '${PLACEMENT_NAME}'`],
    setDefaults: (placement) => {
      setSpecDefaults((placement.spec ??= {}));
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
