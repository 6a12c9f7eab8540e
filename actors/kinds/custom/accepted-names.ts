// Decides a definition's accepted names: no two kinds of a group may share a name. The result is its status.

import type {
  CustomResourceDefinition,
  CustomResourceDefinitionNames,
} from 'kubernetes-types/apiextensions/v1.d.ts';
import { approvalCondition } from '../apiextensions/api-approval.ts';
import { isConditionTrue, withCondition, type Condition } from '../meta/conditions.ts';

type Definition = Readonly<CustomResourceDefinition>;

/** The name conflicts with other definitions of the group, in the order in which they are checked. */
const RULES: readonly (readonly [
  reason: string,
  of: (names: CustomResourceDefinitionNames) => readonly (string | undefined)[],
])[] = [
  ['PluralConflict', ({ plural }) => [plural]],
  ['SingularConflict', ({ singular }) => [singular]],
  ['ShortNamesConflict', ({ shortNames }) => shortNames ?? []],
  ['KindConflict', ({ kind }) => [kind]],
  ['ListKindConflict', ({ listKind }) => [listKind]],
];

const resourceNames = ({ plural, singular, shortNames }: CustomResourceDefinitionNames) =>
  [plural, singular, ...(shortNames ?? [])] as const;
const kindNames = ({ kind, listKind }: CustomResourceDefinitionNames) => [kind, listKind] as const;

function conflictOf({ spec }: Definition, others: readonly Definition[]): Condition | undefined {
  const taken = others.flatMap(({ status }) => status?.acceptedNames ?? []);
  const resources = new Set(taken.flatMap(resourceNames));
  const kinds = new Set(taken.flatMap(kindNames));
  for (const [reason, namesOf] of RULES) {
    const used = reason.endsWith('KindConflict') ? kinds : resources;
    const name = namesOf(spec.names).find((one) => one !== undefined && used.has(one));
    if (name === undefined) continue;
    const message = `${JSON.stringify(name)} is already in use`;
    return { type: 'NamesAccepted', status: 'False', reason, message };
  }
  return undefined;
}

const ACCEPTED: Condition = {
  type: 'NamesAccepted',
  status: 'True',
  reason: 'NoConflicts',
  message: 'no conflicts found',
};
const ESTABLISHED: Condition = {
  type: 'Established',
  status: 'True',
  reason: 'InitialNamesAccepted',
  message: 'the initial names have been accepted',
};
const NOT_ESTABLISHED: Condition = {
  type: 'Established',
  status: 'False',
  reason: 'NotAccepted',
  message: 'not all names are accepted',
};

/** Whether the definition's kind is served. An established kind stays served until the definition is deleted. */
export const isEstablished = ({ status }: Definition): boolean =>
  isConditionTrue(status?.conditions, 'Established');

/**
 * The definition with its accepted names, conditions and stored versions, given all definitions. `now` is in RFC 3339.
 */
export function withAcceptedNames(
  definition: Definition,
  all: readonly Definition[],
  now: string,
): Definition {
  const { spec, status, metadata } = definition;
  const others = all.filter(
    (one) => one.spec.group === spec.group && one.metadata?.name !== metadata?.name,
  );
  const conflict = conflictOf(definition, others);
  const isServed = conflict === undefined || isEstablished(definition);
  const named = withCondition<Condition>(status?.conditions, conflict ?? ACCEPTED, now);
  const established = withCondition(named, isServed ? ESTABLISHED : NOT_ESTABLISHED, now);
  const approval = approvalCondition(definition);
  const conditions =
    approval === undefined ? established : withCondition(established, approval, now);
  const stored = status?.storedVersions ?? [];
  const storage = spec.versions.find((version) => version.storage)?.name;
  const storedVersions =
    storage === undefined || stored.includes(storage) ? stored : [...stored, storage];
  const acceptedNames =
    conflict === undefined
      ? structuredClone(spec.names)
      : (status?.acceptedNames ?? { plural: '', kind: '' });
  return {
    ...definition,
    status: {
      ...status,
      conditions: [...conditions] as NonNullable<typeof status>['conditions'] & object,
      acceptedNames,
      storedVersions: [...storedVersions],
    },
  };
}
