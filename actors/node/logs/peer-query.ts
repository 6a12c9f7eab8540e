// The log query that one peer sends to another. Pure.

import { z } from 'zod';
import { matchesLabels } from '../../kinds/values/label-selectors.ts';
import type { PodRecord } from './pod-record.ts';

const requirement = z.object({
  key: z.string(),
  operator: z.enum(['in', 'not-in', 'exists', 'not-exists', 'greater', 'less']),
  values: z.array(z.string()),
});

const scoped = z.object({
  /** The namespace's uid. */
  uid: z.string(),
  /** The pods in the namespace whose logs may be read. Absent for all pods. */
  pods: z.array(z.string()).optional(),
});

export const peerLogQuery = z.object({
  what: z.enum(['logs', 'events', 'requests']),
  /** Search the replicas of this other peer's logs, not the queried peer's own. */
  copyOf: z
    .string()
    .regex(/^[\w-]{1,128}$/)
    .optional(),
  /** What the caller is authorised to read; `all` includes deleted namespaces. */
  scope: z.union([z.literal('all'), z.array(scoped)]),
  namespace: z.string().optional(),
  pod: z.string().optional(),
  container: z.string().optional(),
  owner: z.object({ kind: z.string(), name: z.string() }).optional(),
  selector: z.array(requirement),
  /** Texts that a line must contain. Those without capital letters are matched case-insensitively. */
  contains: z.array(z.string()),
  /** Texts that a line must not contain. */
  not: z.array(z.string()),
  regexp: z.array(z.string()),
  sinceMs: z.number().optional(),
  /** Only lines older than this. */
  untilMs: z.number().optional(),
  /** How many of the newest lines to return. */
  limit: z.number().int().positive(),
  /** How many context lines to return before and after each match. */
  context: z.number().int().nonnegative(),
});
export type PeerLogQuery = Readonly<z.infer<typeof peerLogQuery>>;

/** Whether the query selects this pod's logs, and the caller may read them. */
export function matchesQuery(query: PeerLogQuery, record: PodRecord): boolean {
  const { what, scope, namespace, pod, owner, selector } = query;
  return (
    record.what === what &&
    isInScope(scope, record) &&
    (namespace === undefined || namespace === record.namespace) &&
    (pod === undefined || pod === record.name) &&
    (owner === undefined ||
      record.owners.some((one) => isSameKind(one.kind, owner.kind) && one.name === owner.name)) &&
    matchesLabels(selector, record.labels)
  );
}

const isSameKind = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase();

const isInScope = (scope: PeerLogQuery['scope'], { namespaceUid, name }: PodRecord): boolean =>
  scope === 'all' ||
  scope.some(({ uid, pods }) => uid === namespaceUid && (pods?.includes(name) ?? true));
