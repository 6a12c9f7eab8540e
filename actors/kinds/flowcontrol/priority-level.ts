// PriorityLevelConfiguration: how many requests of a level are answered at once, and how many may wait.

import type {
  LimitedPriorityLevelConfiguration,
  PriorityLevelConfiguration,
  QueuingConfiguration,
} from 'kubernetes-types/flowcontrol/v1.d.ts';
import { CLIENT_METADATA, type KindDefinition } from '../kind-definition.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { validateConditionTypes } from './condition-validation.ts';
import { validatePriorityLevel } from './priority-level-validation.ts';

const limitedColumn = (
  name: string,
  description: string,
  number: (limited: LimitedPriorityLevelConfiguration) => number | undefined,
) =>
  column<'PriorityLevelConfiguration'>(name, description, ({ spec }) =>
    spec?.limited === undefined ? '<none>' : String(number(spec.limited) ?? '<none>'),
  );

const queuingColumn = (name: string, description: string, field: keyof QueuingConfiguration) =>
  limitedColumn(name, description, ({ limitResponse }) => limitResponse?.queuing?.[field]);

export const priorityLevelKind: KindDefinition<'PriorityLevelConfiguration'> = {
  names: {
    kind: 'PriorityLevelConfiguration',
    group: 'flowcontrol.apiserver.k8s.io',
    version: 'v1',
    plural: 'prioritylevelconfigurations',
    singular: 'prioritylevelconfiguration',
    shortNames: [],
    categories: [],
    namespaced: false,
  },
  schema: 'flowcontrol.v1.PriorityLevelConfiguration',
  subresources: ['status'],
  columns: [
    nameColumn(),
    column('Type', 'Whether it has a limit.', ({ spec }) => spec?.type ?? ''),
    limitedColumn(
      'NominalConcurrencyShares',
      'Its share of the concurrency limit.',
      ({ nominalConcurrencyShares }) => nominalConcurrencyShares,
    ),
    queuingColumn('Queues', 'The number of queues.', 'queues'),
    queuingColumn('HandSize', 'How many queues a flow may fill.', 'handSize'),
    queuingColumn('QueueLengthLimit', 'How many requests may wait in a queue.', 'queueLengthLimit'),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults,
    validate: validatePriorityLevel,
    validateUpdate: () => [],
    validateStatus: ({ status }) => validateConditionTypes(status?.conditions),
    hasStatus: true,
    countsGenerations: true,
    keptByStatus: CLIENT_METADATA,
  },
};

const QUEUING = { handSize: 8, queues: 64, queueLengthLimit: 50 } as const;

function setDefaults({ spec }: PriorityLevelConfiguration): void {
  const { exempt, limited } = spec ?? {};
  if (exempt !== undefined) {
    exempt.nominalConcurrencyShares ??= 0;
    exempt.lendablePercent ??= 0;
  }
  if (limited === undefined) return;
  limited.nominalConcurrencyShares ??= 30;
  limited.lendablePercent ??= 0;
  const queuing = limited.limitResponse?.queuing;
  if (queuing === undefined) return;
  // For these queuing fields, zero counts as unset.
  queuing.handSize ||= QUEUING.handSize;
  queuing.queues ||= QUEUING.queues;
  queuing.queueLengthLimit ||= QUEUING.queueLengthLimit;
}
