// The handover of loaded images: before a machine goes, another machine stores each image of which it has the only copy.

import type { Mesh } from '../../../mesh/index.ts';
import { mapConcurrently, wait, withTimeout, type Clock } from '../../../runtime/index.ts';
import type { LoadedImage } from '../../objects/images/loaded-images.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { LOADED_IMAGE_REPLICAS, rankPeers } from './blob-sources.ts';
import { requestImageList } from './image-lists.ts';
import { ASKED_LIMIT, RESPONSE_TIMEOUT_MS, type ImageReplicas } from './image-replicas.ts';

const POLL_INTERVAL_MS = 500;
/** How many images are handed over at once. */
const IMAGES_LIMIT = 8;
const NAMED_LIMIT = 5;

export interface HandoverDependencies {
  readonly mesh: Pick<Mesh, 'self' | 'members' | 'openStream'>;
  readonly view: Pick<ObjectView, 'get'>;
  /** Undefined if this peer stores no images. */
  readonly storeReplica: ImageReplicas['store'] | undefined;
  readonly clock: Clock;
}

export interface HandoverRequest {
  readonly images: readonly LoadedImage[];
  /** The peer that goes. Undefined if the images come from another zone. */
  readonly from: string | undefined;
  readonly timeoutMs: number;
}

/** The fields are part of the API. */
export interface HandoverOutcome {
  /** The names of the images that no other machine stores yet. */
  readonly remaining: readonly string[];
  /** The number of machines that could store them. */
  readonly availableMachines: number;
}

/** Cordoned machines count only if there is no other: they may be leaving too. */
function recipientsOf({ mesh, view }: HandoverDependencies, from?: string): readonly string[] {
  const others = mesh
    .members()
    .filter(({ peer, status }) => peer !== from && (peer === mesh.self || status === 'alive'))
    .filter(({ facts }) => facts.drivers?.includes('cri') === true);
  const staying = others.filter(
    ({ facts }) => view.get('Node', '', facts.name ?? '')?.spec?.unschedulable !== true,
  );
  return (staying.length > 0 ? staying : others).map(({ peer }) => peer);
}

/** Whether the peer stores the image. Undefined if it does not respond. */
async function stores(
  { mesh, storeReplica, clock }: HandoverDependencies,
  peer: string,
  { name, digest }: LoadedImage,
  isHandover: boolean,
): Promise<boolean | undefined> {
  const request = { replicate: digest, isHandover };
  const asked =
    peer === mesh.self ? storeReplica?.(request) : requestImageList(mesh, peer, request);
  if (asked === undefined) return false;
  const list = await withTimeout(clock, RESPONSE_TIMEOUT_MS, asked);
  return list?.ok === true ? list.value.loaded.includes(name) : undefined;
}

/** Has the image's next holders copy it. An image that the leaving peer lacks loses nothing. */
async function isHandedOver(
  deps: HandoverDependencies,
  image: LoadedImage,
  from: string | undefined,
): Promise<boolean> {
  const ranked = rankPeers(image.digest, recipientsOf(deps, from)).slice(0, ASKED_LIMIT);
  const anyStores = async (peers: readonly string[], isHandover: boolean): Promise<boolean> =>
    (await Promise.all(peers.map((peer) => stores(deps, peer, image, isHandover)))).includes(true);
  return (
    (await anyStores(ranked.slice(0, LOADED_IMAGE_REPLICAS), true)) ||
    (await anyStores(ranked.slice(LOADED_IMAGE_REPLICAS), false)) ||
    (from !== undefined && (await stores(deps, from, image, false)) === false)
  );
}

/** Tries at least once. Transfers go on after the timeout. */
export async function handOverImages(
  deps: HandoverDependencies,
  { images, from, timeoutMs }: HandoverRequest,
): Promise<HandoverOutcome> {
  const { clock } = deps;
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  for (let left = images; ; await wait(clock, POLL_INTERVAL_MS)) {
    const done = await mapConcurrently(left, IMAGES_LIMIT, (one) => isHandedOver(deps, one, from));
    left = left.filter((_image, index) => !done[index]);
    const availableMachines = recipientsOf(deps, from).length;
    if (left.length === 0 || availableMachines === 0 || clock.monotonicMs() >= deadlineMs)
      return { remaining: [...new Set(left.map(({ name }) => name))], availableMachines };
  }
}

/** Why `owner` must stay, and what to do. Undefined if it may go. */
export function handoverRefusal(
  owner: string,
  { remaining, availableMachines }: HandoverOutcome,
): string | undefined {
  if (remaining.length === 0) return undefined;
  const more = remaining.length > NAMED_LIMIT ? ` and ${remaining.length - NAMED_LIMIT} more` : '';
  const remedy =
    availableMachines === 0
      ? 'No other machine with containerd is alive: add one or bring one back, and try again'
      : 'Other machines go on copying them: try again, and check their disks and logs if this persists';
  return `${owner} has the only copy of these loaded images: ${remaining.slice(0, NAMED_LIMIT).join(', ')}${more}. ${remedy}`;
}
