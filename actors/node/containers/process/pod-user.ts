// Chooses the user that a pod's processes run as.

import { readFileSync } from 'node:fs';
import type { PodUser } from '../volumes/volume-disk.ts';

/**
 * `derived`: a separate user for each pod, so that pods cannot affect each other. `nobody`: one user for all. `own`:
 * the peer's user. Without root only `own` is possible.
 */
export type PodUsers = 'derived' | 'nobody' | 'own' | PodUser;

/** Far above the users of any machine, and below the range that systemd uses for containers. */
const DERIVED_BASE = 400_000_000;
const NOBODY: PodUser = { uid: 65_534, gid: 65_534 };

export const isDerivedId = (id: number): boolean =>
  id >= DERIVED_BASE && id < DERIVED_BASE + 2 ** 24;

/** The best choice for this machine: `derived` if its user namespace maps such ids, `own` without root. */
export function defaultPodUsers(): PodUsers {
  if (process.getuid?.() !== 0) return 'own';
  return isMapped(DERIVED_BASE + 2 ** 24) ? 'derived' : 'nobody';
}

/** Undefined for the peer's own user. `index` must be unique among the pods of this machine, and below 2^24. */
export function userOf(users: PodUsers, index: number): PodUser | undefined {
  if (users === 'own') return undefined;
  if (users === 'nobody') return NOBODY;
  if (users === 'derived') return { uid: DERIVED_BASE + index, gid: DERIVED_BASE + index };
  return users;
}

function isMapped(uid: number): boolean {
  if (process.platform !== 'linux') return true;
  return readFileSync('/proc/self/uid_map', 'latin1')
    .trim()
    .split('\n')
    .some((line) => {
      const [first = 0, , count = 0] = line.trim().split(/\s+/).map(Number);
      return uid >= first && uid < first + count;
    });
}
