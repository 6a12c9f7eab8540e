// The change histories of the namespaces and of the zone: their records, their limits, and who may read them. Pure.

import { z } from 'zod';
import { defineRecords, type StoreView } from '../../../consensus/index.ts';
import { kindDefinition } from '../../kinds/kind-table.ts';
import type { KindName, KindNames } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import type { RecordedChange } from './change.ts';

export const CHANGES_LIMIT = 100;
/** A controller that rewrites one object all the time, or many pods, must not push out everything else. */
const OBJECT_CHANGES_LIMIT = 20;
const HISTORY_LIMIT_CHARACTERS = 32_768;

/** The name and the uid of the history of objects without a namespace. No namespace can have them. */
export const ZONE_HISTORY = '_zone';

const text = z.string();
const changeSchema: z.ZodType<RecordedChange> = z.object({
  time: text,
  user: text,
  action: z.enum(['created', 'changed', 'deleted']),
  kind: text,
  name: text,
  resource: text.optional(),
  project: text.optional(),
  fields: z.array(
    z.object({
      field: text,
      before: text.optional(),
      after: text.optional(),
      sources: z.object({ before: text, after: text }).optional(),
    }),
  ),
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

export type MayList = (resource: Pick<KindNames, 'group' | 'plural'>, namespace: string) => boolean;

function resourceOf({ kind, resource }: RecordedChange): Parameters<MayList>[0] {
  const [plural = '', ...group] = resource?.split('.') ?? [];
  if (resource !== undefined) return { group: group.join('.'), plural };
  const builtIn: ReturnType<typeof kindDefinition> | undefined = kindDefinition(kind as KindName);
  return builtIn?.names ?? { group: '*', plural: '*' };
}

/** The changes of the kinds that the user may list, the newest first. An empty namespace is that of machines. */
export function readableChanges(
  records: Pick<StoreView, 'get'>,
  view: Pick<ObjectView, 'get'>,
  namespace: string,
  mayList: MayList,
): readonly RecordedChange[] {
  const history = historyRecords.at(namespace || ZONE_HISTORY).read(records);
  const uid = namespace === '' ? ZONE_HISTORY : view.get('Namespace', '', namespace)?.metadata.uid;
  if (history === undefined || history.namespaceUid !== uid) return [];
  const verdicts = new Map<string, boolean>();
  return history.changes.filter((change) => {
    const key = change.resource ?? change.kind;
    if (!verdicts.has(key)) verdicts.set(key, mayList(resourceOf(change), namespace));
    return verdicts.get(key);
  });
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
    const object = change.kind === 'Pod' ? change.kind : `${change.kind}/${change.name}`;
    const count = counts.get(object) ?? 0;
    if (count === OBJECT_CHANGES_LIMIT) continue;
    size += length;
    if (size > HISTORY_LIMIT_CHARACTERS || retained.length === CHANGES_LIMIT) break;
    counts.set(object, count + 1);
    retained.push(change);
  }
  return retained;
}
