// Lists recent changes, the newest first: creations, rollouts, restarts, moves, and machines that joined or left.

import {
  type ChangeObject,
  type RecordedChange,
  userText,
} from '../../actors/objects/history/change.ts';
import { fieldText } from '../../actors/objects/history/field-changes.ts';
import { plural } from './health.ts';
import type { Controller, ClusterEvent, Node, Peer } from './objects.ts';
import { conditionOf, idOf, lastTimeOf, timeOf } from './objects.ts';
import { WORKLOAD_KINDS } from './route.ts';
import { isFinishedRun, nameOf, type Workload } from './workloads.ts';

export interface Change {
  readonly time: string;
  /** The objects that had the same change at the same time. */
  readonly who: readonly string[];
  /** The verb phrase in singular and plural. */
  readonly did: readonly [one: string, many: string];
}

export interface Recent {
  readonly workloads: readonly Workload[];
  readonly nodes: Iterable<Node>;
  readonly peers: Iterable<Peer>;
  readonly events: Iterable<ClusterEvent>;
  /** The newest entries of the namespaces' change histories. */
  readonly recorded?: readonly ChangeObject[];
}

const HOUR_MS = 3_600_000;
/** Changes within this time are grouped. */
const TOGETHER_MS = 60_000;
const CHANGES_LIMIT = 20;
const NAMES_LIMIT = 4;
const FIELDS_LIMIT = 2;

/** The reasons of Events whose message can be shown as it is. */
const TOLD = new Set([
  'Evicted',
  'Preempted',
  'Rebalanced',
  'SuccessfulRescale',
  'TaintManagerEviction',
]);

const change = (time: string | undefined, subject: string, one: string, many = one): Change[] =>
  time === undefined ? [] : [{ time, who: [subject], did: [one, many] }];

const rolledOut = (controller: Controller): string | undefined => {
  const moved = conditionOf(controller, 'Progressing');
  return moved?.reason === 'NewReplicaSetAvailable' ? moved.lastUpdateTime : undefined;
};

/** All restarts of a workload count as one change, at the time of the last restart. */
function restarts(workload: Workload): Change[] {
  const ended = workload.pods
    .flatMap(({ pod }) => pod.status?.containerStatuses ?? [])
    .flatMap(({ lastState }) => lastState?.terminated ?? [])
    .sort((a, b) => ((a.finishedAt ?? '') < (b.finishedAt ?? '') ? 1 : -1));
  const [last] = ended;
  if (last === undefined) return [];
  const times = workload.restarts > 1 ? `, ${plural(workload.restarts, 'time')} so far` : '';
  const end = last.reason === 'OOMKilled' ? last.reason : `exit code ${last.exitCode ?? 0}`;
  return change(last.finishedAt, nameOf(workload), `restarted${times} (${end})`);
}

/** What changed, such as `main.image web:1 → web:2, and 2 more`. */
export function fieldsText({ fields, moreFields }: RecordedChange, limit = FIELDS_LIMIT): string {
  const more = moreFields + Math.max(0, fields.length - limit);
  return [...fields.slice(0, limit).map(fieldText), ...(more > 0 ? [`and ${more} more`] : [])].join(
    ', ',
  );
}

export const newestFirst = (recorded: readonly ChangeObject[]): readonly ChangeObject[] =>
  recorded.toReversed().sort((a, b) => b.status.time.localeCompare(a.status.time));

function ofRecorded({ metadata: { namespace }, status }: ChangeObject): Change[] {
  const { time, user, action, kind, name } = status;
  const subject = nameOf({
    namespace,
    name: WORKLOAD_KINDS.includes(kind) ? name : `${kind} ${name}`,
  });
  const did = `${action} by ${userText(user)}${action === 'changed' ? `: ${fieldsText(status)}` : ''}`;
  return change(time, subject, `was ${did}`, `were ${did}`);
}

/** `isRecorded`: the change history says more about the workload than its status does. */
function ofWorkload(workload: Workload, isRecorded: boolean): Change[] {
  if (isRecorded) return restarts(workload);
  if (isFinishedRun(workload)) return [];
  const { generation = 1, creationTimestamp } = workload.controller?.metadata ?? {};
  const name = nameOf(workload);
  const rolled = workload.controller && rolledOut(workload.controller);
  return [
    ...change(creationTimestamp, name, 'was created', 'were created'),
    // The first rollout is part of the workload's creation and is not listed separately.
    ...(generation > 1 ? change(rolled, name, 'was changed', 'were changed') : []),
    ...restarts(workload),
  ];
}

function ofNode(node: Node): Change[] {
  const { name = '', creationTimestamp } = node.metadata ?? {};
  const ready = conditionOf(node, 'Ready');
  const turned = ready?.lastTransitionTime;
  // A new machine becomes ready right after joining, which is not listed as a separate change.
  const isTurn = (timeOf(turned) ?? 0) - (timeOf(creationTimestamp) ?? 0) > TOGETHER_MS;
  return [
    ...change(creationTimestamp, name, 'joined'),
    ...(isTurn
      ? change(turned, name, ready?.status === 'True' ? 'became ready' : 'became unavailable')
      : []),
  ];
}

function ofPeer({ metadata, status = {} }: Peer): Change[] {
  const name = metadata?.name ?? '';
  if (status.state === 'left') return change(status.endedAt, name, 'left');
  if (status.state !== 'removed') return [];
  return change(status.endedAt, name, 'was removed', 'were removed');
}

const ofEvent = (event: ClusterEvent): Change[] =>
  TOLD.has(event.reason ?? '')
    ? change(lastTimeOf(event), event.involvedObject?.name ?? '', event.message ?? '')
    : [];

/** Merges adjacent changes of the same kind and time. */
function together(changes: readonly Change[]): readonly Change[] {
  const joined: Change[] = [];
  for (const next of changes) {
    const at = joined.findIndex(
      ({ did, time }) =>
        did[0] === next.did[0] && (timeOf(time) ?? 0) - (timeOf(next.time) ?? 0) < TOGETHER_MS,
    );
    const before = joined[at];
    if (before === undefined) joined.push(next);
    else joined[at] = { ...before, who: [...new Set([...before.who, ...next.who])] };
  }
  return joined;
}

/** The changes of the last hour. */
export function changesOf(
  { workloads, nodes, peers, events, recorded = [] }: Recent,
  nowMs: number,
): readonly Change[] {
  const recordedIds = new Set(
    recorded.map(({ metadata, status }) => idOf({ ...status, namespace: metadata.namespace })),
  );
  const all = [
    ...recorded.flatMap(ofRecorded),
    ...workloads.flatMap((one) => ofWorkload(one, recordedIds.has(one.id))),
    ...[...nodes].flatMap(ofNode),
    ...[...peers].flatMap(ofPeer),
    ...[...events].flatMap(ofEvent),
  ]
    .filter(({ time }) => nowMs - (timeOf(time) ?? 0) < HOUR_MS)
    .sort((a, b) => (timeOf(b.time) ?? 0) - (timeOf(a.time) ?? 0));
  return together(all).slice(0, CHANGES_LIMIT);
}

/** Lists the changed objects, such as `web, cart and 3 more`. */
export function whoText({ who }: Change): string {
  const names = [...who].sort();
  const more = names.length - NAMES_LIMIT;
  const shown = more > 0 ? [...names.slice(0, NAMES_LIMIT), `${more} more`] : names;
  const last = shown.at(-1) ?? '';
  return shown.length < 2 ? last : `${shown.slice(0, -1).join(', ')} and ${last}`;
}

export const didText = ({ who, did }: Change): string => (who.length === 1 ? did[0] : did[1]);
