// Describes what a live volume is for, so that its record in the trash can give it a claim again.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isTemporary } from '../../../kinds/meta/temporary-objects.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import { charterOf, spreadOf } from '../../../objects/federation/charter.ts';
import { CLAIM_ZONES } from '../../../objects/federation/claim-zones.ts';
import { REPLACES_VOLUME } from '../../../objects/federation/primary-record.ts';
import { isEphemeral } from '../../../objects/federation/volume-reports.ts';
import {
  ADMINISTRATORS_BINDING,
  administratorsOf,
  isZoneAdministrator,
} from '../../../objects/federation/zone-administrators.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { isBoundTo, storageClassOf } from '../../../objects/storage/volume-claims.ts';
import { NEW_VOLUME_OF, OLD_VOLUME_OF } from '../../../objects/storage/volume-moves.ts';
import type { VolumeOrigin } from '../../../objects/storage/volume-trash.ts';

/** The annotations of a claim that are about its present volume, by their prefixes. */
const BINDING_ANNOTATIONS = [
  'pv.kubernetes.io/',
  'volume.kubernetes.io/',
  'volume.beta.kubernetes.io/',
  CLAIM_ZONES,
  REPLACES_VOLUME,
  NEW_VOLUME_OF,
  OLD_VOLUME_OF,
];

/** Whether the claim's data is of use only as long as the pod or the operation that owns it. */
export const skipsTrash = (claim: Stored<'PersistentVolumeClaim'>): boolean =>
  isEphemeral(claim) || isTemporary(claim);

function detailsOf(claim: Stored<'PersistentVolumeClaim'>): NonNullable<VolumeOrigin['details']> {
  const { creationTimestamp, labels = {}, annotations = {} } = claim.metadata;
  const lasting = Object.entries(annotations).filter(
    ([key]) => !BINDING_ANNOTATIONS.some((prefix) => key.startsWith(prefix)),
  );
  return {
    createdMs: parseTimestamp(creationTimestamp) ?? 0,
    labels,
    annotations: Object.fromEntries(lasting),
    isEphemeral: skipsTrash(claim),
  };
}

/** Nothing while the namespace is being deleted, which removes its Placement and RoleBindings in any order. */
function spreadFields(
  view: Pick<ObjectView, 'get'>,
  records: Pick<StoreView, 'get'>,
  namespace: string,
): Pick<VolumeOrigin, 'spreadOver' | 'administrators'> {
  const spread = spreadOf(records, namespace);
  const object = view.get('Namespace', '', namespace);
  if (spread === undefined || object === undefined || isEnding(object)) return {};
  const administrators = Object.keys(charterOf(records)?.zones ?? {})
    .filter((zone) => isZoneAdministrator(view, namespace, zone))
    .map(administratorsOf);
  return { spreadOver: [...(spread.zones ?? [])], administrators };
}

/** Reports the volumes whose origin changes with the administrators of their namespace. */
export const watchAdministrators = (
  view: Pick<ObjectView, 'list' | 'watch'>,
  changed: (volume: string) => void,
): (() => void) =>
  view.watch(['RoleBinding'], ({ key, object }) => {
    if (key.name !== ADMINISTRATORS_BINDING || object === undefined) return;
    for (const { metadata, spec } of view.list('PersistentVolume'))
      if (spec?.claimRef?.namespace === key.namespace) changed(metadata.name);
  });

/** Undefined for a volume that names no claim. What is no longer known is left out, so that it stays as it was stored. */
export function originOf(
  view: Pick<ObjectView, 'get'>,
  records: Pick<StoreView, 'get'>,
  volume: Stored<'PersistentVolume'>,
): VolumeOrigin | undefined {
  const { claimRef, capacity, accessModes = [] } = volume.spec ?? {};
  const { namespace, name } = claimRef ?? {};
  if (namespace === undefined || name === undefined) return undefined;
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  return {
    namespace,
    claim: name,
    className: storageClassOf(volume),
    storage: capacity?.['storage'] ?? '0',
    accessModes,
    ...(claim !== undefined && isBoundTo(volume, claim) && { details: detailsOf(claim) }),
    ...spreadFields(view, records, namespace),
  };
}
