// Validates a StatefulSet.

import type { StatefulSet, StatefulSetSpec } from 'kubernetes-types/apps/v1.d.ts';
import { invalid, type FieldError } from '../rules/field-errors.ts';
import { notNegative, oneOf, optionalName, unchanged } from '../rules/field-rules.ts';
import { labelProblems } from '../../values/name-rules.ts';
import { validateClaimSpec } from '../core/persistent-volume-claim-validation.ts';
import { isZeroShare, validateShare } from '../pod/share-validation.ts';
import { notMoreThan, validateCounts } from '../status-counts.ts';
import { validateWorkload } from './workload-validation.ts';
import { grownTemplates, requestedStorage, templatesBeforeGrowth } from './claim-growth.ts';

type Errors = readonly FieldError[];

export function validateStatefulSet({ spec }: Readonly<StatefulSet>): Errors {
  const claims = (spec?.volumeClaimTemplates ?? []).map(({ metadata }) => metadata?.name ?? '');
  const { podManagementPolicy, persistentVolumeClaimRetentionPolicy: retention } = spec ?? {};
  const errors = [
    ...validateWorkload(spec, 'StatefulSet', claims),
    ...optionalName('spec.serviceName', spec?.serviceName, labelProblems),
    ...notNegative('spec.ordinals.start', spec?.ordinals?.start),
    ...validateUpdateStrategy(spec?.updateStrategy),
    ...(spec?.volumeClaimTemplates ?? []).flatMap((claim, i) =>
      validateClaimSpec(claim.spec ?? {}, `spec.volumeClaimTemplates[${i}].spec`),
    ),
  ];
  for (const field of ['whenDeleted', 'whenScaled'] as const) {
    const path = `spec.persistentVolumeClaimRetentionPolicy.${field}`;
    errors.push(...oneOf(path, retention?.[field], ['Delete', 'Retain']));
  }
  if (!['OrderedReady', 'Parallel'].includes(podManagementPolicy ?? 'OrderedReady')) {
    const detail = "must be 'OrderedReady' or 'Parallel'";
    errors.push(invalid('spec.podManagementPolicy', podManagementPolicy, detail));
  }
  return errors;
}

function validateUpdateStrategy(strategy: StatefulSetSpec['updateStrategy']): Errors {
  const path = 'spec.updateStrategy';
  const rolling = strategy?.rollingUpdate;
  switch (strategy?.type) {
    case 'OnDelete':
      if (rolling === undefined) return [];
      return [
        invalid(
          `${path}.rollingUpdate`,
          rolling,
          "only allowed for updateStrategy 'RollingUpdate'",
        ),
      ];
    case 'RollingUpdate': {
      const { partition, maxUnavailable } = rolling ?? {};
      const errors = [
        ...notNegative(`${path}.rollingUpdate.partition`, partition),
        ...validateShare(`${path}.rollingUpdate.maxUnavailable`, maxUnavailable, 100),
      ];
      if (errors.length === 0 && maxUnavailable !== undefined && isZeroShare(maxUnavailable)) {
        errors.push(invalid(`${path}.rollingUpdate.maxUnavailable`, maxUnavailable, 'cannot be 0'));
      }
      return errors;
    }
    default:
      return [invalid(path, strategy, "must be 'RollingUpdate' or 'OnDelete'")];
  }
}

const IMMUTABLE = [
  'selector',
  'volumeClaimTemplates',
  'serviceName',
  'podManagementPolicy',
] as const;

export function validateStatefulSetUpdate(
  set: Readonly<StatefulSet>,
  old: Readonly<StatefulSet>,
): Errors {
  const [larger] = grownTemplates(old, set);
  if (larger !== undefined) {
    const why = `field is immutable, except that storage can grow: ${larger.metadata?.name} must request at least ${requestedStorage(larger)}`;
    return [invalid('spec.volumeClaimTemplates', set.spec?.volumeClaimTemplates, why)];
  }
  const next = { ...set.spec, volumeClaimTemplates: templatesBeforeGrowth(set, old) };
  return IMMUTABLE.flatMap((field) => unchanged(`spec.${field}`, next[field], old.spec?.[field]));
}

export function validateStatefulSetStatus(
  { status }: Readonly<StatefulSet>,
  old: Readonly<StatefulSet>,
): Errors {
  const parts = [
    'readyReplicas',
    'currentReplicas',
    'updatedReplicas',
    'availableReplicas',
  ] as const;
  const counted = ['replicas', ...parts, 'observedGeneration', 'collisionCount'] as const;
  const errors = [
    ...validateCounts(status, counted, old.status?.collisionCount),
    ...parts.flatMap((part) => notMoreThan(status, part, 'replicas')),
  ];
  const { availableReplicas = 0, readyReplicas = 0 } = status ?? {};
  if (availableReplicas <= readyReplicas) return errors;
  return [...errors, ...notMoreThan(status, 'availableReplicas', 'readyReplicas')];
}
