// Decides whose turn it is in a rolling upgrade, and whether a voter may be taken away. Pure.
//
//   voters, one at a time and the leader last --> the other peers, in batches of 1, 2, 4, … --> machines that return

import type { RolloutProgress, UpgradeReport } from '../../objects/upgrade/maintenance.ts';

/** For the download, the packages, the restart, and a rollback by the machine itself. */
export const TURN_TIMEOUT_MS = 20 * 60_000;
const BATCH_LIMIT = 100;
/** Of the zone's peers, at most this share restarts at a time. */
const BATCH_SHARE = 0.25;

export interface MaintainedPeer {
  readonly id: string;
  readonly name: string;
  readonly isAlive: boolean;
  readonly role: 'leader' | 'voter' | 'other';
  /** Undefined until the peer has reported on this plan. */
  readonly report: UpgradeReport | undefined;
}

/** Why the zone would lose its quorum without this peer. With one or two voters that cannot be avoided. */
export function quorumObstacle(
  peer: MaintainedPeer,
  peers: readonly MaintainedPeer[],
): string | undefined {
  const voters = peers.filter(({ role }) => role !== 'other');
  const absent = voters.filter(({ isAlive }) => !isAlive);
  const remaining = voters.length - absent.length - 1;
  if (peer.role === 'other' || absent.length === 0 || remaining > voters.length / 2)
    return undefined;
  return `the quorum needs ${peer.name} while ${absent.map(({ name }) => name).join(', ')} is unreachable`;
}

const ORDER: readonly MaintainedPeer['role'][] = ['voter', 'leader', 'other'];

export const inTurn = (peers: readonly MaintainedPeer[]): readonly MaintainedPeer[] =>
  peers.toSorted(
    (a, b) => ORDER.indexOf(a.role) - ORDER.indexOf(b.role) || (a.name < b.name ? -1 : 1),
  );

export const isFinished = ({ report }: MaintainedPeer): boolean =>
  report?.state === 'done' || report?.state === 'skipped';

/** The live peers that wait for their turn. */
export const waitingPeers = (peers: readonly MaintainedPeer[]): readonly MaintainedPeer[] =>
  inTurn(peers.filter(({ isAlive, report }) => isAlive && report?.state === 'waiting'));

export interface RolloutSituation {
  readonly nowMs: number;
  /** The peer that has received the upload. */
  readonly holder: string;
  /** A maintenance waits for the present turn to end. */
  readonly isOtherWorkWaiting: boolean;
}

/** Why a peer that cannot fetch the release must not wait for it any longer. */
function reasonToGiveUp(
  peers: readonly MaintainedPeer[],
  { holder, isOtherWorkWaiting }: RolloutSituation,
): string | undefined {
  const member = peers.find(({ id }) => id === holder);
  if (member === undefined) return 'the peer that received it has left the zone';
  return !member.isAlive && isOtherWorkWaiting
    ? `other work cannot wait for ${member.name}, which received it`
    : undefined;
}

/** The same value if nothing is to change. `peers` are the present members. */
export function nextProgress(
  progress: RolloutProgress,
  peers: readonly MaintainedPeer[],
  situation: RolloutSituation,
): RolloutProgress {
  const { nowMs } = situation;
  if (progress.stopped !== undefined) return progress;
  const failed = peers.find(({ report }) => report?.state === 'failed');
  if (failed !== undefined)
    return { ...progress, stopped: `${failed.name}: ${failed.report!.why}` };
  const busy = peers.find(
    (peer) => progress.batch.includes(peer.id) && !(peer.isAlive && isFinished(peer)),
  );
  if (busy !== undefined) {
    const why = busy.isAlive
      ? (busy.report?.why ?? 'it has not finished its upgrade')
      : 'it has not come back';
    const cannotFetch =
      busy.isAlive && busy.report?.state === 'waiting' && busy.report.why !== undefined;
    const reason = cannotFetch ? reasonToGiveUp(peers, situation) : undefined;
    if (reason !== undefined)
      return { ...progress, stopped: `${busy.name}: ${why}, and ${reason}` };
    const isLate = nowMs - progress.sinceMs >= TURN_TIMEOUT_MS;
    return isLate
      ? { ...progress, stopped: `${busy.name}: ${why}, after ${TURN_TIMEOUT_MS / 60_000} minutes` }
      : progress;
  }
  if (progress.isComplete !== true && peers.every((peer) => !peer.isAlive || isFinished(peer)))
    return { ...progress, batch: [], sinceMs: nowMs, isComplete: true };
  const waiting = waitingPeers(peers);
  const [first] = waiting;
  // A voter that has yet to report would otherwise be passed over, and the order would depend on gossip.
  const isUnheard = peers.some(
    ({ isAlive, role, report }) => isAlive && role !== 'other' && report === undefined,
  );
  if (first === undefined || isUnheard || quorumObstacle(first, peers) !== undefined)
    return progress.batch.length === 0 ? progress : { ...progress, batch: [], sinceMs: nowMs };
  if (first.role !== 'other') return { ...progress, batch: [first.id], sinceMs: nowMs };
  const width = Math.max(
    1,
    Math.min(2 * progress.width, BATCH_LIMIT, Math.floor(peers.length * BATCH_SHARE)),
  );
  return { ...progress, batch: waiting.slice(0, width).map(({ id }) => id), sinceMs: nowMs, width };
}
