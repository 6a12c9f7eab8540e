// Keeps the status of run-once workloads true in the zones that do not run them.
//
//   the running zone    reports the status, unless it is the home zone, whose objects are mirrored anyway
//   the home zone       names the running zone in an annotation
//   all other zones     show the reported status, or no ready pods while the running zone is lost

import { z } from 'zod';
import { prefixEnd, watchAlways } from '../../../../consensus/index.ts';
import type { Operation, Store, StoreView } from '../../../../consensus/index.ts';
import { kindDefinition } from '../../../kinds/kind-table.ts';
import type { KubernetesObject } from '../../../kinds/kinds.ts';
import {
  isConditionTrue,
  withCondition,
  withoutCondition,
  type Condition,
} from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { checkAgainstSchema } from '../../../kinds/schema/schema-validation.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { charterKey, ownZone, spreadOf } from '../../../objects/federation/charter.ts';
import { isZoneLost } from '../../../objects/federation/failover-records.ts';
import { parseAssignmentKey } from '../../../objects/federation/job-assignments.ts';
import { isDerived } from '../../../objects/federation/mirrored-kinds.ts';
import {
  runningZone,
  RUNS_IN,
  ZONE_UNREACHABLE,
  zoneUnreachableCondition,
} from '../../../objects/federation/run-once-zones.ts';
import {
  countsPrefix,
  failoverStatesPrefix,
  readReport,
  updateRecord,
} from '../../../objects/federation/zone-records.ts';
import {
  ALL_COUNTS_PREFIX,
  originsPrefix,
  zonesPrefix,
} from '../../../objects/federation/record-prefixes.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import { NO_PLAN, type Controller, type Plan } from '../../duties/controller.ts';

export const RUN_ONCE_DUTY = 'zone-workloads';
/** The status that a workload had before its zone was lost. Mirroring does not send an unchanged status again. */
export const savedStatusPrefix = `${zonesPrefix}saved-status/`;

const RESOURCES = {
  CronJob: 'cronjobs',
  Job: 'jobs',
  ReplicaSet: 'replicasets',
  ReplicationController: 'replicationcontrollers',
  StatefulSet: 'statefulsets',
} as const;
export type RunOnceKind = keyof typeof RESOURCES;
export const RUN_ONCE_KINDS = Object.keys(RESOURCES) as readonly RunOnceKind[];

type Records = Pick<StoreView, 'get'>;
type Status = Readonly<Record<string, unknown>> & { readonly conditions?: readonly Condition[] };
type Workload = KubernetesObject & { readonly status?: Status };

/** `created` distinguishes the workload from an earlier one of the same name. */
const statusRecord = z.object({ created: z.string(), status: z.record(z.string(), z.unknown()) });

const recordOf = ({ metadata, status = {} }: Workload): z.infer<typeof statusRecord> => ({
  created: metadata?.creationTimestamp ?? '',
  status,
});

/** The status in a record; undefined if the record is invalid or about another object. */
function statusIn(records: Records, key: string, kind: RunOnceKind, workload: Workload) {
  const { created, status } = readReport(records, key, statusRecord) ?? {};
  if (status === undefined || created !== workload.metadata?.creationTimestamp) return undefined;
  const { value, malformed } = checkAgainstSchema(kindDefinition(kind).schema, { status });
  return malformed.length > 0 ? undefined : (value as Workload).status;
}

export const hasFinished = ({ status }: Pick<Workload, 'status'>): boolean =>
  ['Complete', 'Failed'].some((type) => isConditionTrue(status?.conditions, type));

const isMarked = (status: Status): boolean => isConditionTrue(status.conditions, ZONE_UNREACHABLE);

function unmarked(status: Status): Status {
  if (!isMarked(status)) return status;
  const { conditions, ...rest } = status;
  const others = withoutCondition(conditions, ZONE_UNREACHABLE);
  return others.length === 0 ? rest : { ...rest, conditions: others };
}

/** The status with no ready pods. A CronJob has neither ready pods nor conditions. */
function stopped(kind: RunOnceKind, status: Status, zone: string, nowMs: number): Status {
  if (kind === 'CronJob' || hasFinished({ status })) return status;
  const counts = kind === 'Job' ? { ready: 0 } : { readyReplicas: 0, availableReplicas: 0 };
  const condition = zoneUnreachableCondition(zone);
  const conditions = withCondition(status.conditions, condition, timestamp(nowMs));
  return { ...status, ...counts, conditions };
}

/** The status to show for a workload that another zone runs, and the status to save. */
function remoteStatus(
  records: Records,
  [kind, path]: readonly [RunOnceKind, string],
  workload: Workload,
  zone: string,
  nowMs: number,
): { readonly status: Status; readonly saved?: Status | undefined } {
  const { status = {}, metadata } = workload;
  const saved = isMarked(status)
    ? statusIn(records, savedStatusPrefix + path, kind, workload)
    : status;
  const { home, isHome } = spreadOf(records, metadata?.namespace ?? '')!;
  const reported =
    zone === home ? undefined : statusIn(records, countsPrefix(zone) + path, kind, workload);
  if (!isZoneLost(records, zone))
    return { status: reported ?? saved ?? (isHome ? unmarked(status) : status) };
  const shown = stopped(kind, isMarked(status) ? status : (reported ?? status), zone, nowMs);
  return { status: shown, saved: isMarked(shown) ? saved : undefined };
}

function annotated(workload: Workload, zone: string | undefined): Workload {
  const { [RUNS_IN]: before, ...others } = workload.metadata?.annotations ?? {};
  if (before === zone) return workload;
  const annotations = zone === undefined ? others : { ...others, [RUNS_IN]: zone };
  return { ...workload, metadata: { ...workload.metadata, annotations } };
}

/** The key is the path of the workload's report: NAMESPACE/RESOURCE/NAME. */
function reconcile(view: ObjectView, records: Records, path: string, nowMs: number): Plan {
  const [namespace = '', resource, name = ''] = path.split('/');
  const kind = RUN_ONCE_KINDS.find((one) => RESOURCES[one] === resource);
  const self = ownZone(records);
  if (kind === undefined || self === undefined) return NO_PLAN;
  const plan = (writes: readonly ObjectWrite[], report?: Workload, saved?: Workload): Plan => {
    const success: readonly Operation[] = [
      ...updateRecord(records, countsPrefix(self) + path, report && recordOf(report)),
      ...updateRecord(records, savedStatusPrefix + path, saved && recordOf(saved)),
    ];
    return { writes, also: { compare: [], success } };
  };
  const workload = view.get(kind, namespace, name) as Workload | undefined;
  if (workload === undefined || isDerived(kind, workload)) return plan([]);
  const zone = runningZone(records, kind, workload);
  const isMirror = spreadOf(records, namespace)?.isHome === false;
  const { status: known = {} } = workload;
  const { status, saved } =
    zone === undefined || zone === self
      ? { status: unmarked(known), saved: undefined }
      : remoteStatus(records, [kind, path], workload, zone, nowMs);
  const named = isMirror ? workload : annotated(workload, zone);
  const object = sameJson(status, known) ? named : { ...named, status };
  return plan(
    object === workload ? [] : [{ type: 'update', kind, object }],
    isMirror && zone === self ? object : undefined,
    saved && { ...workload, status: saved },
  );
}

const pathOf = (kind: RunOnceKind, namespace = '', name = ''): string =>
  `${namespace}/${RESOURCES[kind]}/${name}`;

function allKeys(view: ObjectView, records: StoreView): readonly string[] {
  return [
    ...RUN_ONCE_KINDS.flatMap((kind) =>
      (view.list(kind) as readonly KubernetesObject[])
        .filter((workload) => !isDerived(kind, workload))
        .map(({ metadata }) => pathOf(kind, metadata?.namespace, metadata?.name)),
    ),
    ...[countsPrefix(ownZone(records) ?? ''), savedStatusPrefix].flatMap((prefix) =>
      records.range(prefix, prefixEnd(prefix)).kvs.map(({ key }) => key.slice(prefix.length)),
    ),
  ];
}

/** The workload that a report, an assignment or an origin record is about. */
function keysOfRecord(key: string): readonly string[] {
  const assigned = parseAssignmentKey(key);
  if (assigned !== undefined) return [pathOf(assigned.kind, assigned.namespace, assigned.name)];
  if (key.startsWith(ALL_COUNTS_PREFIX))
    return [key.slice(key.indexOf('/', ALL_COUNTS_PREFIX.length) + 1)];
  const object = key.startsWith(originsPrefix)
    ? parseStoreKey(key.slice(originsPrefix.length))
    : undefined;
  const kind = RUN_ONCE_KINDS.find((one) => one === object?.kind);
  return kind === undefined ? [] : [pathOf(kind, object?.namespace, object?.name)];
}

const RIGHTS = ['update-metadata', 'update-status'] as const;

export const runOnceStatusController = (store: Pick<Store, 'view' | 'watch'>): Controller => ({
  name: RUN_ONCE_DUTY,
  writes: Object.fromEntries(RUN_ONCE_KINDS.map((kind) => [kind, RIGHTS])),
  kinds: RUN_ONCE_KINDS,
  keysOf: ({ kind, key }) => [pathOf(kind as RunOnceKind, key.namespace, key.name)],
  watchRecords: (view, concerned) => {
    const all = (): void => concerned(allKeys(view, store.view));
    return watchAlways(store, zonesPrefix, prefixEnd(zonesPrefix), {
      events: (events) => {
        const keys = events.map(({ kv }) => kv.key);
        if (keys.some((key) => key === charterKey || key.startsWith(failoverStatesPrefix))) all();
        else concerned(keys.flatMap(keysOfRecord));
      },
      skipped: all,
    });
  },
  allKeys: (view) => allKeys(view, store.view),
  reconcile: (view, key, { nowMs }) => reconcile(view, store.view, key, nowMs),
});
