// Checks a request to undelete a volume, and builds the PersistentVolume that gets the data from the trash. Pure.

import type { PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import type { StoreView } from '../../../consensus/index.ts';
import { failedWith, ok, type Result } from '../../../runtime/index.ts';
import { charterOf, ownZone } from '../../objects/federation/charter.ts';
import {
  primaryOf,
  REPLACES_VOLUME,
  replicatedClaim,
} from '../../objects/federation/primary-record.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { GEO_CLASS, GEO_PROVISIONER, geoVolume } from '../../objects/storage/geo-volumes.ts';
import {
  REPLICATED_CLASS,
  REPLICATED_PROVISIONER,
} from '../../objects/storage/replicated-volumes.ts';
import { LOCAL_CLASS, localVolume, storageBytes } from '../../objects/storage/volume-claims.ts';
import {
  UNDELETED_CLAIM,
  UNDELETED_FROM,
  undeletedVolumeName,
  type TrashEntry,
} from '../../objects/storage/volume-trash.ts';
import { bytesQuantity } from '../../values/quantity.ts';
import { replicatedVolume } from '../../zone/storage/replicated/new-volume.ts';
import { replicaCandidates } from '../../zone/storage/replicated/replica-placement.ts';

export interface UndeleteRequest {
  readonly node: string;
  readonly entry: TrashEntry;
  readonly namespace: string;
  readonly claim: string;
}

const BUILT_IN_CLASSES: Readonly<Record<string, string>> = {
  [GEO_PROVISIONER]: GEO_CLASS,
  [REPLICATED_PROVISIONER]: REPLICATED_CLASS,
};

export const classOfEntry = ({ origin, provisioner }: TrashEntry): string =>
  origin?.className ?? BUILT_IN_CLASSES[provisioner] ?? LOCAL_CLASS;

/** A replica may have grown since its origin was written. Only a replica's size must fit its data. */
export function storageOfEntry({ origin, leastBytes = 0 }: TrashEntry): string {
  const storage = origin?.storage ?? (leastBytes > 0 ? '0' : '1Gi');
  return storageBytes({ storage }) >= leastBytes ? storage : bytesQuantity(leastBytes);
}

/** A geo-replicated volume gets its claim only in the primary zone. */
function otherPrimaryRefusal(records: StoreView, namespace: string): string | undefined {
  const { zone } = primaryOf(records, namespace) ?? {};
  const self = ownZone(records);
  if (zone === undefined || zone === self || self === undefined) return undefined;
  const { zones, leaving = [] } = charterOf(records)?.namespaces[namespace] ?? {};
  const staying = zones?.filter((name) => !leaving.includes(name));
  const rejoin =
    staying === undefined || staying.includes(self)
      ? ''
      : `skein spread ${namespace} --over ${[...staying, self].join()}, and then `;
  return `the geo-replicated volumes of namespace ${namespace} are in zone ${zone}, and the copy is in zone ${self}: first run ${rejoin}skein move ${namespace} --to ${self}`;
}

/** Why the claim cannot get the copy; undefined if it can. */
function undeleteRefusal(
  view: ObjectView,
  records: StoreView,
  { node, entry, namespace, claim }: UndeleteRequest,
): string | undefined {
  const about = `claim ${namespace}/${claim}`;
  if (!entry.hasData) return `the data of copy ${entry.id} was undeleted before`;
  if (view.get('PersistentVolumeClaim', namespace, claim) !== undefined)
    return `${about} exists: delete it, or choose another name`;
  const reserved = view.list('PersistentVolume').find(({ spec }) => {
    const { claimRef: ref } = spec ?? {};
    return ref?.namespace === namespace && ref.name === claim && ref.uid === undefined;
  });
  if (reserved !== undefined)
    return `volume ${reserved.metadata.name} is reserved for ${about}: delete that volume, or choose another name`;
  if (entry.provisioner === GEO_PROVISIONER) {
    const why = otherPrimaryRefusal(records, namespace);
    return why && `${why}, or choose a copy in the other zone`;
  }
  if (replicatedClaim(primaryOf(records, namespace), claim) !== undefined)
    return `${about} still has a geo-replicated volume: choose another name`;
  if (entry.provisioner !== REPLICATED_PROVISIONER) return undefined;
  const sizeBytes = storageBytes({ storage: storageOfEntry(entry) });
  const { nodes, others } = replicaCandidates(view, records, sizeBytes, node);
  return nodes.length > 0
    ? undefined
    : `the volume needs a second machine beside ${node}: ${others || 'there is no other machine'}`;
}

function volumeFor(
  view: ObjectView,
  { node, entry, namespace, claim }: UndeleteRequest,
): PersistentVolume {
  const id = undeletedVolumeName(entry.id);
  const className = classOfEntry(entry);
  const storage = storageOfEntry(entry);
  const accessModes = entry.origin?.accessModes ?? ['ReadWriteOnce'];
  const reclaimPolicy = view.get('StorageClass', '', className)?.reclaimPolicy ?? 'Delete';
  const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name: claim };
  if (entry.provisioner === GEO_PROVISIONER)
    return geoVolume({ id, node, storage, className, accessModes, reclaimPolicy, claimRef });
  const wanted = {
    spec: { accessModes, storageClassName: className, resources: { requests: { storage } } },
  };
  const volume =
    entry.provisioner === REPLICATED_PROVISIONER
      ? replicatedVolume(id, wanted, { nodes: [node], current: [node], reclaimPolicy })
      : localVolume(wanted, node, `${entry.directory}/${id}`, reclaimPolicy);
  return {
    ...volume,
    metadata: { ...volume.metadata, name: id },
    spec: { ...volume.spec, claimRef },
  };
}

/** The volume to create, reserved for a claim that does not exist yet. Undefined if an earlier request has created it. */
export function planUndeletion(
  view: ObjectView,
  records: StoreView,
  request: UndeleteRequest,
): Result<PersistentVolume | undefined> {
  const { node, entry, namespace, claim } = request;
  const refuse = (why: string): Result<never> => failedWith('invalid', why);
  const id = undeletedVolumeName(entry.id);
  const begun = view.get('PersistentVolume', '', id)?.spec?.claimRef;
  if (begun !== undefined) {
    if (begun.namespace !== namespace || begun.name !== claim)
      return refuse(
        `copy ${entry.id} is being undeleted as claim ${begun.namespace}/${begun.name}`,
      );
    const isStranded =
      entry.provisioner === GEO_PROVISIONER &&
      begun.uid === undefined &&
      replicatedClaim(primaryOf(records, namespace), claim)?.id !== id;
    const why = isStranded ? otherPrimaryRefusal(records, namespace) : undefined;
    return why === undefined ? ok(undefined) : refuse(why);
  }
  const why = undeleteRefusal(view, records, request);
  if (why !== undefined) return refuse(why);
  const volume = volumeFor(view, request);
  // The charter keeps listing a volume that has disappeared without being released.
  const listed = replicatedClaim(primaryOf(records, namespace), claim)?.id;
  const { origin } = entry;
  const annotations = {
    ...volume.metadata?.annotations,
    [UNDELETED_FROM]: `${node}/${entry.id}`,
    ...(origin !== undefined && { [UNDELETED_CLAIM]: `${origin.namespace}/${origin.claim}` }),
    ...(listed !== undefined && { [REPLACES_VOLUME]: listed }),
  };
  return ok({ ...volume, metadata: { ...volume.metadata, annotations } });
}
