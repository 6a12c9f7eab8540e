// The trash of volumes as API resources: the deleted volumes, and how long they are kept.

import { mapConcurrently, ok } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource, ExtraResources } from '../../api/extra-resources.ts';
import { isOfDeletedClaim } from '../../objects/federation/deletion-records.ts';
import { primaryOf, replicatedClaim } from '../../objects/federation/primary-record.ts';
import { isEnding } from '../../objects/finalizers.ts';
import { GEO_PROVISIONER, isGeoVolume, isStandby } from '../../objects/storage/geo-volumes.ts';
import { isBoundTo, nodeOfLocalVolume } from '../../objects/storage/volume-claims.ts';
import { readVolumeReplicas } from '../../objects/storage/volume-replicas.ts';
import {
  nodesWithReplicas,
  REPLICATED_PROVISIONER,
} from '../../objects/storage/replicated-volumes.ts';
import {
  keepSecondsOf,
  TRASH_SETTINGS,
  trashSettings,
  trashSettingsRecord,
} from '../../objects/storage/trash-settings.ts';
import {
  DELETED_VOLUMES,
  undeletedFrom,
  undeletedVolumeName,
} from '../../objects/storage/volume-trash.ts';
import type { TrashEntry, VolumeOrigin } from '../../objects/storage/volume-trash.ts';
import { apiVersion, refuse, reply, timeText } from '../extra-replies.ts';
import { zoneSettings, type SettingsObject } from '../zone-settings.ts';
import { classOfEntry, storageOfEntry } from './undelete-request.ts';
import {
  askNode,
  findCopy,
  mayCreateClaims,
  mayUse,
  REQUESTS_LIMIT,
  type TrashDependencies,
} from './trash-access.ts';
import { volumeUndeletions } from './undeletion-resource.ts';
import type { StoreView } from '../../../consensus/index.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** An object of kind DeletedVolume in skein.dev/v1: one copy on one node. Its name is `ID.NODE`. */
export interface DeletedVolume {
  readonly metadata: { readonly name: string };
  readonly status: {
    readonly id: string;
    readonly node: string;
    /** The name that the PersistentVolume had. */
    readonly volume: string;
    readonly storageClassName: string;
    readonly size: string;
    /** `volume` is the only copy of a local volume. */
    readonly role: 'volume' | 'primary' | 'standby' | 'replica' | 'outdated-replica';
    /** Of two copies of one volume, that with the higher epoch has the later data. */
    readonly epoch: number;
    readonly deletedAt: string;
    /** When the data of a standby was current. */
    readonly snapshotAt: string | undefined;
    /** How much longer the node keeps the copy, while its peer runs and its disk has space. */
    readonly remainingSeconds: number;
    /** NAMESPACE/NAME of the new claim, once an undeletion has begun. */
    readonly undeletingAs: string | undefined;
    /** False once the data has gone to the volume of that claim. */
    readonly hasData: boolean;
    /** Absent for the data of a VolumeSnapshot. */
    readonly origin: VolumeOrigin | undefined;
  };
}

export interface DeletedVolumeList {
  readonly items: readonly DeletedVolume[];
  /** The nodes whose trash is unknown. */
  readonly unknown: readonly { readonly node: string; readonly why: string }[];
  /**
   * The volumes that have no claim in this zone, and have not reached the trash. `claim` is NAMESPACE/NAME, or empty for
   * the replica of a volume that is gone already.
   */
  readonly pending: readonly {
    readonly claim: string;
    readonly node: string;
    readonly isStandby: boolean;
    /** It waits in the primary zone for a StatefulSet to create its claim there. */
    readonly isLive: boolean;
  }[];
}

/** Whether no deletion will release a volume that waits for its claim. The end of a spread leaves it waiting. */
function staysReserved(
  records: StoreView,
  volume: Stored<'PersistentVolume'>,
  claim: { readonly namespace: string; readonly name: string },
): boolean {
  const primary = primaryOf(records, claim.namespace);
  if (primary === undefined) return isGeoVolume(volume);
  const listed = replicatedClaim(primary, claim.name);
  if (listed?.id !== volume.metadata.name) return false;
  return listed.claimUid === undefined && !isOfDeletedClaim(records, claim, listed);
}

function pendingVolumes(
  { objects: { view }, store: { view: records } }: TrashDependencies,
  request: ExtraRequest,
): DeletedVolumeList['pending'] {
  return view.list('PersistentVolume').flatMap((volume) => {
    const node = nodeOfLocalVolume(volume) ?? nodesWithReplicas(volume)[0];
    const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
    const claim = view.get('PersistentVolumeClaim', namespace, name);
    const hasClaim = claim !== undefined && isBoundTo(volume, claim) && !isEnding(claim);
    const isAwaitingClaim = volume.status?.phase === 'Available' && undeletedFrom(volume);
    const stays = volume.spec?.persistentVolumeReclaimPolicy !== 'Delete' || isAwaitingClaim;
    if (node === undefined || hasClaim || stays || !mayCreateClaims(request, namespace)) return [];
    const isReserved = !isStandby(volume) && volume.spec?.claimRef?.uid === undefined;
    const isLive =
      isReserved && !isEnding(volume) && staysReserved(records, volume, { namespace, name });
    return { claim: `${namespace}/${name}`, node, isStandby: isStandby(volume), isLive };
  });
}

function roleOf({ provisioner, origin, snapshotMs }: TrashEntry): DeletedVolume['status']['role'] {
  if (provisioner === GEO_PROVISIONER) return snapshotMs === undefined ? 'primary' : 'standby';
  if (provisioner !== REPLICATED_PROVISIONER) return 'volume';
  return origin?.replica?.isCurrent === false ? 'outdated-replica' : 'replica';
}

function deletedVolumes(deps: TrashDependencies): ExtraResource {
  const kind = 'DeletedVolume';
  const objectOf = (node: string, entry: TrashEntry): DeletedVolume => {
    const { id, volume, origin } = entry;
    const leftSeconds = keepSecondsOf(deps.store.view) - Math.floor(entry.keptMs / 1_000);
    const ref = deps.objects.view.get('PersistentVolume', '', undeletedVolumeName(id))?.spec
      ?.claimRef;
    const object = { kind, apiVersion, metadata: { name: `${id}.${node}` } };
    return {
      ...object,
      status: {
        id,
        node,
        volume,
        storageClassName: classOfEntry(entry),
        size: storageOfEntry(entry),
        role: roleOf(entry),
        epoch: entry.term ?? origin?.replica?.revision ?? 0,
        deletedAt: new Date(entry.deletedMs).toISOString(),
        snapshotAt: timeText(entry.snapshotMs),
        remainingSeconds: Math.max(0, leftSeconds),
        undeletingAs: ref && `${ref.namespace}/${ref.name}`,
        hasData: entry.hasData,
        origin,
      },
    };
  };
  const list = async (request: ExtraRequest): Promise<DeletedVolumeList> => {
    // Read first: a volume is deleted after its data has reached the trash, so it is in one of the two lists.
    const pending = pendingVolumes(deps, request);
    const nodes = deps.objects.view.list('Node').map(({ metadata }) => metadata.name);
    const responses = await mapConcurrently(nodes, REQUESTS_LIMIT, async (node) => ({
      node,
      listing: await askNode(deps, node),
    }));
    const found = responses.flatMap(({ node, listing }) =>
      (listing.ok ? listing.value.entries : [])
        .filter((entry) => mayUse(request, entry))
        .map((entry) => objectOf(node, entry)),
    );
    const strays = responses.flatMap(({ node, listing }) =>
      (listing.ok ? listing.value.replicas : [])
        .filter((volume) => readVolumeReplicas(deps.store.view, volume) === undefined)
        .map(() => ({ claim: '', node, isStandby: false, isLive: false })),
    );
    return {
      items: found.filter(({ status }) => status.hasData || status.undeletingAs !== undefined),
      pending: [...pending, ...strays],
      unknown: responses.flatMap(({ node, listing }) =>
        listing.ok ? [] : [{ node, why: listing.error.message }],
      ),
    };
  };
  return {
    plural: DELETED_VOLUMES,
    singular: 'deletedvolume',
    kind,
    description:
      'The copies of deleted volumes that the nodes keep in their trash, each named `ID.NODE`. A list also has ' +
      '`unknown`, the nodes that did not respond, and `pending`, the volumes without a claim that are not in the ' +
      'trash. A delete erases the copy. Only for administrators; those of another zone get the copies of the ' +
      'namespaces that they managed.',
    verbs: ['get', 'list', 'delete'],
    handler: async (request) => {
      const { verb, name, query } = request;
      if (verb === 'list')
        return reply({ kind: `${kind}List`, apiVersion, metadata: {}, ...(await list(request)) });
      const found = await findCopy(deps, request, name);
      if (!found.ok) return found;
      const { node, entry } = found.value;
      if (verb === 'get' || query.has('dryRun')) return reply(objectOf(node, entry));
      const volume = undeletedVolumeName(entry.id);
      if (entry.hasData && deps.objects.view.get('PersistentVolume', '', volume) !== undefined)
        return refuse('invalid', `copy ${entry.id} is being undeleted: delete ${volume} first`);
      const erased = await askNode(deps, node, { erase: entry.id });
      return erased.ok ? reply(objectOf(node, entry)) : erased;
    },
  };
}

export type TrashSettings = SettingsObject<{ spec: { keepSeconds: number } }>;

export const trashResources = (deps: TrashDependencies): ExtraResources => [
  deletedVolumes(deps),
  volumeUndeletions(deps),
  zoneSettings(deps.store, {
    plural: TRASH_SETTINGS,
    singular: 'trashsetting',
    kind: 'TrashSettings',
    description:
      'How long the nodes of the zone keep deleted volumes; one object, named `zone`. With `keepSeconds` 0 they ' +
      'keep none. Only for administrators.',
    record: trashSettingsRecord,
    spec: trashSettings,
    show: (): Omit<TrashSettings, 'metadata'> => ({
      spec: { keepSeconds: keepSecondsOf(deps.store.view) },
    }),
    change: ok,
  }),
];
