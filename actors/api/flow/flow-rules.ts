// Decides whether a FlowSchema matches a request. Pure.

import type {
  FlowSchema,
  NonResourcePolicyRule,
  ResourcePolicyRule,
  Subject,
} from 'kubernetes-types/flowcontrol/v1.d.ts';
import type {
  Attributes,
  PathAttributes,
  ResourceAttributes,
} from '../authorization/attributes.ts';
import type { User } from '../request/api-request.ts';

const ALL = '*';
const ACCOUNT = 'system:serviceaccount:';

const has = (list: readonly string[] | undefined, value: string): boolean =>
  list !== undefined && (list.includes(value) || list.includes(ALL));

function isSubject({ kind, user, group, serviceAccount }: Subject, requester: User): boolean {
  switch (kind) {
    case 'User':
      return user?.name === ALL || user?.name === requester.name;
    case 'Group':
      return group !== undefined && (group.name === ALL || requester.groups.includes(group.name));
    case 'ServiceAccount': {
      if (serviceAccount === undefined) return false;
      const { namespace, name } = serviceAccount;
      return name === ALL
        ? requester.name.startsWith(`${ACCOUNT}${namespace}:`)
        : requester.name === `${ACCOUNT}${namespace}:${name}`;
    }
    default:
      return false;
  }
}

function allowsResource(rule: ResourcePolicyRule, asked: ResourceAttributes): boolean {
  const { verb, group, resource, subresource, namespace } = asked;
  const whole = subresource === '' ? resource : `${resource}/${subresource}`;
  return (
    has(rule.verbs, verb) &&
    has(rule.apiGroups, group) &&
    has(rule.resources, whole) &&
    (namespace === '' ? rule.clusterScope === true : has(rule.namespaces, namespace))
  );
}

/** The pattern `/healthz` also matches all paths below it, as `/healthz/*` does. */
const coversPath = (pattern: string, path: string): boolean =>
  pattern === ALL ||
  pattern === path ||
  path.startsWith(`${pattern.replace(/\/?\*$/, '').replace(/\/$/, '')}/`);

const allowsPath = (
  { verbs, nonResourceURLs }: NonResourcePolicyRule,
  { verb, path }: PathAttributes,
): boolean => has(verbs, verb) && nonResourceURLs.some((pattern) => coversPath(pattern, path));

export const schemaMatches = ({ spec }: FlowSchema, user: User, asked: Attributes): boolean =>
  (spec?.rules ?? []).some(
    ({ subjects, resourceRules = [], nonResourceRules = [] }) =>
      (asked.type === 'path'
        ? nonResourceRules.some((rule) => allowsPath(rule, asked))
        : resourceRules.some((rule) => allowsResource(rule, asked))) &&
      subjects.some((subject) => isSubject(subject, user)),
  );
