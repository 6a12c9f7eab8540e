// StorageClass: how volumes that name it are made.

import type { StorageClass } from 'kubernetes-types/storage/v1.d.ts';
import type { TopologySelectorTerm } from 'kubernetes-types/core/v1.d.ts';
import { duplicate, required, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause, oneOf, requiredName, unchanged } from '../rules/field-rules.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { qualifiedNameProblems, subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column } from '../columns.ts';
import { validateParameters } from './parameters.ts';
import { canonicalJson } from '../values/canonical-json.ts';
import { firstIndex } from '../values/first-index.ts';

/** The annotations that mark the default class, for claims that name none. */
const DEFAULT_MARKS = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];

const IMMUTABLE = ['parameters', 'provisioner', 'reclaimPolicy', 'volumeBindingMode'] as const;

export const storageClassKind: KindDefinition<'StorageClass'> = {
  names: {
    kind: 'StorageClass',
    group: 'storage.k8s.io',
    version: 'v1',
    plural: 'storageclasses',
    singular: 'storageclass',
    shortNames: ['sc'],
    categories: [],
    namespaced: false,
  },
  schema: 'storage.v1.StorageClass',
  subresources: [],
  columns: [
    {
      ...column<'StorageClass'>('Name', 'Unique in the cluster.', ({ metadata }) => {
        const isDefault = DEFAULT_MARKS.some((mark) => metadata?.annotations?.[mark] === 'true');
        return `${metadata?.name ?? ''}${isDefault ? ' (default)' : ''}`;
      }),
      format: 'name',
    },
    column(
      'Provisioner',
      'The provisioner of the volumes.',
      ({ provisioner }) => provisioner ?? '',
    ),
    column(
      'ReclaimPolicy',
      'What happens to a volume when its claim is deleted.',
      ({ reclaimPolicy }) => reclaimPolicy ?? 'Delete',
    ),
    column(
      'VolumeBindingMode',
      'When a volume is provisioned and bound.',
      ({ volumeBindingMode }) => volumeBindingMode ?? 'Immediate',
    ),
    column(
      'AllowVolumeExpansion',
      'Whether volumes can be expanded.',
      ({ allowVolumeExpansion }) => allowVolumeExpansion === true,
      'boolean',
    ),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: (storageClass) => {
      storageClass.reclaimPolicy ??= 'Delete';
      storageClass.volumeBindingMode ??= 'Immediate';
    },
    validate: validateStorageClass,
    validateUpdate: (next, old) =>
      IMMUTABLE.flatMap((field) => unchanged(field, next[field], old[field])),
    hasStatus: false,
    countsGenerations: false,
  },
};

export const provisionerProblems = (name: string): readonly string[] =>
  qualifiedNameProblems(name.toLowerCase());

function validateStorageClass(storageClass: Readonly<StorageClass>): readonly FieldError[] {
  const { provisioner, parameters, reclaimPolicy, volumeBindingMode } = storageClass;
  const terms = (storageClass.allowedTopologies ?? []).map((term) => canonicalJson(term));
  return [
    ...requiredName('provisioner', provisioner, provisionerProblems),
    ...validateParameters(parameters, 'parameters'),
    ...oneOf('reclaimPolicy', reclaimPolicy, ['Delete', 'Retain']),
    ...oneOf('volumeBindingMode', volumeBindingMode, ['Immediate', 'WaitForFirstConsumer']),
    ...(storageClass.allowedTopologies ?? []).flatMap((term, i) => {
      const path = `allowedTopologies[${i}]`;
      const isRepeated = firstIndex(terms, terms[i]) < i;
      const at = `${path}.matchLabelExpressions`;
      return [
        ...validateTerm(term, path),
        ...((term.matchLabelExpressions ?? []).length === 0 ? [required(at)] : []),
        ...(isRepeated ? [duplicate(at, '')] : []),
      ];
    }),
  ];
}

const validateTerm = (
  { matchLabelExpressions = [] }: Readonly<TopologySelectorTerm>,
  path: string,
): readonly FieldError[] => {
  const keys = matchLabelExpressions.map(({ key }) => key);
  return matchLabelExpressions.flatMap(({ key, values }, i) => {
    const at = `${path}.matchLabelExpressions[${i}]`;
    const isRepeated = firstIndex(keys, key) < i;
    return [
      ...invalidBecause(`${at}.key`, key, qualifiedNameProblems(key)),
      ...(isRepeated ? [duplicate(`${at}.key`, key)] : []),
      ...(values.length === 0 ? [required(`${at}.values`)] : []),
      ...values.flatMap((value, j) =>
        firstIndex(values, value) < j ? [duplicate(`${at}.values[${j}]`, value)] : [],
      ),
    ];
  });
};
