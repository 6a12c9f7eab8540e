// APIService: which server answers for a group and version of the API.

import { ageColumn, column, nameColumn } from '../columns.ts';
import { CLIENT_METADATA, type KindDefinition } from '../kind-definition.ts';
import { findCondition } from '../meta/conditions.ts';
import { oneOf } from '../rules/field-rules.ts';
import { pathSegmentProblems } from '../../values/name-rules.ts';
import type { APIService } from './api-service-fields.ts';
import { validateApiService } from './api-service-validation.ts';

export const AVAILABLE = 'Available';

export const apiServiceKind: KindDefinition<'APIService'> = {
  names: {
    kind: 'APIService',
    group: 'apiregistration.k8s.io',
    version: 'v1',
    plural: 'apiservices',
    singular: 'apiservice',
    shortNames: [],
    categories: ['api-extensions'],
    namespaced: false,
  },
  schema: 'apiregistration.v1.APIService',
  subresources: ['status'],
  columns: [
    nameColumn(),
    column('Service', 'The Service that serves the API.', ({ spec }) =>
      spec?.service === undefined
        ? 'Local'
        : `${spec.service.namespace ?? ''}/${spec.service.name ?? ''}`,
    ),
    column('Available', 'Whether the API is available.', availability),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: pathSegmentProblems,
    setDefaults: ({ spec }) => {
      if (spec?.service !== undefined) spec.service.port ??= 443;
    },
    validate: validateApiService,
    validateUpdate: () => [],
    validateStatus: ({ status }) =>
      (status?.conditions ?? []).flatMap((condition, i) =>
        oneOf(`status.conditions[${i}].status`, condition.status, ['True', 'False', 'Unknown']),
      ),
    hasStatus: true,
    countsGenerations: false,
    needsRevision: true,
    keptByStatus: CLIENT_METADATA,
  },
};

function availability({ status }: Readonly<APIService>): string {
  const condition = findCondition(status?.conditions, AVAILABLE);
  if (condition === undefined) return 'Unknown';
  const { status: conditionStatus, reason = '' } = condition;
  return conditionStatus === 'True' || reason === ''
    ? conditionStatus
    : `${conditionStatus} (${reason})`;
}
