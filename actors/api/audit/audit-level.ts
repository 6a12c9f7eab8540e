// Finds out how much of a request an audit policy records. Pure.

import type { Attributes, ResourceAttributes } from '../authorization/attributes.ts';
import type { User } from '../request/api-request.ts';
import type {
  AuditedResources,
  AuditLevel,
  AuditPolicy,
  AuditRule,
  AuditStage,
} from './audit-policy.ts';

export interface Recording {
  readonly level: AuditLevel;
  readonly omitStages: readonly AuditStage[];
  readonly omitManagedFields: boolean;
}

const isOpen = (list: readonly unknown[] | undefined): boolean => (list ?? []).length === 0;

const has = (list: readonly string[] | undefined, value: string): boolean =>
  isOpen(list) || list!.includes(value);

/**
 * Matches `pods`, `pods/log`, `pods/*` (all subresources), and a star with a subresource (that subresource of any
 * resource).
 */
function coversResource(pattern: string, { resource, subresource }: ResourceAttributes): boolean {
  if (pattern === '*') return true;
  const whole = subresource === '' ? resource : `${resource}/${subresource}`;
  return (
    pattern === whole ||
    (subresource !== '' && pattern === `*/${subresource}`) ||
    pattern === `${resource}/*`
  );
}

const coversObject = (
  { group = '', resources, resourceNames }: AuditedResources,
  asked: ResourceAttributes,
): boolean =>
  (group === '*' || group === asked.group) &&
  (isOpen(resources) || resources!.some((pattern) => coversResource(pattern, asked))) &&
  has(resourceNames, asked.name);

const coversPath = (pattern: string, path: string): boolean =>
  pattern === path || (pattern.endsWith('*') && path.startsWith(pattern.slice(0, -1)));

function matches(rule: AuditRule, user: User | undefined, asked: Attributes): boolean {
  const groups = user?.groups ?? [];
  if (!has(rule.users, user?.name ?? '') || !has(rule.verbs, asked.verb)) return false;
  if (!isOpen(rule.userGroups) && !groups.some((group) => rule.userGroups!.includes(group))) {
    return false;
  }
  if (!isOpen(rule.namespaces) || !isOpen(rule.resources)) {
    return (
      asked.type === 'resource' &&
      has(rule.namespaces, asked.namespace) &&
      (isOpen(rule.resources) || rule.resources!.some((one) => coversObject(one, asked)))
    );
  }
  if (isOpen(rule.nonResourceURLs)) return true;
  return (
    asked.type === 'path' &&
    rule.nonResourceURLs!.some((pattern) => coversPath(pattern, asked.path))
  );
}

/** The user is undefined for a request that is not authenticated. */
export function recordingOf(
  policy: AuditPolicy,
  user: User | undefined,
  asked: Attributes,
): Recording {
  const rule = policy.rules.find((one) => matches(one, user, asked));
  return {
    level: rule?.level ?? 'None',
    omitStages: [...(policy.omitStages ?? []), ...(rule?.omitStages ?? [])],
    omitManagedFields: rule?.omitManagedFields ?? policy.omitManagedFields ?? false,
  };
}
