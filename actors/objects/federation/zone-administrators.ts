// The RoleBinding by which `skein spread` lets the administrators of all its zones manage a namespace. Pure.

import type { Requester } from '../../kinds/kind-definition.ts';
import type { ObjectView } from '../objects.ts';

type Bindings = Pick<ObjectView, 'get'>;

export const ADMINISTRATORS_BINDING = 'zone-administrators';

/** The group that the administrators of a zone have in other zones. */
export const administratorsOf = (zone: string): string => `zone:${zone}:system:masters`;

/** Whether the namespace's binding gives the role `admin` to this user or group of another zone. */
function isBound(view: Bindings, namespace: string, kind: 'User' | 'Group', name: string): boolean {
  const { roleRef, subjects = [] } =
    view.get('RoleBinding', namespace, ADMINISTRATORS_BINDING) ?? {};
  if (roleRef?.kind !== 'ClusterRole' || roleRef.name !== 'admin' || !name.startsWith('zone:'))
    return false;
  return subjects.some((subject) => subject.kind === kind && subject.name === name);
}

export const isZoneAdministrator = (view: Bindings, namespace: string, zone: string): boolean =>
  isBound(view, namespace, 'Group', administratorsOf(zone));

export const isBoundAdministrator = (
  view: Bindings,
  namespace: string,
  { name, groups }: Pick<Requester, 'name' | 'groups'>,
): boolean =>
  isBound(view, namespace, 'User', name) ||
  groups.some((group) => isBound(view, namespace, 'Group', group));
