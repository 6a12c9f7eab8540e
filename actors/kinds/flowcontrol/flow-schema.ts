// FlowSchema: which requests to the API belong to which priority level.

import { CLIENT_METADATA, type KindDefinition } from '../kind-definition.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { validateConditionTypes } from './condition-validation.ts';
import { validateFlowSchema } from './flow-schema-validation.ts';

/** The condition that is True while the priority level does not exist. */
export const DANGLING = 'Dangling';

const DEFAULT_PRECEDENCE = 1_000;

export const flowSchemaKind: KindDefinition<'FlowSchema'> = {
  names: {
    kind: 'FlowSchema',
    group: 'flowcontrol.apiserver.k8s.io',
    version: 'v1',
    plural: 'flowschemas',
    singular: 'flowschema',
    shortNames: [],
    categories: [],
    namespaced: false,
  },
  schema: 'flowcontrol.v1.FlowSchema',
  subresources: ['status'],
  columns: [
    nameColumn(),
    column(
      'PriorityLevel',
      'The priority level of matching requests.',
      ({ spec }) => spec?.priorityLevelConfiguration.name ?? '',
    ),
    column(
      'MatchingPrecedence',
      'Among the schemas that match a request, the lowest value wins.',
      ({ spec }) => String(spec?.matchingPrecedence ?? 0),
    ),
    column(
      'DistinguisherMethod',
      'How its flows are distinguished.',
      ({ spec }) => spec?.distinguisherMethod?.type ?? '<none>',
    ),
    ageColumn(),
    column(
      'MissingPL',
      'Whether its priority level does not exist.',
      ({ status }) => status?.conditions?.find(({ type }) => type === DANGLING)?.status ?? '?',
    ),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: ({ spec }) => {
      if (spec?.matchingPrecedence === 0) delete spec.matchingPrecedence;
      if (spec !== undefined) spec.matchingPrecedence ??= DEFAULT_PRECEDENCE;
    },
    validate: validateFlowSchema,
    validateUpdate: () => [],
    validateStatus: ({ status }) => validateConditionTypes(status?.conditions),
    hasStatus: true,
    countsGenerations: true,
    keptByStatus: CLIENT_METADATA,
  },
};
