// The API resource `changes`: the change histories of namespaces, as far as the user may read the changed kinds.

import { createHash } from 'node:crypto';
import type { Store } from '../../../consensus/index.ts';
import type { ExtraColumn, ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import {
  historyRecords,
  readableChanges,
  ZONE_HISTORY,
  type MayList,
} from '../../objects/history/change-history.ts';
import type { ChangeObject, RecordedChange } from '../../objects/history/change.ts';
import { fieldText } from '../../objects/history/field-changes.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { apiVersion, refuse, reply } from '../extra-replies.ts';

const column = (name: string, cell: (change: RecordedChange) => string): ExtraColumn => ({
  name,
  type: 'string',
  cell: (object) => cell((object as unknown as ChangeObject).status),
});

/** Names sort by time, and differ between zones. */
const nameOf = (change: RecordedChange): string =>
  `${Date.parse(change.time)}-${createHash('sha256').update(JSON.stringify(change)).digest('hex').slice(0, 6)}`;

export const listAccess =
  (may: ExtraRequest['may']): MayList =>
  ({ group, plural }, namespace) =>
    may({ verb: 'list', group, resource: plural, subresource: '', namespace, name: '' });

export function changeResource(store: Pick<Store, 'view'>, view: ObjectView): ExtraResource {
  return {
    namespaced: true,
    plural: 'changes',
    singular: 'change',
    kind: 'Change',
    description:
      'Who created, changed or deleted the objects of a namespace, the oldest first. The list of all namespaces also has machines and other objects without one. `?newest=N` gives only the last N of each namespace.',
    verbs: ['list'],
    columns: [
      column('Time', ({ time }) => time.replace(/\.\d+Z$/, 'Z')),
      column('User', ({ user }) => user),
      column('Object', ({ kind, name }) => `${kind.toLowerCase()}/${name}`),
      column('Change', ({ action, fields, moreFields }) =>
        [
          ...(action === 'changed' ? fields.map(fieldText) : [action]),
          ...(moreFields > 0 ? [`${moreFields} more`] : []),
        ].join(', '),
      ),
    ],
    handler: (request) => {
      const newest = request.query.get('newest') ?? undefined;
      if (newest !== undefined && !/^\d+$/.test(newest))
        return refuse('invalid', `newest must be a whole number, not ${JSON.stringify(newest)}`);
      const namespaces =
        request.namespace === ''
          ? [...historyRecords.list(store.view).keys()].map((name) =>
              name === ZONE_HISTORY ? '' : name,
            )
          : [request.namespace];
      const items = namespaces.flatMap((namespace) =>
        readableChanges(store.view, view, namespace, listAccess(request.may))
          .slice(0, newest === undefined ? undefined : Number(newest))
          .toReversed()
          .map((status) => ({
            kind: 'Change',
            apiVersion,
            metadata: { namespace, name: nameOf(status), creationTimestamp: status.time },
            status,
          })),
      );
      return reply({ kind: 'ChangeList', apiVersion, metadata: {}, items });
    },
  };
}
