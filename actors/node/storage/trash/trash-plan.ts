// Decides when a machine erases deleted volumes: after their period, or oldest first before a disk is short. Pure.

import type { DiskSpace, TrashEntry } from '../../../objects/storage/volume-trash.ts';

/** Unused images are removed below 15 % of free space, and pods are evicted later still. */
const IMAGE_REMOVAL_SHARE = 0.15;
/** The trash is emptied this much earlier. A large disk needs no larger margin than a small one. */
const MARGIN_SHARE = 0.05;
const MARGIN_LIMIT_BYTES = 5 * 2 ** 30;
/** Pods are evicted below 5 %. */
const FREE_INODES_SHARE = 0.1;

type AgedEntry = Pick<TrashEntry, 'keptMs' | 'deletedMs'>;

export const isExpired = ({ keptMs }: AgedEntry, keepSeconds: number): boolean =>
  keptMs >= keepSeconds * 1_000;

export const oldestFirst = (a: AgedEntry, b: AgedEntry): number =>
  b.keptMs - a.keptMs || a.deletedMs - b.deletedMs;

const reserveBytes = ({ capacityBytes }: DiskSpace): number =>
  IMAGE_REMOVAL_SHARE * capacityBytes + Math.min(MARGIN_SHARE * capacityBytes, MARGIN_LIMIT_BYTES);

/** Whether the trash must shrink, if a volume is about to reserve `neededBytes`. */
export const isShort = (space: DiskSpace, neededBytes: number): boolean =>
  space.availableBytes - neededBytes < reserveBytes(space) ||
  space.freeInodes < FREE_INODES_SHARE * space.inodes;

/** A volume that would not fit on the disk even without the trash must not empty it. */
export const canFit = (space: DiskSpace, neededBytes: number, trashBytes: number): boolean =>
  neededBytes <= space.availableBytes + trashBytes;
