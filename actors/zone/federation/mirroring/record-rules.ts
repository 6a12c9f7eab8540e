// Write rules for mirroring: what the mirroring duty may write, and that users may change mirrored objects only in
// their home zone.

import type { Behalf } from '../../../objects/store/write-origin.ts';
import type { ObjectWrite } from '../../../objects/objects.ts';
import type { ProposedObject, RecordRule } from '../../../objects/store/proposed-writes.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import { isAuthored, namespaceOf, partOf } from '../../../objects/federation/mirrored-kinds.ts';
import { charterOf, sharingOf } from '../../../objects/federation/charter.ts';
import { coveredPrefix, followedPrefix } from '../../../objects/federation/home-zone.ts';
import { originOf, originsPrefix } from '../../../objects/federation/mirror-origins.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import type { ObjectKey } from '../../../kinds/kinds.ts';
import { acceptedPrefix, findingsPrefix, needsPrefix } from './mirror-conflict.ts';
import { takenPrefix } from './former-home.ts';
import { latePrefix } from './unreplicated-writes.ts';
import { NEEDS_DUTY } from './missing-dependencies.ts';
import { FOLLOWING_DUTY } from './mirror-writer.ts';

type Records = Pick<StoreView, 'get'>;

/** The API resource through which an operator accepts the deletion of mirrored objects. */
export const ACCEPTANCES = 'acceptances';

const isFollowing = (behalf: Behalf | undefined): boolean =>
  behalf?.type === 'duty' && behalf.duty === FOLLOWING_DUTY;

export const followingRules: readonly RecordRule[] = [
  ...[originsPrefix, findingsPrefix, coveredPrefix, followedPrefix, takenPrefix, latePrefix].map(
    (prefix) => ({
      prefix,
      refuse: (_record: unknown, { behalf }: { readonly behalf: Behalf | undefined }) =>
        isFollowing(behalf) ? undefined : `the duty ${FOLLOWING_DUTY} alone writes it`,
    }),
  ),
  {
    prefix: needsPrefix,
    refuse: (_record, { behalf }) => {
      const isNeeds = behalf?.type === 'duty' && behalf.duty === NEEDS_DUTY;
      return isNeeds || isFollowing(behalf) ? undefined : `the duty ${NEEDS_DUTY} writes it`;
    },
  },
  {
    prefix: acceptedPrefix,
    refuse: ({ value }, { behalf }) => {
      if (isFollowing(behalf) && value === undefined) return undefined;
      const isAccepting = behalf?.type === 'user' && behalf.deed.resource === ACCEPTANCES;
      return isAccepting ? undefined : 'a person says what may go';
    },
  },
];

/**
 * Why the duty may not write this object: it may write only mirrored objects, in namespaces with a remote home zone.
 */
export function refuseCopying(
  key: ObjectKey,
  type: ObjectWrite['type'],
  records: Records,
): string | undefined {
  const { kind } = key;
  const namespace = namespaceOf(key);
  if (partOf(kind) === 'own') return `each zone has its own ${kind}`;
  const sharing = sharingOf(records, namespace);
  if (sharing !== undefined && !sharing.isHome) return undefined;
  const isLeft = sharing === undefined && type !== 'create';
  if (isLeft && originOf(records, storeKey(key)) !== undefined) return undefined;
  return `no other zone writes the namespace ${namespace} for this one`;
}

/** Why a user may not write this object here: it is mirrored, or the home zone would not have it. */
export function refuseAtCopy(object: ProposedObject, records: Records): string | undefined {
  const { key, type } = object;
  const { kind } = key;
  if (partOf(kind) === 'own' || charterOf(records) === undefined) return undefined;
  const namespace = namespaceOf(key);
  const sharing = sharingOf(records, namespace);
  if (sharing === undefined || sharing.isHome) return undefined;
  const isCopy =
    type === 'create'
      ? isAuthored(kind, object.after()!)
      : originOf(records, storeKey(key)) !== undefined;
  // Each zone writes the status of its own part.
  const isOwnStatus = partOf(kind) === 'everywhere' && object.isOfStatus();
  return isCopy && !isOwnStatus
    ? `the namespace ${namespace} is written in zone ${sharing.home}: ask a peer there`
    : undefined;
}
