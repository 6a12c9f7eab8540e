// DeviceTaintRule: taints devices independently of the driver that publishes them.

import { ageColumn, ageSince, column, nameColumn } from '../columns.ts';
import { CLIENT_METADATA, type KindDefinition } from '../kind-definition.ts';
import { duplicate, required } from '../rules/field-errors.ts';
import { oneOf } from '../rules/field-rules.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import type { DeviceTaintRule } from './device-kinds.ts';
import {
  validateDriver,
  validateLabelName,
  validateList,
  validatePool,
  validateTaint,
  type Errors,
} from './device-rules.ts';

const CONDITIONS_LIMIT = 8;

export const deviceTaintRuleKind: KindDefinition<'DeviceTaintRule'> = {
  names: {
    kind: 'DeviceTaintRule',
    group: 'resource.k8s.io',
    version: 'v1',
    plural: 'devicetaintrules',
    singular: 'devicetaintrule',
    shortNames: [],
    categories: [],
    namespaced: false,
  },
  schema: 'resource.v1.DeviceTaintRule',
  subresources: ['status'],
  columns: [
    nameColumn(),
    column('Key', 'The key of the taint.', ({ spec }) => spec?.taint.key ?? ''),
    column('Value', 'Its value.', ({ spec }) => spec?.taint.value ?? ''),
    column('Effect', 'Its effect on claims.', ({ spec }) => spec?.taint.effect ?? ''),
    column('TimeAdded', 'When the taint was added.', ({ spec }, nowMs) =>
      ageSince(spec?.taint.timeAdded, nowMs),
    ),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: ({ spec, metadata }) => {
      const created = metadata?.creationTimestamp;
      if (spec?.taint !== undefined && created !== undefined) spec.taint.timeAdded ??= created;
    },
    validate: validateRule,
    validateUpdate: () => [],
    validateStatus,
    keptByStatus: CLIENT_METADATA,
    hasStatus: true,
    countsGenerations: true,
  },
};

function validateRule({ spec }: Readonly<DeviceTaintRule>): Errors {
  if (spec?.taint === undefined) return [required('spec.taint')];
  const { driver, pool, device } = spec.deviceSelector ?? {};
  return [
    ...(driver === undefined ? [] : validateDriver('spec.deviceSelector.driver', driver)),
    ...(pool === undefined ? [] : validatePool('spec.deviceSelector.pool', pool)),
    ...(device === undefined ? [] : validateLabelName('spec.deviceSelector.device', device)),
    ...validateTaint(spec.taint, 'spec.taint'),
  ];
}

function validateStatus({ status }: Readonly<DeviceTaintRule>): Errors {
  const conditions = status?.conditions ?? [];
  return validateList('status.conditions', conditions, CONDITIONS_LIMIT, (one, path) => [
    ...oneOf(`${path}.status`, one.status, ['False', 'True', 'Unknown']),
    ...(conditions.find(({ type }) => type === one.type) === one
      ? []
      : [duplicate(path, one.type)]),
  ]);
}
