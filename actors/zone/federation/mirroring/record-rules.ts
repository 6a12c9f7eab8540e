// Write rules for mirroring: what the mirroring duty may write, and that users may change mirrored objects only in
// their home zone.

import {
  cursorsPrefix,
  syncedNamespacesPrefix,
} from '../../../objects/federation/mirror-cursors.ts';
import type { Behalf } from '../../../objects/store/write-origin.ts';
import type { ObjectWrite } from '../../../objects/objects.ts';
import type {
  ProposedObject,
  ProposedRecord,
  ProposedWrites,
  RecordRule,
} from '../../../objects/store/proposed-writes.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import {
  canBeMirrored,
  isMirrorable,
  isOptionalKind,
  namespaceOf,
  RUNS_ONCE,
} from '../../../objects/federation/mirrored-kinds.ts';
import { spreadOf } from '../../../objects/federation/charter.ts';
import { deletionRecordOf } from '../../../objects/federation/deletion-records.ts';
import { successorWritesPrefix } from '../../../objects/federation/successor-writes.ts';
import { mirrorModeIn } from '../../../objects/federation/optional-kinds.ts';
import { formatOrigin, originKey, originOf } from '../../../objects/federation/mirror-origins.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import type { ObjectKey } from '../../../kinds/kinds.ts';
import { acceptedPrefix, conflictsPrefix, needsPrefix } from './mirror-conflict.ts';
import { unreplicatedPrefix } from '../../../objects/federation/unreplicated-records.ts';
import {
  deletionsPrefix,
  originsPrefix,
  takenPrefix,
} from '../../../objects/federation/record-prefixes.ts';
import { MISSING_DEPENDENCIES_DUTY } from './missing-dependencies.ts';
import { MIRRORING_DUTY } from './mirror-writer.ts';

type Records = Pick<StoreView, 'get'>;

/** The API resource through which an operator accepts the deletion of mirrored objects. */
export const ACCEPTANCES = 'acceptances';

const isMirroringDuty = (behalf: Behalf | undefined): boolean =>
  behalf?.type === 'duty' && behalf.duty === MIRRORING_DUTY;

/** A former home zone that replays the creation of a workload may record that it runs that workload itself. */
function isOfReplayedWorkload(
  { key, value }: ProposedRecord,
  { behalf, objects }: ProposedWrites,
): boolean {
  const zone = behalf?.type === 'user' ? /^zone:([^:]+):/.exec(behalf.user.name)?.[1] : undefined;
  if (zone === undefined || value !== formatOrigin({ revision: 0, home: zone })) return false;
  return objects.some(
    (object) =>
      object.type === 'create' &&
      RUNS_ONCE.has(object.key.kind) &&
      key === originKey(storeKey(object.key)),
  );
}

export const mirroringRules: readonly RecordRule[] = [
  {
    prefix: originsPrefix,
    refuse: (record, writes) =>
      isMirroringDuty(writes.behalf) || isOfReplayedWorkload(record, writes)
        ? undefined
        : `only the duty ${MIRRORING_DUTY} may write it`,
  },
  ...[conflictsPrefix, syncedNamespacesPrefix, cursorsPrefix, takenPrefix, unreplicatedPrefix].map(
    (prefix) => ({
      prefix,
      refuse: (_record: unknown, { behalf }: { readonly behalf: Behalf | undefined }) =>
        isMirroringDuty(behalf) ? undefined : `only the duty ${MIRRORING_DUTY} may write it`,
    }),
  ),
  {
    prefix: deletionsPrefix,
    refuse: ({ key }, { behalf, objects }) => {
      const isWithObject = objects.some(
        (object) => object.type !== 'create' && deletionRecordOf(object.key).key === key,
      );
      return isWithObject || isMirroringDuty(behalf)
        ? undefined
        : 'a deletion is recorded only by the write that deletes the object';
    },
  },
  {
    prefix: successorWritesPrefix,
    refuse: ({ key, value }, { behalf }) => {
      if (value === undefined && isMirroringDuty(behalf)) return undefined;
      const { namespace = '', name = '' } = behalf?.type === 'user' ? behalf.action : {};
      const isOfRequest =
        key.startsWith(`${successorWritesPrefix}${namespace || name}/`) && key.endsWith(`/${name}`);
      return isOfRequest ? undefined : "only a user's request for the object may write it";
    },
  },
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
      const isAccepting = behalf?.type === 'user' && behalf.action.resource === ACCEPTANCES;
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
  if (!canBeMirrored(kind)) return `each zone has its own ${kind}`;
  const spread = spreadOf(records, namespace);
  const mode = mirrorModeIn(records, kind, namespace);
  if (mode !== 'own' && spread?.isHome === false) return undefined;
  const isLeft = mode === 'own' && type !== 'create';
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
  const namespace = namespaceOf(key);
  const spread = spreadOf(records, namespace);
  const mode = mirrorModeIn(records, kind, namespace);
  if (spread === undefined || spread.isHome || mode === 'own') return undefined;
  // This zone's operators may have objects of their own of the optional kinds.
  const isMirror =
    type === 'create'
      ? !isOptionalKind(kind) && isMirrorable(kind, object.after()!)
      : originOf(records, storeKey(key)) !== undefined;
  // Each zone writes the status for its own part of a mirrored object.
  const isOwnStatus = mode === 'everywhere' && object.isOfStatus();
  return isMirror && !isOwnStatus
    ? `the home zone of namespace ${namespace} is ${spread.home}: send the write to a peer there`
    : undefined;
}
