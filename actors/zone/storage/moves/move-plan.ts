// Decides the next step of a volume move. Pure. `actors/objects/storage/volume-moves.ts` shows the phases.

import { unchangedKey } from '../../../../consensus/index.ts';
import { unreachable } from '../../../../runtime/index.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { isPodReady } from '../../../kinds/pod/pod-status.ts';
import { zoneRefusal } from '../../../objects/federation/claim-zones.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectWrite } from '../../../objects/objects.ts';
import { trialObstacle } from '../../../objects/scheduling/trial-placement.ts';
import { claimUsers, restartObstacle } from '../../../objects/storage/claim-users.ts';
import {
  auxiliaryClaimName,
  moveRecords,
  progressRecords,
  type MoveEnd,
} from '../../../objects/storage/volume-moves.ts';
import { NO_PLAN, parseWorkKey, type Moment, type Plan } from '../../duties/controller.ts';
import {
  moveHolder,
  switchVolumes,
  targetClaim,
  withMoveMark,
  type BoundPair,
} from './move-objects.ts';
import {
  abandon,
  create,
  enter,
  failure,
  holderDeletions,
  holderOf,
  holdersOf,
  isScheduled,
  isStopOverdue,
  pairsOf,
  RESTART_TIMEOUT_MS,
  userDeletions,
  wait,
  type MoveFacts,
  type MoveSources,
  type Step,
} from './move-steps.ts';

/** How long a problem may last while the pods still run, and while they are stopped. */
const RUNNING_TIMEOUT_MS = 600_000;
const STOPPED_TIMEOUT_MS = 30_000;
/** If no pod has a node this long after the switch, the claims get their old volumes back. */
const SCHEDULING_TIMEOUT_MS = 60_000;
/** Outlasts the restart of a zone's only voter. */
const UPLOAD_TIMEOUT_MS = 180_000;
/** How long the result of a move can be read. */
const RESULT_TTL_MS = 3_600_000;
const CHECK_INTERVAL_MS = 5_000;

/** Why the machines do not copy now. */
function copyProblem(facts: MoveFacts): string | undefined {
  const { view, progress } = facts;
  for (const pod of holdersOf(facts)) {
    const node = pod.spec?.nodeName;
    if (node === undefined) return findCondition(pod.status?.conditions, 'PodScheduled')?.message;
    if (!isNodeReady(view.get('Node', '', node) ?? {})) return `${node} is not ready`;
  }
  return progress?.problem;
}

/** Creates the pods that mount the volumes, also after somebody has deleted them. */
function ensureHolders(facts: MoveFacts, ends: readonly MoveEnd[]): Step | undefined {
  const sourceNode = facts.users.find(isScheduled)?.spec?.nodeName;
  const missing = ends.filter((end) => holderOf(facts, end) === undefined);
  return missing.length === 0
    ? undefined
    : create(
        facts,
        missing.map((end) => moveHolder(facts.namespace, facts.move, end, sourceNode)),
      );
}

function measure(facts: MoveFacts, old: readonly BoundPair[]): Step {
  const { move, progress } = facts;
  const usedBytes = move.restore === undefined ? progress?.usedBytes : [move.restore.usedBytes];
  if (usedBytes === undefined)
    return ensureHolders(facts, ['source']) ?? wait(facts, copyProblem(facts), RUNNING_TIMEOUT_MS);
  const claims = old.map(({ claim }, index) =>
    targetClaim(move, claim, move.claims[index]!.className, usedBytes[index] ?? 0),
  );
  return create({ ...facts, move: enter(facts, 'copying') }, claims);
}

/** Whatever could keep the pods from running on the new volumes is checked before they are stopped. */
function stopObstacle(facts: MoveFacts, next: readonly BoundPair[]): string | undefined {
  const { move, users, tryPlacement } = facts;
  const claims = next.map(({ claim }, index) => ({
    ...claim,
    metadata: { ...claim.metadata, name: move.claims[index]!.name },
  }));
  const pods = users.filter((pod) => isScheduled(pod) && !isEnding(pod));
  return (
    restartObstacle(users) ??
    trialObstacle(tryPlacement({ pods, without: holdersOf(facts), claims }))
  );
}

function copy(facts: MoveFacts, old: readonly BoundPair[]): Step {
  const { view, namespace, move, progress, users, nowMs } = facts;
  const deleted = move.claims
    .map(({ name }) => auxiliaryClaimName(move, name, 'new'))
    .find((name) =>
      isEnding(
        view.get('PersistentVolumeClaim', namespace, name) ?? {
          metadata: { deletionTimestamp: '' },
        },
      ),
    );
  if (deleted !== undefined) return abandon(facts, `the claim ${deleted} was deleted`);
  const { restore } = move;
  const isCopied = restore === undefined ? progress?.state === 'copied' : restore.isFilled === true;
  if (restore !== undefined && !isCopied && nowMs - restore.renewedMs > UPLOAD_TIMEOUT_MS)
    return abandon(facts, 'the command that restores it has ended');
  const created = ensureHolders(facts, restore === undefined ? ['source', 'target'] : ['target']);
  if (created !== undefined) return created;
  const next = pairsOf(facts, 'new');
  const problem = copyProblem(facts);
  if (problem !== undefined || next === undefined || !isCopied) {
    // The target was fit when the move began, so it lacks the space for the measured size.
    const isRefused = !isScheduled(holderOf(facts, 'target')!);
    return wait(facts, problem, isRefused ? STOPPED_TIMEOUT_MS : RUNNING_TIMEOUT_MS);
  }
  const obstacle = stopObstacle(facts, next);
  if (obstacle !== undefined) return wait(facts, obstacle, RUNNING_TIMEOUT_MS);
  return {
    move: enter(facts, 'stopping', {
      stopped: {
        atMs: nowMs,
        hadPods: users.some(isScheduled),
        readyPods: users.filter(isPodReady).length,
      },
    }),
    writes: [
      ...old.map(({ volume }): ObjectWrite => ({
        type: 'update',
        kind: 'PersistentVolume',
        object: withMoveMark(volume, true),
      })),
      ...userDeletions(facts, isScheduled),
    ],
  };
}

function stop(facts: MoveFacts): Step {
  const { move, users } = facts;
  const running = users.filter(isScheduled);
  if (running.length === 0) return { move: enter(facts, 'finishing') };
  if (isStopOverdue(facts, running))
    return abandon(facts, `pod ${running[0]!.metadata.name} did not stop`);
  const writes = userDeletions(facts, isScheduled);
  return writes.length > 0 ? { move, writes } : wait(facts, copyProblem(facts), STOPPED_TIMEOUT_MS);
}

function finish(facts: MoveFacts): Step {
  if (facts.progress?.state === 'verified' || facts.move.restore !== undefined)
    return { move: enter(facts, 'switching'), writes: holderDeletions(facts) };
  const isHeld = holdersOf(facts).filter((pod) => !isEnding(pod)).length === 2;
  return isHeld
    ? wait(facts, copyProblem(facts), STOPPED_TIMEOUT_MS)
    : abandon(facts, 'a pod of the move was deleted');
}

/**
 * Waiting pods are replaced, because admission has judged them by the old volumes: it marks the pods of a volume that
 * can fail over as single writers.
 */
function switchAll(
  facts: MoveFacts,
  from: readonly BoundPair[],
  to: readonly BoundPair[],
  keptAs: 'new' | 'old',
): readonly ObjectWrite[] {
  return [
    ...from.flatMap((pair, index) =>
      switchVolumes(
        pair,
        to[index]!,
        auxiliaryClaimName(facts.move, pair.claim.metadata.name, keptAs),
        facts,
      ),
    ),
    ...userDeletions(facts, () => true),
  ];
}

function switchOver(facts: MoveFacts, old: readonly BoundPair[]): Step {
  const [holder] = holdersOf(facts);
  if (holder !== undefined)
    return wait(
      facts,
      `${holder.spec?.nodeName} has not unmounted the volumes`,
      STOPPED_TIMEOUT_MS,
    );
  const next = pairsOf(facts, 'new');
  if (next === undefined) return abandon(facts, 'the claim of the new volume was deleted');
  return { move: enter(facts, 'starting'), writes: switchAll(facts, old, next, 'old') };
}

function start(facts: MoveFacts): Step {
  const { move, users, nowMs } = facts;
  const hasWriter = move.hasWriter === true || users.some(isScheduled);
  const { hadPods = false, readyPods = 0 } = move.stopped ?? {};
  if ((hasWriter || !hadPods) && users.filter(isPodReady).length >= readyPods)
    return { move: enter(facts, 'done') };
  const current = pairsOf(facts);
  const old = pairsOf(facts, 'old');
  const waiting = users.find((pod) => !isPodReady(pod));
  const waitedMs = nowMs - move.sinceMs;
  if (waitedMs >= SCHEDULING_TIMEOUT_MS && !hasWriter && waiting && current && old) {
    const why =
      findCondition(waiting.status?.conditions, 'PodScheduled')?.message ?? 'it got no node';
    return {
      move: failure(
        facts,
        `pod ${waiting.metadata.name} cannot run with the new volume, so it has the old one again: ${why}`,
      ),
      writes: switchAll(facts, current, old, 'new'),
    };
  }
  if (waitedMs < RESTART_TIMEOUT_MS) return { move: { ...move, hasWriter } };
  if (waiting === undefined) return { move: enter(facts, 'done') };
  const name = waiting.metadata.name;
  return {
    move: failure(
      facts,
      `the data has moved, but pod ${name} is not ready: see skein why pod/${name} -n ${facts.namespace}`,
    ),
  };
}

function nextStep(facts: MoveFacts): Step {
  const { view, records, move, progress, nowMs } = facts;
  const { phase } = move;
  if (phase === 'done' || phase === 'failed')
    return { move: nowMs - move.sinceMs < RESULT_TTL_MS ? move : undefined };
  if (phase === 'starting') return start(facts);
  if (move.isCancelled === true) return abandon(facts, 'the move was cancelled');
  const old = pairsOf(facts);
  if (
    old === undefined ||
    old.some(({ volume }, index) => volume.metadata.name !== move.claims[index]!.volume)
  )
    return abandon(facts, 'the claim was deleted');
  const refusal = old.map(({ claim }) => zoneRefusal(view, records, claim)).find(Boolean);
  if (refusal !== undefined) return abandon(facts, refusal);
  if (progress?.isPermanent === true) return abandon(facts, progress.problem ?? '');
  // A pod with a `nodeName` needs no scheduler. Its node does not start it.
  const intruders =
    phase === 'finishing' || phase === 'switching' ? userDeletions(facts, isScheduled) : [];
  if (intruders.length > 0) return { move, writes: intruders };
  switch (phase) {
    case 'measuring':
      return measure(facts, old);
    case 'copying':
      return copy(facts, old);
    case 'stopping':
      return stop(facts);
    case 'finishing':
      return finish(facts);
    case 'switching':
      return switchOver(facts, old);
    default:
      return unreachable(phase);
  }
}

/** `key` is the name of the move's records. */
export function planMove(sources: MoveSources, key: string, moment: Moment): Plan {
  const { view, records } = sources;
  const record = moveRecords.at(key);
  const progressRecord = progressRecords.at(key);
  const move = record.read(records);
  if (move === undefined) return NO_PLAN;
  const { namespace } = parseWorkKey(key);
  const reported = progressRecord.read(records);
  const progress = reported?.id === move.id ? reported : undefined;
  const users = claimUsers(
    view,
    namespace,
    move.claims.map(({ name }) => name),
  );
  const { move: next, writes = [] } = nextStep({
    ...sources,
    ...moment,
    namespace,
    move,
    progress,
    users,
  });
  const hasResult = next?.phase === 'done' || next?.phase === 'failed';
  const claim = view.get('PersistentVolumeClaim', namespace, move.claims[0]!.name);
  const [type, reason] =
    next?.phase === 'done' ? (['Normal', 'Moved'] as const) : (['Warning', 'MoveFailed'] as const);
  const message =
    next?.problem?.why ?? `the data has moved to volume ${claim?.spec?.volumeName} on ${move.node}`;
  return {
    writes,
    also: {
      // A machine changes the progress before it writes to the new volumes, so the switch never overtakes a copy.
      compare: [record, progressRecord].map((one) => unchangedKey(records, one.key)),
      success: [
        ...record.update(records, next),
        ...(next === undefined ? progressRecord.update(records, undefined) : []),
      ],
    },
    notes:
      hasResult && next.phase !== move.phase && claim
        ? [{ kind: 'PersistentVolumeClaim', about: claim, type, reason, message }]
        : [],
    requeueAfterMs: next && (hasResult ? RESULT_TTL_MS : CHECK_INTERVAL_MS),
  };
}
