// The settings of one Raft replica: its id, its timeouts and its limits.

import { SkeinError } from '../../runtime/index.ts';
import type { ReplicaId } from './types.ts';

export interface RaftConfig {
  readonly id: ReplicaId;
  /**
   * How many ticks a follower waits for its leader before it campaigns; each wait is random in [electionTicks, 2 *
   * electionTicks). It is also how long a leader stays leader without contact to a quorum, and how long a replica
   * refuses votes after a message from its leader. With ten heartbeats or more, the zone survives short pauses.
   */
  readonly electionTicks: number;
  /** Ticks between a leader's heartbeats. */
  readonly heartbeatTicks: number;
  /**
   * Ticks between heartbeats to a learner that has the whole log. It never campaigns, and only needs to know that
   * there is a leader. At least heartbeatTicks.
   */
  readonly learnerHeartbeatTicks: number;
  /** The most bytes of entries in one append; a larger entry is sent alone. */
  readonly maxAppendBytes: number;
  /** The most unacknowledged appends to one follower. */
  readonly maxInflightMessages: number;
  /** The most unacknowledged bytes of entries to one follower; at least maxAppendBytes. */
  readonly maxInflightBytes: number;
  /**
   * The most bytes of entries in the leader's log that are not applied yet. Above it, proposals are refused as `full`;
   * a leader with nothing outstanding accepts any proposal.
   */
  readonly maxUnappliedBytes: number;
  /** The most bytes of entries that are being applied at once; a larger entry is handed out alone. */
  readonly maxApplyBytes: number;
  /** The most reads that wait for a quorum at a leader, or to be forwarded at a follower; further ones are refused. */
  readonly maxPendingReads: number;
}

/** For ticks of 100 ms on a LAN: a heartbeat each tick, an election after one to two seconds. */
export const defaultRaftConfig: Omit<RaftConfig, 'id'> = {
  electionTicks: 10,
  heartbeatTicks: 1,
  learnerHeartbeatTicks: 1,
  maxAppendBytes: 1024 * 1024,
  maxInflightMessages: 256,
  maxInflightBytes: 16 * 1024 * 1024,
  maxUnappliedBytes: 64 * 1024 * 1024,
  maxApplyBytes: 256 * 1024,
  maxPendingReads: 65_536,
};

/** Replica ids are below this, so that they fit into six bytes. */
const ID_LIMIT = 2 ** 48;

/** Throws `invalid`, with the name of the field and its valid values. */
export function checkConfig(config: RaftConfig): void {
  for (const [field, value] of Object.entries(config) as [keyof RaftConfig, number][]) {
    if (!Number.isSafeInteger(value) || value < 1) {
      throw bad(field, value, 'must be a whole number of at least 1');
    }
  }
  if (config.id >= ID_LIMIT) throw bad('id', config.id, 'must be below 2^48');
  if (config.electionTicks <= config.heartbeatTicks) {
    throw bad('electionTicks', config.electionTicks, 'must be greater than heartbeatTicks');
  }
  const { heartbeatTicks, learnerHeartbeatTicks, electionTicks } = config;
  if (learnerHeartbeatTicks < heartbeatTicks || learnerHeartbeatTicks >= electionTicks) {
    const remedy = 'must be heartbeatTicks or more and less than electionTicks';
    throw bad('learnerHeartbeatTicks', learnerHeartbeatTicks, remedy);
  }
  if (config.maxInflightBytes < config.maxAppendBytes) {
    throw bad('maxInflightBytes', config.maxInflightBytes, 'must be at least maxAppendBytes');
  }
}

function bad(field: keyof RaftConfig, value: number, remedy: string): SkeinError {
  return new SkeinError('invalid', `raft config: ${field} ${remedy}, not ${value}`, {
    field,
    value,
  });
}
