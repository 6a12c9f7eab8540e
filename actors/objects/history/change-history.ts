// The change history of a namespace: which writes of users it has, what it says about each, and its limits. Pure.

import { COMPOSE_PROJECT_LABEL } from '../../kinds/pod/compose-pod.ts';
import { z } from 'zod';
import { defineRecords } from '../../../consensus/index.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import type { RecordedChange } from './change.ts';
import { fieldChanges, type FieldChange } from './field-changes.ts';

export const CHANGES_LIMIT = 100;
/** A controller that rewrites one object all the time must not push out everything else. */
const OBJECT_CHANGES_LIMIT = 20;
const HISTORY_LIMIT_CHARACTERS = 32_768;
const FIELDS_LIMIT = 8;
const TEXT_LIMIT = 120;

/** The recorded kinds, each with the group and resource whose readers may see its changes. */
export const RECORDED_KINDS: ReadonlyMap<string, readonly [group: string, resource: string]> =
  new Map([
    ['Deployment', ['apps', 'deployments']],
    ['StatefulSet', ['apps', 'statefulsets']],
    ['DaemonSet', ['apps', 'daemonsets']],
    ['CronJob', ['batch', 'cronjobs']],
    ['Service', ['', 'services']],
    ['ConfigMap', ['', 'configmaps']],
    ['Secret', ['', 'secrets']],
    ['PersistentVolumeClaim', ['', 'persistentvolumeclaims']],
    ['Ingress', ['networking.k8s.io', 'ingresses']],
    ['NetworkPolicy', ['networking.k8s.io', 'networkpolicies']],
    ['HTTPRoute', ['gateway.networking.k8s.io', 'httproutes']],
  ]);

/** A write that the API has committed for a user. */
export interface UserWrite {
  readonly kind: KindId;
  readonly user: string;
  /** Undefined for a new object. */
  readonly before: KubernetesObject | undefined;
  readonly after: KubernetesObject;
  readonly isDeletion: boolean;
}

const text = z.string();
const changeSchema: z.ZodType<RecordedChange> = z.object({
  time: text,
  user: text,
  action: z.enum(['created', 'changed', 'deleted']),
  kind: text,
  name: text,
  project: text.optional(),
  fields: z.array(z.object({ field: text, before: text.optional(), after: text.optional() })),
  moreFields: z.number(),
});

/** By namespace, the newest change first. The uid tells a namespace from an earlier one of the same name. */
export const historyRecords = defineRecords(
  '/skein/history/',
  z.object({ namespaceUid: text, changes: z.array(changeSchema).readonly() }),
  { ifInvalid: 'absent' },
);

/** Every full peer serves the API, and is trusted to say who made a request. */
export const historyRule: RecordRule = {
  prefix: historyRecords.prefix,
  refuse: ({ isPinned }, { behalf, node }) =>
    isPinned && behalf === undefined && node !== undefined
      ? undefined
      : 'only a member may extend a change history, and only the one that it has read',
};

type Data = Readonly<Record<string, string>>;

function changedKeys(before: KubernetesObject, after: KubernetesObject): readonly FieldChange[] {
  const [old, next] = [before, after].map((object) => {
    const { data, binaryData } = object as { readonly data?: Data; readonly binaryData?: Data };
    return new Map(Object.entries({ ...data, ...binaryData }));
  }) as [Map<string, string>, Map<string, string>];
  return [...new Set([...next.keys(), ...old.keys()])]
    .filter((key) => old.get(key) !== next.get(key))
    .map((key) => ({ field: `key ${key}${next.has(key) ? '' : ' removed'}` }));
}

function changedFields({ kind, before, after, isDeletion }: UserWrite): readonly FieldChange[] {
  if (before === undefined || isDeletion) return [];
  if (kind === 'Secret' || kind === 'ConfigMap') return changedKeys(before, after);
  // Annotations configure the proxy and the load balancer.
  const hasSettings = kind === 'Ingress' || kind === 'Service';
  const settingsOf = (object: KubernetesObject): object => ({
    ...(object as { readonly spec?: object }).spec,
    ...(hasSettings && { annotations: object.metadata?.annotations }),
  });
  return fieldChanges(settingsOf(before), settingsOf(after));
}

function shortened(value: string): string {
  const brief = value.replace(/(@sha256:\w{12})\w+/, '$1');
  return brief.length > TEXT_LIMIT
    ? `${brief.slice(0, TEXT_LIMIT - 1).replace(/[\ud800-\udbff]$/, '')}…`
    : brief;
}

/** Undefined for a write that changes no setting, and for the records that Helm and `skein deploy` keep. */
export function changeOf(write: UserWrite, timeMs: number): RecordedChange | undefined {
  const { kind, user, before, after, isDeletion } = write;
  const { name = '', labels = {} } = after.metadata ?? {};
  if (labels['owner'] === 'helm' || 'skein.dev/compose-record' in labels) return undefined;
  const action = isDeletion ? 'deleted' : before === undefined ? 'created' : 'changed';
  const fields = changedFields(write);
  if (action === 'changed' && fields.length === 0) return undefined;
  return {
    time: new Date(timeMs).toISOString(),
    user: shortened(user),
    action,
    kind,
    name,
    project: labels[COMPOSE_PROJECT_LABEL],
    fields: fields.slice(0, FIELDS_LIMIT).map((one) => ({
      field: shortened(one.field),
      before: one.before && shortened(one.before),
      after: one.after && shortened(one.after),
    })),
    moreFields: Math.max(0, fields.length - FIELDS_LIMIT),
  };
}

/** The history with further changes, within its limits. A change that it has already is not repeated. */
export function extendHistory(
  history: readonly RecordedChange[],
  added: readonly RecordedChange[],
): readonly RecordedChange[] {
  const byText = new Map(
    [...added.toReversed(), ...history].map((one) => [JSON.stringify(one), one]),
  );
  const newestFirst = [...byText].sort(([, a], [, b]) => Date.parse(b.time) - Date.parse(a.time));
  const counts = new Map<string, number>();
  const retained: RecordedChange[] = [];
  let size = 0;
  for (const [{ length }, change] of newestFirst) {
    const object = `${change.kind}/${change.name}`;
    const count = counts.get(object) ?? 0;
    if (count === OBJECT_CHANGES_LIMIT) continue;
    size += length;
    if (size > HISTORY_LIMIT_CHARACTERS || retained.length === CHANGES_LIMIT) break;
    counts.set(object, count + 1);
    retained.push(change);
  }
  return retained;
}
