// Removes the mirrors of namespaces that are no longer shared with this zone.
//
// Data stays: a claim with a volume becomes this zone's own, and so does its namespace. The same holds for objects that
// were here before the namespace was shared.

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import { prefixEnd, type StoreView } from '../../../../consensus/index.ts';
import type { KindId, KubernetesObject, ObjectKey } from '../../../kinds/kinds.ts';
import { ADMINISTRATORS_BINDING } from '../../../objects/federation/zone-administrators.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { parseStoreKey, storeKey as keyInStore } from '../../../objects/store/object-keys.ts';
import {
  isOptionalKind,
  namespaceOf,
  RUNS_ONCE,
} from '../../../objects/federation/mirrored-kinds.ts';
import { charterOf, ownZone, spreadOf } from '../../../objects/federation/charter.ts';
import {
  formatOrigin,
  readOrigin,
  runsElsewhere,
} from '../../../objects/federation/mirror-origins.ts';
import { assignmentOf, HOME_ZONE } from '../../../objects/federation/job-assignments.ts';
import { kindsReport } from '../../../objects/federation/optional-kinds.ts';
import { runningZone } from '../../../objects/federation/run-once-zones.ts';
import { primaryOfWorkload } from '../../../objects/federation/primary-record.ts';
import { originsPrefix } from '../../../objects/federation/record-prefixes.ts';
import type { Change } from './change-stream.ts';
import { takenChange, type FormerHome } from './former-home.ts';
import { expiredUnreplicatedWrites } from './unreplicated-writes.ts';
import { staleRecords, surplusDeletions } from './stale-records.ts';
import type { MirrorChange } from './mirror-step.ts';
import { createMirrorWriter, type MirrorWriterDependencies } from './mirror-writer.ts';

export interface MirrorRemoval {
  /** Mirrored objects to delete. */
  readonly ending: readonly string[];
  /** Mirrored objects that become this zone's own. */
  readonly kept: readonly string[];
  /** Keys whose origin records outlived their objects. */
  readonly orphaned: readonly string[];
  /** New origin records for workloads that run in a third zone, which is not the zone that published them. */
  readonly corrected: readonly Change[];
  /** The namespaces whose home zone is now this zone, each with its previous home zone. */
  readonly taken: ReadonlyMap<string, FormerHome>;
}

/**
 * Decides what happens to mirrored objects that no zone publishes any more. A zone that has left the federation keeps
 * its objects.
 */
export function planRemoval(view: ObjectView, records: StoreView): MirrorRemoval {
  const self = ownZone(records);
  const { zones = {} } = charterOf(records) ?? {};
  const ending: string[] = [];
  const retained: string[] = [];
  const orphaned: string[] = [];
  const corrected: Change[] = [];
  const taken = new Map<string, { zone: string; kinds: Set<KindId> }>();
  const { kvs } = records.range(originsPrefix, prefixEnd(originsPrefix));
  for (const { key: at } of kvs) {
    const storeKey = at.slice(originsPrefix.length);
    const key = parseStoreKey(storeKey);
    if (key === undefined) continue;
    const spread = spreadOf(records, namespaceOf(key));
    if (spread !== undefined && !spread.isHome && isWanted(records, spread.self, key)) continue;
    const origin = readOrigin(records, storeKey);
    const object: KubernetesObject | undefined = view.get(key.kind, key.namespace, key.name);
    if (origin === undefined || object === undefined) {
      orphaned.push(storeKey);
      continue;
    }
    const followsVolumes = primaryOfWorkload(records, key) !== undefined;
    const isRunElsewhere = followsVolumes || runsElsewhere(records, key);
    // Skip a workload that still runs in an earlier home zone: its origin names that zone, not the previous home zone.
    if (spread?.isHome === true && !isRunElsewhere) {
      const { kinds = new Set<KindId>() } = taken.get(namespaceOf(key)) ?? {};
      if (isOptionalKind(key.kind)) kinds.add(key.kind);
      taken.set(namespaceOf(key), { zone: origin.home, kinds });
    }
    const followsHome = assignmentOf(records, key.kind, object)?.zone === HOME_ZONE;
    const isRunThere =
      RUNS_ONCE.has(key.kind) && origin.isActedOnHere !== true && !followsHome && !followsVolumes;
    // Do not start a workload that another zone may still be running.
    if (spread?.isHome === true && isRunThere) {
      const home = runningZone(records, key.kind, object) ?? origin.home;
      if (home !== origin.home)
        corrected.push({ key: at, revision: 0, value: formatOrigin({ ...origin, home }) });
      if (Object.hasOwn(zones, home)) continue;
    }
    const isOurs =
      spread?.isHome === true ||
      ownsNamespace(view, records, namespaceOf(key)) ||
      self === undefined ||
      !Object.hasOwn(zones, self);
    const wasHere = origin.uid !== undefined && !isPartOfSpread(key);
    const hasData =
      key.kind === 'Namespace'
        ? view.list('PersistentVolumeClaim', key.name).some(isBound)
        : key.kind === 'PersistentVolumeClaim' && isBound(object as PersistentVolumeClaim);
    (isOurs || wasHere || hasData ? retained : ending).push(storeKey);
  }
  return { ending, kept: retained, orphaned, corrected, taken };
}

/** What `skein spread` creates has no use in a zone that has left, and would conflict with a later spread. */
const isPartOfSpread = ({ kind, name }: ObjectKey): boolean =>
  kind === 'Placement' || (kind === 'RoleBinding' && name === ADMINISTRATORS_BINDING);

/** Whether this zone still mirrors the object's kind. It may have opted out. */
const isWanted = (records: StoreView, self: string, { kind, namespace }: ObjectKey): boolean =>
  !isOptionalKind(kind) || kindsReport.read(records, self, namespace)?.includes(kind) !== false;

/**
 * Whether the Namespace is this zone's own object rather than a mirrored object, as in the namespace's last home zone.
 */
function ownsNamespace(view: ObjectView, records: StoreView, name: string): boolean {
  const namespace = view.get('Namespace', '', name);
  const key = keyInStore({ kind: 'Namespace', namespace: '', name });
  return namespace !== undefined && !isEnding(namespace) && readOrigin(records, key) === undefined;
}

const isBound = (claim: PersistentVolumeClaim | undefined): boolean =>
  (claim?.spec?.volumeName ?? '') !== '';

export async function leaveNamespaces(deps: MirrorWriterDependencies): Promise<void> {
  const { objects, store } = deps;
  const { ending, kept, orphaned, corrected, taken } = planRemoval(objects.view, store.view);
  const gone = (key: string): Change => ({ key, revision: 0 });
  const changes = [
    // Record the takeover first: it cannot be derived once the origin records are gone.
    ...[...taken].map(([namespace, former]) => takenChange(store.view, namespace, former)),
    ...corrected,
    ...ending.map((key): MirrorChange => ({ ...gone(key), cause: 'not-spread' })),
    ...[...kept, ...orphaned].map((key) => gone(originsPrefix + key)),
    ...staleRecords(objects.view, store.view),
    ...surplusDeletions(store.view),
    ...expiredUnreplicatedWrites(store.view, deps.clock.wallMs()),
  ];
  const ownZoneName = ownZone(store.view) ?? '';
  await createMirrorWriter(deps).changes({
    teller: ownZoneName,
    changes,
    last: [],
    isAdopting: () => false,
  });
}
