// Write rules for mirroring: what the mirroring duty may write, and that users may change mirrored objects only in
// their home zone.

import type { Behalf } from '../../../objects/store/write-origin.ts';
import type { ObjectWrite } from '../../../objects/objects.ts';
import type { ProposedObject, RecordRule } from '../../../objects/store/proposed-writes.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import {
  isMirrorable,
  namespaceOf,
  mirrorModeOf,
} from '../../../objects/federation/mirrored-kinds.ts';
import { charterOf, sharingOf } from '../../../objects/federation/charter.ts';
import { syncedNamespacesPrefix, cursorsPrefix } from '../../../objects/federation/home-zone.ts';
import { originOf, originsPrefix } from '../../../objects/federation/mirror-origins.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import type { ObjectKey } from '../../../kinds/kinds.ts';
import { acceptedPrefix, conflictsPrefix, needsPrefix } from './mirror-conflict.ts';
import { takenPrefix } from './former-home.ts';
import { unreplicatedPrefix } from './unreplicated-writes.ts';
import { MISSING_DEPENDENCIES_DUTY } from './missing-dependencies.ts';
import { MIRRORING_DUTY } from './mirror-writer.ts';

type Records = Pick<StoreView, 'get'>;

/** The API resource through which an operator accepts the deletion of mirrored objects. */
export const ACCEPTANCES = 'acceptances';

const isMirroringDuty = (behalf: Behalf | undefined): boolean =>
  behalf?.type === 'duty' && behalf.duty === MIRRORING_DUTY;

export const mirroringRules: readonly RecordRule[] = [
  ...[
    originsPrefix,
    conflictsPrefix,
    syncedNamespacesPrefix,
    cursorsPrefix,
    takenPrefix,
    unreplicatedPrefix,
  ].map((prefix) => ({
    prefix,
    refuse: (_record: unknown, { behalf }: { readonly behalf: Behalf | undefined }) =>
      isMirroringDuty(behalf) ? undefined : `only the duty ${MIRRORING_DUTY} may write it`,
  })),
  {
    prefix: needsPrefix,
    refuse: (_record, { behalf }) => {
      const isNeeds = behalf?.type === 'duty' && behalf.duty === MISSING_DEPENDENCIES_DUTY;
      return isNeeds || isMirroringDuty(behalf)
        ? undefined
        : `only the duty ${MISSING_DEPENDENCIES_DUTY} may write it`;
    },
  },
  {
    prefix: acceptedPrefix,
    refuse: ({ value }, { behalf }) => {
      if (isMirroringDuty(behalf) && value === undefined) return undefined;
      const isAccepting = behalf?.type === 'user' && behalf.deed.resource === ACCEPTANCES;
      return isAccepting ? undefined : 'only a user may accept the deletion of mirrored objects';
    },
  },
];

/**
 * Why the duty may not write this object: it may write only mirrored objects, in namespaces with a remote home zone.
 */
export function refuseMirroring(
  key: ObjectKey,
  type: ObjectWrite['type'],
  records: Records,
): string | undefined {
  const { kind } = key;
  const namespace = namespaceOf(key);
  if (mirrorModeOf(kind) === 'own') return `each zone has its own ${kind}`;
  const sharing = sharingOf(records, namespace);
  if (sharing !== undefined && !sharing.isHome) return undefined;
  const isLeft = sharing === undefined && type !== 'create';
  if (isLeft && originOf(records, storeKey(key)) !== undefined) return undefined;
  return `this zone does not mirror the namespace ${namespace}`;
}

/**
 * Why a user may not write this object in a zone that is not the home zone: the object is mirrored, or the home zone
 * would never receive it.
 */
export function refuseAtMirror(object: ProposedObject, records: Records): string | undefined {
  const { key, type } = object;
  const { kind } = key;
  if (mirrorModeOf(kind) === 'own' || charterOf(records) === undefined) return undefined;
  const namespace = namespaceOf(key);
  const sharing = sharingOf(records, namespace);
  if (sharing === undefined || sharing.isHome) return undefined;
  const isMirror =
    type === 'create'
      ? isMirrorable(kind, object.after()!)
      : originOf(records, storeKey(key)) !== undefined;
  // Each zone writes the status for its own part of a mirrored object.
  const isOwnStatus = mirrorModeOf(kind) === 'everywhere' && object.isOfStatus();
  return isMirror && !isOwnStatus
    ? `the home zone of namespace ${namespace} is ${sharing.home}: send the write to a peer there`
    : undefined;
}
