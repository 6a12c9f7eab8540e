// Validates a RoleBinding or ClusterRoleBinding: the role and the subjects that it names.

import type { RoleRef, Subject } from 'kubernetes-types/rbac/v1.d.ts';
import { notSupported, required, type FieldError } from '../rules/field-errors.ts';
import { requiredName, unchanged } from '../rules/field-rules.ts';
import { pathSegmentProblems, subdomainProblems } from '../../values/name-rules.ts';
import { RBAC_GROUP } from './role.ts';

type Errors = readonly FieldError[];

export interface Binding {
  readonly roleRef: RoleRef;
  readonly subjects?: readonly Subject[] | undefined;
}

/** A RoleBinding may refer to a Role in its namespace or to a ClusterRole; a ClusterRoleBinding only to a ClusterRole. */
export function validateBinding({ roleRef, subjects }: Binding, isNamespaced: boolean): Errors {
  return [
    ...(roleRef === undefined ? [] : validateRoleRef(roleRef, isNamespaced)),
    ...(subjects ?? []).flatMap((subject, i) =>
      validateSubject(subject, `subjects[${i}]`, isNamespaced),
    ),
  ];
}

export const validateBindingUpdate = (next: Binding, old: Binding): Errors =>
  unchanged('roleRef', next.roleRef, old.roleRef);

const supported = (path: string, value: string, values: readonly string[]): Errors =>
  values.includes(value) ? [] : [notSupported(path, value, values)];

function validateRoleRef({ apiGroup, kind, name }: RoleRef, isNamespaced: boolean): Errors {
  const kinds = isNamespaced ? ['Role', 'ClusterRole'] : ['ClusterRole'];
  return [
    ...supported('roleRef.apiGroup', apiGroup, [RBAC_GROUP]),
    ...supported('roleRef.kind', kind, kinds),
    ...requiredName('roleRef.name', name, pathSegmentProblems),
  ];
}

function validateSubject(subject: Subject, path: string, isNamespaced: boolean): Errors {
  const { kind, name, namespace, apiGroup = '' } = subject;
  switch (kind) {
    case 'ServiceAccount':
      return [
        ...requiredName(`${path}.name`, name, subdomainProblems),
        ...supported(`${path}.apiGroup`, apiGroup, ['']),
        ...(isNamespaced || (namespace ?? '') !== '' ? [] : [required(`${path}.namespace`)]),
      ];
    case 'User':
    case 'Group':
      return [
        ...(name === '' ? [required(`${path}.name`)] : []),
        ...supported(`${path}.apiGroup`, apiGroup, [RBAC_GROUP]),
      ];
    default:
      return [notSupported(`${path}.kind`, kind, ['ServiceAccount', 'User', 'Group'])];
  }
}
