// Frees a claim from the standby volume that this zone drops. Pure.
//
// A standby is this zone's copy of the data. Its end says nothing about the claim, which all zones may share.

import type { StoreView } from '../../../consensus/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { spreadOf } from '../../objects/federation/charter.ts';
import { isMirrorable } from '../../objects/federation/mirrored-kinds.ts';
import { deletionOf } from '../../objects/finalizers.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import { BINDING_ANNOTATIONS } from '../../objects/storage/volume-claims.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type Volume = Stored<'PersistentVolume'>;

/** The claim as a zone without a volume has it. */
function unboundClaim({ metadata, spec, status, ...claim }: Claim): Claim {
  const annotations = Object.entries(metadata.annotations ?? {}).filter(
    ([name]) => !BINDING_ANNOTATIONS.includes(name),
  );
  const { volumeName: _volume, ...request } = spec ?? {};
  const { conditions } = status ?? {};
  return {
    ...claim,
    metadata: { ...metadata, annotations: Object.fromEntries(annotations) },
    spec: request,
    status: { phase: 'Pending', ...(conditions !== undefined && { conditions }) },
  };
}

/** Without the claim's uid, the claim does not keep the volume. */
function unboundVolume(volume: Volume): Volume {
  const { uid: _uid, resourceVersion: _version, ...claimRef } = volume.spec?.claimRef ?? {};
  return { ...volume, spec: { ...volume.spec, claimRef } };
}

/** A shared claim stays. A claim that only this zone has, such as a StatefulSet's, goes with the standby. */
export function releaseStandby(
  records: Pick<StoreView, 'get'>,
  claim: Claim,
  volume: Volume,
  nowMs: number,
): readonly ObjectWrite[] {
  const isShared =
    spreadOf(records, claim.metadata.namespace) !== undefined &&
    isMirrorable('PersistentVolumeClaim', claim);
  if (!isShared) return [deletionOf('PersistentVolumeClaim', claim, nowMs)];
  return [
    { type: 'update', kind: 'PersistentVolumeClaim', object: unboundClaim(claim) },
    { type: 'update', kind: 'PersistentVolume', object: unboundVolume(volume) },
  ];
}
