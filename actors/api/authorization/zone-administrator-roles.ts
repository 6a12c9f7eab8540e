// What the administrators of other zones may do in a spread namespace, beyond what RBAC gives them.
//
// The role `admin` covers neither endpoints nor custom resources, so a chart with those could be installed only in one
// zone.

import type { PolicyRule } from 'kubernetes-types/rbac/v1.d.ts';
import type { ServedKinds } from '../../kinds/served-kinds.ts';
import { isOptionalKind } from '../../objects/federation/mirrored-kinds.ts';
import {
  ADMINISTRATORS_BINDING,
  isBoundAdministrator,
} from '../../objects/federation/zone-administrators.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { RbacIndex } from './rbac-index.ts';

const optionalRules = ({ ids, stored }: ServedKinds): readonly PolicyRule[] =>
  ids.filter(isOptionalKind).flatMap((kind) => {
    const { group, plural, namespaced } = stored(kind)!.names;
    const resources = [plural, `${plural}/status`, `${plural}/scale`];
    return namespaced ? [{ apiGroups: [group], resources, verbs: ['*'] }] : [];
  });

export function withZoneAdministrators(
  index: RbacIndex,
  view: Pick<ObjectView, 'get' | 'kinds'>,
): RbacIndex {
  return {
    ...index,
    rolesOf: function* (user, namespace) {
      yield* index.rolesOf(user, namespace);
      if (!user.name.startsWith('zone:') || !isBoundAdministrator(view, namespace, user)) return;
      yield {
        rules: optionalRules(view.kinds()),
        because: () => `RoleBinding "${ADMINISTRATORS_BINDING}/${namespace}"`,
      };
    },
  };
}
