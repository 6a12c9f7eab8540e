// The state machine of a move or failover of geo-replicated volumes. Pure.
//
//   replicating --move--> catching-up --stop-writers--> writers-stopped --promote--> replicating
//
//   from every phase:   cancel --> replicating     force --> forced     promote, if the old writers are provably fenced
//
// The phase is not stored. It follows from `move` in the primary record, whose fields are frozen by format level 3.
// docs/internals/federation.md says who causes each event, and on what evidence.

import { assert, unreachable } from '../../../runtime/index.ts';
import type { PrimaryRecord, Takeover } from './charter.ts';

export type MovePhase =
  /** The writers run in the primary zone, and the standby pulls snapshots. */
  | 'replicating'
  /** The writers still run, and the target pulls as fast as it can. */
  | 'catching-up'
  /** No zone may write. The target waits for the final snapshots. */
  | 'writers-stopped'
  /** As `writers-stopped`, but the writers renew no leases, and the target may take over without final snapshots. */
  | 'forced';

export function phaseOf({ move }: PrimaryRecord): MovePhase {
  if (move === undefined) return 'replicating';
  if (move.isForced === true) return 'forced';
  return move.stoppedAt === undefined ? 'catching-up' : 'writers-stopped';
}

export const areWritersStopped = (primary: PrimaryRecord): boolean =>
  ['writers-stopped', 'forced'].includes(phaseOf(primary));

export type MoveEvent =
  | { readonly type: 'move'; readonly to: string; readonly isReturn?: true }
  | { readonly type: 'force'; readonly to: string }
  | { readonly type: 'cancel' }
  | { readonly type: 'stop-writers' }
  | {
      readonly type: 'promote';
      readonly zone: string;
      /** Each with the snapshot from which its new tree begins. */
      readonly claims: PrimaryRecord['claims'];
      readonly takeover: Omit<Takeover, 'version' | 'from'>;
    };

/**
 * The record after the event, for the charter with this `version`. Every change of the phase or of the primary zone
 * goes through here. Returns `primary` itself for a move to the zone that is the target already.
 */
export function transition(
  primary: PrimaryRecord,
  event: MoveEvent,
  version: number,
): PrimaryRecord {
  switch (event.type) {
    case 'move':
      // A new target has no final snapshots, so the writers may run again while it catches up.
      return primary.move?.to === event.to
        ? primary
        : { ...primary, move: { to: event.to, ...(event.isReturn && { isReturn: true }) } };
    case 'force':
      return { ...primary, move: { to: event.to, stoppedAt: version, isForced: true } };
    case 'cancel':
      return { ...primary, move: undefined };
    case 'stop-writers':
      assert(phaseOf(primary) === 'catching-up', 'only a move that catches up stops the writers');
      // The version is unique, so a final snapshot of a cancelled move never counts for a later one.
      return { ...primary, move: { ...primary.move!, stoppedAt: version } };
    case 'promote':
      return {
        ...primary,
        zone: event.zone,
        standby: primary.zone,
        claims: event.claims,
        move: undefined,
        takeover: {
          ...event.takeover,
          version,
          from: primary.zone,
          ...(primary.move?.isReturn && { isReturn: true }),
        },
      };
    default:
      return unreachable(event);
  }
}
