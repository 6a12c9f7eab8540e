// Turns a restored zone into a cluster of its own, after all zones of its federation were lost. Pure.
//
//   records      the charter and all that the zones have told each other are gone, so mirrors are this zone's own
//   namespaces   are no longer spread, and keep the images that other zones had loaded
//   claims       wait for their data, whichever zone had their volume

import { prefixEnd, type Operation, type StoreView } from '../../../../consensus/index.ts';
import type { KindName, KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { charterOf, type Charter } from '../../../objects/federation/charter.ts';
import { primaryIn, replicatedClaim } from '../../../objects/federation/primary-record.ts';
import { zonesPrefix } from '../../../objects/federation/record-prefixes.ts';
import { loadedImageRecords } from '../../../objects/images/loaded-images.ts';
import { withPendingRestore } from '../../../objects/storage/pending-restore.ts';
import { unbound } from '../../../objects/storage/volume-claims.ts';
import { encodeObject, parseStored } from '../../../objects/store/object-codec.ts';
import { storeKey, storePrefix } from '../../../objects/store/object-keys.ts';
import type { BackedUpImage } from '../../../zone/backup/backup-contents.ts';
import type { Moment } from '../../../zone/duties/controller.ts';
import { newClaim } from '../../../zone/replication/stateful-set/set-claims.ts';
import { claimName, memberName } from '../../../zone/replication/stateful-set/set-member.ts';

/** In the folder of the backup that a first peer restores: its other zones are lost too. */
export const ALL_ZONES_MARKER = 'all-zones+';
/** On a namespace whose claims may have their last copy in the backup of a lost zone. */
export const WAS_SPREAD = 'skein.dev/was-spread';

export interface SavedData {
  readonly images: readonly BackedUpImage[];
  readonly hasData: (namespace: string, claim: string) => boolean;
}

function objectsOf<K extends KindName>(
  view: StoreView,
  kind: K,
  namespace: string,
): readonly Stored<K>[] {
  const prefix = storePrefix(kind, namespace);
  return view.range(prefix, prefixEnd(prefix)).kvs.map((kv) => parseStored(kv) as Stored<K>);
}

function put(kind: KindName, object: KubernetesObject): Operation {
  const { namespace = '', name = '' } = object.metadata ?? {};
  return {
    type: 'put',
    key: storeKey({ kind, namespace, name }),
    value: encodeObject(kind, object),
  };
}

const deleteAll = (prefix: string): Operation => ({
  type: 'delete',
  key: prefix,
  end: prefixEnd(prefix),
});

/** Those that exist only in the zone that ran their StatefulSet. Its controller would create them empty. */
function missingClaims(
  view: StoreView,
  charter: Charter,
  set: Stored<'StatefulSet'>,
  moment: Moment,
): readonly Stored<'PersistentVolumeClaim'>[] {
  const { namespace } = set.metadata;
  const { replicas = 1, ordinals, volumeClaimTemplates = [] } = set.spec ?? {};
  const pods = Array.from({ length: Math.max(1, replicas) }, (_, index) =>
    memberName(set, (ordinals?.start ?? 0) + index),
  );
  return volumeClaimTemplates.flatMap((template) =>
    pods.flatMap((pod) => {
      const name = claimName(template.metadata?.name ?? '', pod);
      if (view.get(storeKey({ kind: 'PersistentVolumeClaim', namespace, name })) !== undefined)
        return [];
      // A chain of snapshots fits only the class that the claim had.
      const { className } = replicatedClaim(primaryIn(charter, namespace), name) ?? {};
      const spec = {
        ...template.spec,
        ...(className !== undefined && { storageClassName: className }),
      };
      return newClaim(
        set,
        { ...template, spec },
        name,
        undefined,
        moment,
      ) as Stored<'PersistentVolumeClaim'>;
    }),
  );
}

/** Each list is one transaction. Apply them after `removeStaleState`, which unbinds the claims of this zone. */
export function* removeFederation(
  view: StoreView,
  { images, hasData }: SavedData,
  moment: Moment,
): Generator<readonly Operation[]> {
  const charter = charterOf(view);
  if (charter === undefined) return;
  for (const namespace of Object.keys(charter.namespaces)) {
    const stored = view.get(storeKey({ kind: 'Namespace', namespace: '', name: namespace }));
    if (stored === undefined) continue;
    const object = parseStored(stored);
    const annotations = { ...object.metadata.annotations, [WAS_SPREAD]: 'true' };
    yield [put('Namespace', { ...object, metadata: { ...object.metadata, annotations } })];
    const claims = [
      ...objectsOf(view, 'PersistentVolumeClaim', namespace),
      ...objectsOf(view, 'StatefulSet', namespace).flatMap((set) =>
        missingClaims(view, charter, set, moment),
      ),
    ];
    for (const claim of claims)
      if (!claim.spec?.volumeName && hasData(namespace, claim.metadata.name))
        yield [put('PersistentVolumeClaim', unbound(withPendingRestore(claim)))];
  }
  for (const { name, namespace: _namespace, ...image } of images)
    if (loadedImageRecords.at(name).read(view) === undefined)
      yield [loadedImageRecords.at(name).put(image)];
  yield [deleteAll(storePrefix('Placement')), deleteAll(zonesPrefix)];
}
