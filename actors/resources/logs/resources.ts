// The log search over all peers, as an API resource. The response has one JSON document per line; the last names the
// peers that did not respond.

import { Readable } from 'node:stream';
import { failed, ok, SkeinError, type Clock, type Result } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { tenantOf } from '../../api/flow/tenant.ts';
import { createQuerySlots } from '../../api/query-slots.ts';
import type { PeerLogQuery } from '../../node/logs/peer-query.ts';
import { readLogQuery, type LogQuery } from '../../node/logs/log-query.ts';
import type { FoundLogs, LogSearch } from '../../node/logs/log-search.ts';
import type { NodeLine } from '../../node/logs/merged-results.ts';
import type { UserAction } from '../../objects/store/write-origin.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { timeText } from '../extra-replies.ts';
import { isAccessLog } from '../../node/logs/pod-record.ts';

/**
 * The limit on namespaces in a query. A query lists the namespaces that the user may read, unless the user may read
 * all.
 */
const NAMESPACES_LIMIT = 1_000;
/** A search holds its slot until its lines, up to 8 MiB, are sent. */
const SLOTS = { what: 'log searches', slots: 6, slotsPerUser: 2 };
const SEND_TIMEOUT_MS = 120_000;

export interface LogResourceDependencies {
  readonly view: Pick<ObjectView, 'get' | 'list' | 'getByUid'>;
  readonly logSearch: Pick<LogSearch, 'search' | 'hasReplicasOf'>;
  readonly clock: Pick<Clock, 'wallMs' | 'setTimer'>;
}

/** Any user may search, and gets what their rights on `pods/log` and `events` allow. */
export const logResource = (deps: LogResourceDependencies): ExtraResource => ({
  plural: 'logs',
  singular: 'log',
  kind: 'LogLine',
  description:
    'Searches the pod logs of all nodes, and responds with one JSON document per line. ' +
    '[Log storage](logs.md#api-and-files) lists the query parameters.',
  verbs: ['list'],
  // The response is not a list of objects, which clients that list every resource expect.
  isUnlisted: true,
  handler: searchHandler(deps),
});

function searchHandler({
  view,
  logSearch,
  clock,
}: LogResourceDependencies): ExtraResource['handler'] {
  const takeSlot = createQuerySlots({ ...SLOTS, clock });
  return async ({ query, may, user }) => {
    const read = readLogQuery(query, clock.wallMs());
    if (!read.ok) return read;
    const scope = scopeOf(view, read.value, may);
    if (!scope.ok) return scope;
    const { query: question } = read.value;
    const node = read.value.node ?? onlyNodeOf(view, question);
    const nodes = view.list('Node').map(({ metadata }) => metadata.name);
    const isKnown = (name: string): boolean =>
      nodes.includes(name) || logSearch.hasReplicasOf(name);
    if (read.value.node !== undefined && !isKnown(read.value.node)) {
      return failed(new SkeinError('not-found', `there is no node "${node}"`));
    }
    // A user who may read nothing causes no work on the nodes, and learns nothing about them.
    const asked = scope.value.length === 0 ? [] : node === undefined ? nodes : [node];
    const slot = await takeSlot(tenantOf(user.name));
    if (!slot.ok) return slot;
    const found = await logSearch
      .search({ ...question, scope: scope.value }, asked, node)
      .catch((error: unknown) => {
        slot.value();
        throw error;
      });
    const stream = Readable.from(documents(found, question, view, scope.value));
    const timer = clock.setTimer(SEND_TIMEOUT_MS, () => stream.destroy());
    stream.once('close', () => {
      timer.cancel();
      slot.value();
    });
    return ok({ stream, contentType: 'application/x-ndjson' });
  };
}

/**
 * The node of a pod whose name is random, so that no earlier pod had it. Other names recur, and the store does not
 * record where deleted pods ran.
 */
function onlyNodeOf(
  view: LogResourceDependencies['view'],
  { what, namespace, pod: name }: LogQuery['query'],
): string | undefined {
  if (what !== 'logs' || namespace === undefined || name === undefined) return undefined;
  const { metadata, spec } = view.get('Pod', namespace, name) ?? {};
  const isOrdinal = metadata?.ownerReferences?.some(({ kind }) => kind === 'StatefulSet') === true;
  return metadata?.generateName === undefined || isOrdinal ? undefined : spec?.nodeName;
}

/** What the user may read: everything, certain namespaces, or single pods in them. */
function scopeOf(
  view: LogResourceDependencies['view'],
  { query }: LogQuery,
  may: ExtraRequest['may'],
): Result<PeerLogQuery['scope']> {
  const { what, namespace: wanted, pod } = query;
  const action = (namespace: string, name = ''): UserAction =>
    what === 'events'
      ? { verb: 'list', group: '', resource: 'events', subresource: '', namespace, name }
      : { verb: 'get', group: '', resource: 'pods', subresource: 'log', namespace, name };
  if (may(action(''))) return ok('all');
  const namespaces = view
    .list('Namespace')
    .filter(({ metadata }) => wanted === undefined || metadata.name === wanted);
  const scope = namespaces.flatMap(({ metadata }) => {
    const { name, uid } = metadata;
    if (may(action(name))) return [{ uid }];
    // An RBAC rule with resource names applies only to the pod that the query names.
    const pods = what === 'logs' && pod !== undefined && may(action(name, pod)) ? [pod] : [];
    return pods.length === 0 ? [] : [{ uid, pods }];
  });
  if (scope.length > NAMESPACES_LIMIT) {
    const why = `you may read ${scope.length} namespaces, but not all: name one with namespace=NAME`;
    return failed(new SkeinError('invalid', why));
  }
  if (scope.length === 0 && wanted !== undefined) {
    const right = what === 'events' ? 'list events' : 'get pods/log';
    return failed(new SkeinError('forbidden', `you may not ${right} in namespace "${wanted}"`));
  }
  return ok(scope);
}

function* documents(
  { lines, isCut, unreachable, late, replicas }: FoundLogs,
  { what, namespace: wanted }: LogQuery['query'],
  view: LogResourceDependencies['view'],
  scope: PeerLogQuery['scope'],
): Generator<string> {
  const gone = new Map<string, boolean>();
  const isGone = ({ podUid }: NodeLine): boolean => {
    if (what !== 'logs' || isAccessLog(podUid)) return false;
    return gone.getOrInsertComputed(podUid, () => view.getByUid('Pod', podUid) === undefined);
  };
  for (const line of lines) {
    const { time, namespace, pod, container, node, text, bytes } = line;
    yield `${JSON.stringify({
      time,
      namespace,
      pod,
      container,
      node,
      text,
      bytes,
      gone: isGone(line) || undefined,
      context: line.isContext,
      gap: line.isGap,
    })}\n`;
  }
  const end = {
    end: true,
    silent: unreachable,
    late: late.map(({ node, searchedToMs }) => ({ node, since: timeText(searchedToMs) })),
    copies:
      replicas.length === 0
        ? undefined
        : replicas.map(({ node, from, untilMs }) => ({ node, from, until: timeText(untilMs) })),
    until: isCut ? lines[0]?.time : undefined,
    namespaces:
      scope === 'all' || wanted !== undefined
        ? undefined
        : scope.flatMap(({ uid }) => view.getByUid('Namespace', uid)?.metadata.name ?? []),
  };
  yield `${JSON.stringify(end)}\n`;
}
