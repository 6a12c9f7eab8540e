// When a replica saves its state machine, and how much of the log it keeps behind the snapshot. Pure.

/**
 * The minimum bytes of log between two snapshots. With less, a snapshot is not worth writing even for an empty state.
 */
export const defaultSnapshotFloorBytes = 16 << 20;
/** The most bytes of log between two snapshots, since all of it is read and kept in memory when the log is opened. */
const ceilingBytes = 96 << 20;
/**
 * How long opening a log may take, in ms, then how many bytes of snapshot and how many entries are read per ms.
 * Measured with `npm run bench -- opening`, with a reserve.
 */
const OPENING_MS = 4_000;
const SNAPSHOT_BYTES_PER_MS = 200_000;
const ENTRIES_PER_MS = 50;
/** However large the state is, this much of `OPENING_MS` remains for replaying entries. */
const OPENING_FOR_ENTRIES_MS = 1_000;
/**
 * The maximum age in ms of an entry that no snapshot covers, so that an idle zone also removes deleted data from disk.
 */
const AGE_LIMIT_MS = 30 * 60_000;
/** The most entries kept behind a snapshot, which spare a slow follower the whole snapshot. */
export const TRAILING_ENTRIES = 5_000;
/** The maximum bytes of log retained for followers that are catching up. */
const keptForFollowersBytes = ceilingBytes;

/** The part of the log that the newest snapshot does not cover. */
export interface Uncovered {
  readonly entries: number;
  readonly bytes: number;
  /** The time since this replica applied the oldest entry that the snapshot does not cover. */
  readonly ageMs: number;
}

/**
 * Whether to save a snapshot now. It is due when the log has grown by as many bytes as the last snapshot had, so that
 * each write costs a constant share, whatever the size of the state. Without new entries none is needed.
 */
export function isSnapshotDue(
  { entries, bytes, ageMs }: Uncovered,
  lastSnapshotBytes: number,
  floorBytes: number,
  mostBytes = ceilingBytes,
): boolean {
  if (entries === 0) return false;
  const enoughBytes = Math.min(mostBytes, Math.max(floorBytes, lastSnapshotBytes));
  const leftMs = Math.max(
    OPENING_FOR_ENTRIES_MS,
    OPENING_MS - lastSnapshotBytes / SNAPSHOT_BYTES_PER_MS,
  );
  return bytes >= enoughBytes || entries >= leftMs * ENTRIES_PER_MS || ageMs >= AGE_LIMIT_MS;
}

/** A follower, as its leader sees it. */
export interface FedFollower {
  readonly match: number;
  readonly pendingSnapshot: number;
  readonly ticksSinceContact: number;
}

/**
 * The index up to which the log may be compacted: `wanted`, but not beyond the entries that a reachable follower still
 * needs. Otherwise the follower would need another snapshot, and in a busy zone yet another after that.
 */
export function cutIndex(
  wanted: number,
  logBytes: number,
  followers: Iterable<FedFollower>,
  idleTicks: number,
): number {
  if (logBytes > keptForFollowersBytes) return wanted;
  let index = wanted;
  for (const { match, pendingSnapshot, ticksSinceContact } of followers) {
    if (ticksSinceContact < idleTicks) index = Math.min(index, Math.max(match, pendingSnapshot));
  }
  return index;
}
