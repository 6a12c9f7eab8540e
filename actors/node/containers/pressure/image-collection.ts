// Image garbage collection: decides which unused images to remove, least recently used first. Pure; the thresholds are
// the kubelet's.
//
//   disk over 85 % full --> down to 80 %        pressure on disk or inodes --> all unused images

import type { HeldImage } from '../../../objects/images/image-store.ts';
import type { Reading } from './signals.ts';

const HIGH_MARK = 0.85;
const LOW_MARK = 0.8;
/** An image that was just pulled will probably be used soon. */
const MIN_IMAGE_AGE_MS = 2 * 60_000;

export interface ImageRecord {
  /** When this peer first saw the image. */
  readonly seenMs: number;
  /** When a pod last needed the image, or else when the image was first seen. */
  readonly usedMs: number;
}

export type ImageRecords = ReadonlyMap<string, ImageRecord>;

/** Updates the records of images, by id; `needed` contains ids. */
export function recordImages(
  before: ImageRecords,
  images: readonly HeldImage[],
  needed: ReadonlySet<string>,
  nowMs: number,
): ImageRecords {
  return new Map(
    images.map(({ id }) => {
      const known = before.get(id) ?? { seenMs: nowMs, usedMs: nowMs };
      return [id, needed.has(id) ? { ...known, usedMs: nowMs } : known];
    }),
  );
}

/** How many bytes must be freed; 0 below the high mark. */
export function excessBytes({ available, capacity }: Reading): number {
  const used = capacity - available;
  return used < HIGH_MARK * capacity ? 0 : used - LOW_MARK * capacity;
}

/** Infinity for `bytes` removes all unused images. */
export function imagesToRemove(
  images: readonly HeldImage[],
  records: ImageRecords,
  needed: ReadonlySet<string>,
  bytes: number,
  nowMs: number,
): readonly HeldImage[] {
  const usedMs = ({ id }: HeldImage): number => records.get(id)?.usedMs ?? nowMs;
  const isOld = ({ id }: HeldImage): boolean =>
    nowMs - (records.get(id)?.seenMs ?? nowMs) >= MIN_IMAGE_AGE_MS;
  const free = images
    .filter((image) => !image.isPinned && !needed.has(image.id) && isOld(image))
    .sort((a, b) => usedMs(a) - usedMs(b));
  const removed: HeldImage[] = [];
  let freed = 0;
  for (const image of free) {
    if (freed >= bytes) break;
    removed.push(image);
    freed += image.sizeBytes;
  }
  return removed;
}
