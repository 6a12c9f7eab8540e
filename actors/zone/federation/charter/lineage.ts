// Compares charters by epoch and version: which is newer, or whether they have diverged. Pure.
//
//   epoch 1   1 - 2 - 3 - 4 - 5 - 6        the other zones, which were not lost after all
//                      \
//   epoch 2             4' - 5' - 6'       a survivor that was recovered alone after version 3
//
// A zone that knows version 3 or less of epoch 1 adopts epoch 2. A zone that knows version 4 has diverged, and an
// operator must join one side to the other.

import type { Charter, CharterRecovery } from '../../../objects/federation/charter.ts';

/** Identifies a charter. */
export interface CharterStamp {
  readonly version: number;
  readonly recoveries?: readonly CharterRecovery[] | undefined;
}

export const stampOf = ({ version, recoveries }: Charter): CharterStamp => ({
  version,
  ...(recoveries !== undefined && { recoveries }),
});

const isSame = (one: CharterRecovery, other: CharterRecovery | undefined): boolean =>
  one.zone === other?.zone && one.after === other.after && one.atMs === other.atMs;

/** How the received charter `said` relates to the local charter `known`. */
export function compareCharters(
  known: CharterStamp,
  other: CharterStamp,
): 'same' | 'newer' | 'older' | 'parted' {
  const ours = known.recoveries ?? [];
  const theirs = other.recoveries ?? [];
  const shared = Math.min(ours.length, theirs.length);
  if (!ours.slice(0, shared).every((one, at) => isSame(one, theirs[at]))) return 'parted';
  if (theirs.length > shared) return known.version <= theirs[shared]!.after ? 'newer' : 'parted';
  if (ours.length > shared) return other.version <= ours[shared]!.after ? 'older' : 'parted';
  if (known.version === other.version) return 'same';
  return other.version > known.version ? 'newer' : 'older';
}
