// Validates the spec of a FlowSchema: precedence, subjects and rules.

import type {
  FlowSchema,
  NonResourcePolicyRule,
  PolicyRulesWithSubjects,
  ResourcePolicyRule,
  Subject,
} from 'kubernetes-types/flowcontrol/v1.d.ts';
import { forbidden, invalid, notSupported, required } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { invalidBecause, oneOf, requiredName, sameValue } from '../rules/field-rules.ts';
import { labelProblems, subdomainProblems } from '../../values/name-rules.ts';
import { MANDATORY_SCHEMAS } from './built-in-schemas.ts';

type Errors = readonly FieldError[];

const PRECEDENCE_LIMIT = 10_000;
const ALL = '*';
const VERBS = [
  'get',
  'list',
  'create',
  'update',
  'delete',
  'deletecollection',
  'patch',
  'watch',
  'proxy',
];

export function validateFlowSchema({ metadata, spec }: Readonly<FlowSchema>): Errors {
  if (spec === undefined) return [];
  const name = metadata?.name ?? '';
  const { matchingPrecedence, distinguisherMethod, priorityLevelConfiguration: level } = spec;
  const fixed = MANDATORY_SCHEMAS.find((one) => one.metadata?.name === name)?.spec;
  return [
    ...validatePrecedence(name, matchingPrecedence ?? 0),
    ...oneOf('spec.distinguisherMethod.type', distinguisherMethod?.type, ['ByNamespace', 'ByUser']),
    ...((level?.name ?? '') === ''
      ? [required('spec.priorityLevelConfiguration.name', 'must reference a priority level')]
      : requiredName('spec.priorityLevelConfiguration.name', level.name, subdomainProblems)),
    ...(spec.rules ?? []).flatMap((rule, i) => validateRule(rule, `spec.rules[${i}]`)),
    ...(fixed === undefined || sameValue(spec, fixed)
      ? []
      : [invalid('spec', spec, `spec of '${name}' must equal the fixed value`)]),
  ];
}

function validatePrecedence(name: string, value: number): Errors {
  const path = 'spec.matchingPrecedence';
  if (value <= 0) return [invalid(path, value, 'must be a positive value')];
  if (value > PRECEDENCE_LIMIT) {
    return [invalid(path, value, `must not be greater than ${PRECEDENCE_LIMIT}`)];
  }
  return value === 1 && name !== 'exempt'
    ? [invalid(path, value, "only the schema named 'exempt' may have matchingPrecedence 1")]
    : [];
}

function validateRule(rule: Partial<PolicyRulesWithSubjects>, path: string): Errors {
  const { subjects = [], resourceRules = [], nonResourceRules = [] } = rule;
  const none = resourceRules.length === 0 && nonResourceRules.length === 0;
  return [
    ...(subjects.length === 0
      ? [required(`${path}.subjects`, 'subjects must contain at least one value')]
      : subjects.flatMap((subject, i) => validateSubject(subject, `${path}.subjects[${i}]`))),
    ...(none
      ? [required(path, 'at least one of resourceRules and nonResourceRules has to be non-empty')]
      : []),
    ...resourceRules.flatMap((one, i) => validateResources(one, `${path}.resourceRules[${i}]`)),
    ...nonResourceRules.flatMap((one, i) => validatePaths(one, `${path}.nonResourceRules[${i}]`)),
  ];
}

const SUBJECTS = { ServiceAccount: 'serviceAccount', User: 'user', Group: 'group' } as const;

const isSubject = (kind: string): kind is keyof typeof SUBJECTS => Object.hasOwn(SUBJECTS, kind);

/** A subject must set the field that matches its kind, and no other field. */
function validateSubject(subject: Subject, path: string): Errors {
  const { kind } = subject;
  if (!isSubject(kind)) return [notSupported(`${path}.kind`, kind, Object.keys(SUBJECTS))];
  const own = SUBJECTS[kind];
  const strange = Object.entries(SUBJECTS).flatMap(([other, field]) =>
    other === kind || subject[field] === undefined
      ? []
      : [
          forbidden(
            `${path}.${field}`,
            `${field} is forbidden when subject kind is not '${other}'`,
          ),
        ],
  );
  const given = subject[own];
  const at = `${path}.${own}`;
  if (given === undefined) {
    return [required(at, `${own} is required when subject kind is '${kind}'`), ...strange];
  }
  const { serviceAccount } = subject;
  if (kind !== 'ServiceAccount' || serviceAccount === undefined) {
    return [...(given.name === '' ? [required(`${at}.name`)] : []), ...strange];
  }
  const { name, namespace } = serviceAccount;
  return [
    ...(name === ALL ? [] : requiredName(`${at}.name`, name, subdomainProblems)),
    ...((namespace ?? '') === ''
      ? [required(`${at}.namespace`, 'must specify namespace for service account')]
      : invalidBecause(`${at}.namespace`, namespace, labelProblems(namespace))),
    ...strange,
  ];
}

/** The list must not be empty, and `*` must be its only entry if present. */
function whole(path: string, list: readonly string[] | undefined, empty: string, others: string) {
  if ((list ?? []).length === 0) return [required(path, empty)];
  return list!.length > 1 && list!.includes(ALL)
    ? [invalid(path, list, `if '*' is present, must not specify other ${others}`)]
    : [];
}

const validateVerbs = (path: string, verbs: readonly string[] | undefined): Errors => [
  ...whole(path, verbs, 'verbs must contain at least one value', 'verbs'),
  ...((verbs ?? []).every((verb) => verb === ALL || VERBS.includes(verb))
    ? []
    : [notSupported(path, verbs, VERBS)]),
];

function validateResources(rule: ResourcePolicyRule, path: string): Errors {
  const { verbs, apiGroups, resources, namespaces = [], clusterScope = false } = rule;
  const needsNamespace = namespaces.length > 0 || !clusterScope;
  const supply = 'resource rules must supply at least one';
  const scoped = 'resource rules that are not cluster scoped must supply at least one namespace';
  return [
    ...validateVerbs(`${path}.verbs`, verbs),
    ...whole(`${path}.apiGroups`, apiGroups, `${supply} api group`, 'api groups'),
    ...whole(`${path}.resources`, resources, `${supply} resource`, 'resources'),
    ...(needsNamespace ? whole(`${path}.namespaces`, namespaces, scoped, 'namespaces') : []),
    ...namespaces.flatMap((namespace, i) =>
      (namespace === ALL ? [] : labelProblems(namespace)).map((problem) =>
        invalid(
          `${path}.namespaces[${i}]`,
          namespace,
          `each member of this list must be '*' or a DNS-1123 label; ${problem}`,
        ),
      ),
    ),
  ];
}

function validatePaths({ verbs, nonResourceURLs }: NonResourcePolicyRule, path: string): Errors {
  const at = `${path}.nonResourceURLs`;
  return [
    ...validateVerbs(`${path}.verbs`, verbs),
    ...whole(
      at,
      nonResourceURLs,
      'nonResourceURLs must contain at least one value',
      'non-resource URLs',
    ),
    ...(nonResourceURLs ?? []).flatMap((url, i) =>
      url === ALL ? [] : invalidBecause(`${at}[${i}]`, url, pathProblems(url)),
    ),
  ];
}

function pathProblems(url: string): readonly string[] {
  if (url === '') return ['must not be empty'];
  if (!url.startsWith('/')) return ['must start with slash'];
  if (url.includes(' ')) return ['must not contain white-space'];
  if (url.includes('//')) return ['must not contain double slash'];
  const star = url.indexOf(ALL);
  return star < 0 || (star === url.length - 1 && url.endsWith('/*'))
    ? []
    : ['wildcard can only do suffix matching'];
}
