// An audit policy in Kubernetes' format, `audit.k8s.io/v1 Policy`: which requests are recorded, and how much of them.

import { failed, isObject, ok, readYaml, SkeinError, type Result } from '../../../runtime/index.ts';
import {
  formatFieldErrors,
  invalid,
  notSupported,
  required,
  type FieldError,
} from '../../kinds/rules/field-errors.ts';
import type { JsonObject } from '../request/json-object.ts';

export const AUDIT_VERSION = 'audit.k8s.io/v1';

const LEVELS = ['None', 'Metadata', 'Request', 'RequestResponse'] as const;
const STAGES = ['RequestReceived', 'ResponseStarted', 'ResponseComplete', 'Panic'] as const;
export type AuditLevel = (typeof LEVELS)[number];
export type AuditStage = (typeof STAGES)[number];

export interface AuditedResources {
  /** Empty for the core group, `*` for all. */
  readonly group?: string;
  readonly resources?: readonly string[];
  readonly resourceNames?: readonly string[];
}

/** The first rule that matches a request counts. An empty list matches everything. */
export interface AuditRule {
  readonly level: AuditLevel;
  readonly users?: readonly string[];
  readonly userGroups?: readonly string[];
  readonly verbs?: readonly string[];
  readonly resources?: readonly AuditedResources[];
  /** An empty string matches cluster-scoped objects. */
  readonly namespaces?: readonly string[];
  readonly nonResourceURLs?: readonly string[];
  readonly omitStages?: readonly AuditStage[];
  readonly omitManagedFields?: boolean;
}

export interface AuditPolicy {
  readonly rules: readonly AuditRule[];
  readonly omitStages?: readonly AuditStage[];
  readonly omitManagedFields?: boolean;
}

type Errors = readonly FieldError[];

/** The expected type of each field: `text`, `texts`, `flag`, or a function that checks a nested value. */
type Shape = Readonly<
  Record<string, 'text' | 'texts' | 'flag' | ((path: string, one: JsonObject) => Errors)>
>;

const RESOURCES: Shape = { group: 'text', resources: 'texts', resourceNames: 'texts' };

const RULE: Shape = {
  level: 'text',
  users: 'texts',
  userGroups: 'texts',
  verbs: 'texts',
  resources: (path, one) => [...checkShape(path, one, RESOURCES), ...checkResources(path, one)],
  namespaces: 'texts',
  nonResourceURLs: 'texts',
  omitStages: 'texts',
  omitManagedFields: 'flag',
};

const POLICY: Shape = {
  apiVersion: 'text',
  kind: 'text',
  metadata: () => [],
  rules: (path, one) => [...checkShape(path, one, RULE), ...checkRule(path, one)],
  omitStages: 'texts',
  omitManagedFields: 'flag',
};

const below = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`);

const isTexts = (value: unknown): value is readonly string[] =>
  Array.isArray(value) && value.every((one) => typeof one === 'string');

/** Unknown fields are refused: with a typo, an audit policy would record less than its author intended. */
function checkShape(path: string, object: JsonObject, shape: Shape): Errors {
  return Object.entries(object).flatMap(([name, value]) => {
    const at = below(path, name);
    const wanted = Object.hasOwn(shape, name) ? shape[name] : undefined;
    if (wanted === undefined) return [invalid(at, value, 'the policy has no such field')];
    if (value === null || name === 'metadata') return [];
    if (wanted === 'text')
      return typeof value === 'string' ? [] : [invalid(at, value, 'must be a string')];
    if (wanted === 'flag')
      return typeof value === 'boolean' ? [] : [invalid(at, value, 'must be true or false')];
    if (wanted === 'texts')
      return isTexts(value) ? [] : [invalid(at, value, 'must be a list of strings')];
    if (!Array.isArray(value)) return [invalid(at, value, 'must be a list')];
    return value.flatMap((one, i) =>
      isObject(one)
        ? wanted(`${at}[${i}]`, one)
        : [invalid(`${at}[${i}]`, one, 'must be an object')],
    );
  });
}

const stagesOf = (path: string, { omitStages }: JsonObject): Errors =>
  (isTexts(omitStages) ? omitStages : []).flatMap((stage, i) =>
    STAGES.some((known) => known === stage)
      ? []
      : [
          invalid(
            `${below(path, 'omitStages')}[${i}]`,
            stage,
            `allowed stages are ${STAGES.join(',')}`,
          ),
        ],
  );

const isFilled = (value: unknown): boolean => Array.isArray(value) && value.length > 0;

function checkResources(path: string, { resources, resourceNames }: JsonObject): Errors {
  const why = 'using resourceNames requires at least one resource';
  return isFilled(resourceNames) && !isFilled(resources)
    ? [invalid(`${path}.resourceNames`, resourceNames, why)]
    : [];
}

function checkRule(path: string, rule: JsonObject): Errors {
  const { level, nonResourceURLs, resources, namespaces } = rule;
  const at = `${path}.nonResourceURLs`;
  const levels: Errors =
    level === undefined || level === ''
      ? [required(`${path}.level`)]
      : LEVELS.some((known) => known === level)
        ? []
        : [notSupported(`${path}.level`, level, LEVELS)];
  const urls = (isTexts(nonResourceURLs) ? nonResourceURLs : []).flatMap((url, i) => [
    ...(url === '*' || url.startsWith('/')
      ? []
      : [invalid(`${at}[${i}]`, url, "non-resource URL rules must begin with a '/' character")]),
    ...(url.slice(0, -1).includes('*')
      ? [
          invalid(
            `${at}[${i}]`,
            url,
            "non-resource URL wildcards '*' must be the final character of the rule",
          ),
        ]
      : []),
  ]);
  const both = 'rules cannot apply to both regular resources and non-resource URLs';
  const isBoth = isFilled(nonResourceURLs) && (isFilled(resources) || isFilled(namespaces));
  return [
    ...levels,
    ...urls,
    ...stagesOf(path, rule),
    ...(isBoth ? [invalid(at, nonResourceURLs, both)] : []),
  ];
}

function errorsOf(value: JsonObject): Errors {
  const { apiVersion, kind, rules } = value;
  return [
    ...(apiVersion === AUDIT_VERSION
      ? []
      : [notSupported('apiVersion', apiVersion, [AUDIT_VERSION])]),
    ...(kind === 'Policy' ? [] : [notSupported('kind', kind, ['Policy'])]),
    // Without rules nothing would be recorded, which is never the intent of a policy.
    ...(isFilled(rules) ? [] : [required('rules', 'a policy needs at least one rule')]),
    ...checkShape('', value, POLICY),
    ...stagesOf('', value),
  ];
}

/** Reads YAML or JSON. */
export function parseAuditPolicy(text: string): Result<AuditPolicy> {
  const refuse = (why: string) => failed(new SkeinError('invalid', `invalid audit policy: ${why}`));
  const documents = readYaml(text);
  if (!documents.ok) return refuse(documents.error.message);
  const [policy, ...more] = documents.value;
  if (more.length > 0 || !isObject(policy)) return refuse('expected exactly one YAML object');
  const errors = errorsOf(policy);
  return errors.length === 0
    ? ok(policy as unknown as AuditPolicy)
    : refuse(formatFieldErrors(errors));
}
