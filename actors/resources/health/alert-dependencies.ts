// What the resources about alerts share: their dependencies, the cells of their tables, and the check of the level.

import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import type { Objects, ObjectView } from '../../objects/objects.ts';
import type { NotificationSource } from '../../zone/health/notification.ts';
import type { NotifyReceiver } from '../../zone/health/receivers/receiver.ts';

export interface AlertDependencies {
  readonly store: Pick<Store, 'status' | 'transact' | 'view'>;
  readonly mesh: Pick<Mesh, 'member' | 'self'>;
  readonly objects: Pick<Objects, 'view'>;
  readonly clock: Clock;
  readonly notify: NotifyReceiver;
  readonly source: () => NotificationSource;
}

type Json = Readonly<Record<string, unknown>>;

export const textAt =
  (part: 'metadata' | 'spec' | 'status', key: string) =>
  (object: Json): string => {
    const value = (object[part] as Json | undefined)?.[key];
    return typeof value === 'string' ? value : '';
  };

export const nameCell = textAt('metadata', 'name');

/** Why a receiver or silence cannot be added to this namespace. */
export function namespaceProblem(
  view: Pick<ObjectView, 'get'>,
  namespace: string,
): string | undefined {
  return view.get('Namespace', '', namespace) === undefined
    ? `there is no namespace "${namespace}": skein get namespaces lists them`
    : undefined;
}
