// Reclaims resources under node pressure: removes unused images and dead containers first, then evicts a pod.

import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { podImages } from '../../../kinds/pod/pod-images.ts';
import { isPodLive, isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import type {
  ContainerDriver,
  ContainerStatus,
  ContainerUsage,
} from '../driver/container-driver.ts';
import type { HeldImage } from '../../../objects/images/image-store.ts';
import { graceMsOf } from '../pod/pod-state.ts';
import { shortageMessage } from './eviction-message.ts';
import { evictionOrder, resourceOf, type UsingPod } from './eviction-order.ts';
import { imagesToRemove, recordImages, type ImageRecords } from './image-collection.ts';
import { pressureOf } from './signals.ts';
import { hasStorageLimits, podDiskBytes, storageExcess, type PodDisk } from './storage-limits.ts';
import type { Shortage } from './thresholds.ts';

export interface ReclaimDependencies {
  readonly nodeName: string;
  readonly view: Pick<ObjectView, 'podsOnNode'>;
  readonly driver: Pick<
    ContainerDriver,
    'containers' | 'images' | 'removeContainer' | 'removePod' | 'usage'
  >;
  /** The disk space that is freed with the pod. */
  readonly readDisk: (pod: Stored<'Pod'>) => Promise<PodDisk>;
  /** Deletes logs of pods that are gone. Resolves with the bytes freed; 0 when deleting logs would not help. */
  readonly shrinkLogs?: () => Promise<number>;
}

/** A pod that must be evicted, and the reason. */
export interface Victim {
  readonly uid: string;
  readonly graceMs: number;
  readonly message: string;
  /** The pod has exceeded a limit of its own, so its eviction is no disruption. */
  readonly isOwnFault?: boolean;
}

/** As in the kubelet, a pod that must go at once still gets its SIGTERM. */
const IMMEDIATE_GRACE_MS = 1_000;

/** Undefined when the shortage is over, or when no pod may be evicted. */
export async function chooseVictim(
  deps: ReclaimDependencies,
  shortage: Shortage,
): Promise<Victim | undefined> {
  const { signal, graceMs } = shortage.threshold;
  const isDisk = pressureOf(signal) === 'DiskPressure';
  const usages = await usageByPod(deps);
  const using: UsingPod[] = [];
  for (const pod of deps.view.podsOnNode(deps.nodeName).filter(isPodLive)) {
    const containers = usages.get(uidOf(pod)) ?? [];
    const sharedBytes = isDisk ? podDiskBytes(await deps.readDisk(pod)) : 0;
    using.push({ pod, containers, sharedBytes });
  }
  const [first] = evictionOrder(using, resourceOf(signal));
  return (
    first && {
      uid: uidOf(first.pod),
      graceMs: graceMs === 0 ? IMMEDIATE_GRACE_MS : graceMsOf(first.pod),
      message: shortageMessage(shortage, first),
    }
  );
}

/** Pods that have written more than their limits allow. */
export async function findExcess(deps: ReclaimDependencies): Promise<readonly Victim[]> {
  const limited = deps.view
    .podsOnNode(deps.nodeName)
    .filter((pod) => isPodLive(pod) && hasStorageLimits(pod));
  if (limited.length === 0) return [];
  const usages = await usageByPod(deps);
  const victims: Victim[] = [];
  for (const pod of limited) {
    const disk = await deps.readDisk(pod);
    const message = storageExcess(pod, usages.get(uidOf(pod)) ?? [], disk);
    if (message !== undefined)
      victims.push({ uid: uidOf(pod), graceMs: IMMEDIATE_GRACE_MS, message, isOwnFault: true });
  }
  return victims;
}

const uidOf = ({ metadata }: Stored<'Pod'>): string => metadata.uid;

async function usageByPod({
  driver,
}: ReclaimDependencies): Promise<ReadonlyMap<string, readonly ContainerUsage[]>> {
  const found = Map.groupBy(await driver.usage(), (usage) => usage.podUid);
  return found;
}

/**
 * Removes the containers of ended pods, and all instances of a container except the newest. Returns how many were
 * removed.
 */
export async function removeDead({ nodeName, view, driver }: ReclaimDependencies): Promise<number> {
  const listed = await driver.containers();
  if (!listed.ok) return 0;
  const over = new Set(view.podsOnNode(nodeName).filter(isPodTerminal).map(uidOf));
  const dead = listed.value.filter(({ state }) => state === 'exited');
  const overHere = new Set(dead.map(({ podUid }) => podUid).filter((uid) => over.has(uid)));
  for (const uid of overHere) await driver.removePod(uid);
  const newest = new Map(listed.value.map((one) => [keyOf(one), one.attempt]));
  const older = dead.filter(
    (one) => !over.has(one.podUid) && one.attempt < (newest.get(keyOf(one)) ?? 0),
  );
  for (const { id } of older) await driver.removeContainer(id);
  return overHere.size + older.length;
}

const keyOf = ({ podUid, name }: ContainerStatus): string => `${podUid}/${name}`;

export interface ImageRound {
  readonly records: ImageRecords;
  readonly removed: readonly HeldImage[];
}

/** Lists all images and removes unused ones until this many bytes are free; Infinity for all. */
export async function collectImages(
  deps: ReclaimDependencies,
  before: ImageRecords,
  bytes: number,
  nowMs: number,
): Promise<ImageRound> {
  const { images } = deps.driver;
  const listed = await images?.list();
  if (images === undefined || listed?.ok !== true) return { records: before, removed: [] };
  const needed = await neededImages(deps);
  // If the engine does not answer, a needed image must not count as unused.
  if (needed === undefined) return { records: before, removed: [] };
  const records = recordImages(before, listed.value, needed, nowMs);
  const chosen = imagesToRemove(listed.value, records, needed, bytes, nowMs);
  const removed: HeldImage[] = [];
  for (const image of chosen) if ((await images.remove(image.id)).ok) removed.push(image);
  return { records, removed };
}

/** The ids of the images of all pods here that have not ended. */
async function neededImages({
  nodeName,
  view,
  driver,
}: ReclaimDependencies): Promise<ReadonlySet<string> | undefined> {
  const pods = view.podsOnNode(nodeName).filter((pod) => !isPodTerminal(pod));
  const ids = new Set<string>();
  for (const image of new Set(pods.flatMap(podImages))) {
    const found = await driver.images?.find(image);
    if (found?.ok === false && found.error.code === 'unavailable') return undefined;
    if (found?.ok === true && found.value !== undefined) ids.add(found.value.id);
  }
  return ids;
}
