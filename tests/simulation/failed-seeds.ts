// Every seed that ever failed, with what it found: CI replays them all.

export interface FailedSeed {
  readonly seed: number;
  readonly peers: number;
  readonly fullPeers?: number;
  readonly minutes: number;
  /** Of the peers; default none. */
  readonly witnesses?: number;
  readonly hasAdapterFaults?: boolean;
  /** What was wrong then, in Skein or in its simulator. */
  readonly found: string;
}

/**
 * A seed identifies a run only for the current code: when the code changes, so does the run. The kind of faults that
 * the seed draws stays the same.
 */
export const failedSeeds: readonly FailedSeed[] = [
  {
    seed: 1,
    peers: 10,
    minutes: 0.5,
    found: 'a peer that was cut off answered 404 for an acknowledged object without a warning',
  },
  {
    seed: 2,
    peers: 3,
    minutes: 0.5,
    found: 'a write that a stopping peer had handed over was answered 503, and was done',
  },
  {
    seed: 2,
    peers: 3,
    minutes: 1,
    found: 'two peers that left together handed leadership to each other for ever',
  },
  {
    seed: 7,
    peers: 3,
    minutes: 0.5,
    witnesses: 1,
    found: 'a peer that was let go and died before it heard of that waited for its zone for ever',
  },
  {
    seed: 302,
    peers: 3,
    minutes: 1,
    found: 'the room of a pod that the API removed at once stayed promised for ever',
  },
  {
    seed: 309,
    peers: 3,
    minutes: 1,
    found: 'a replica that had left never heard of it',
  },
  {
    seed: 339,
    peers: 3,
    minutes: 1,
    found: 'a wall clock set back by an hour stopped probes for that hour',
  },
  {
    seed: 343_200,
    peers: 3,
    minutes: 0.25,
    found:
      'after a jump of the wall clock, a healthy pod was deleted before its node could report it',
  },
  {
    seed: 2_002,
    peers: 3,
    minutes: 1,
    hasAdapterFaults: true,
    found: 'a peer that could not tell whether its machine shuts down never finished its stop',
  },
  {
    seed: 2_016,
    peers: 3,
    minutes: 1,
    hasAdapterFaults: true,
    found:
      'a node stayed NotReady, because a restarted leader learned its name only after its status',
  },
  {
    seed: 70_016,
    peers: 3,
    minutes: 0.5,
    hasAdapterFaults: true,
    found: 'a container that exited while a restarted peer listed its pods stayed Running for ever',
  },
  {
    seed: 5,
    peers: 10,
    fullPeers: 3,
    minutes: 0.1,
    found: 'the leader refused a light peer that revoked its own lease twice',
  },
];
