// Every seed of a zone that ever failed, with what it found: all are replayed by every run of the tests.

export interface FailedZoneSeed {
  readonly seed: number;
  /** What was wrong then, in Skein or in its simulator. */
  readonly found: string;
}

/**
 * A seed identifies a run only for the current code: when the code changes, so does the run. The kind of faults that
 * the seed draws stays the same.
 */
export const failedZoneSeeds: readonly FailedZoneSeed[] = [
  {
    seed: 7,
    found:
      'a vote that a dead process had left in the page cache was taken for durable, and its power took it',
  },
  {
    seed: 24,
    found:
      'an entry that a dead process had left in the page cache was acknowledged, and its power took it',
  },
  { seed: 26, found: 'the last of two peers that left together went on leaving for ever' },
  { seed: 148, found: 'the last of three peers that left together went on leaving for ever' },
  { seed: 314, found: 'peers that all left at once waited for each other for ever' },
  {
    seed: 348,
    found:
      'peers that left took the votes with them which the one that stayed needed to elect itself',
  },
  {
    seed: 1263,
    found: 'a comparison that had been answered as failed was made again by a repetition, and held',
  },
];
