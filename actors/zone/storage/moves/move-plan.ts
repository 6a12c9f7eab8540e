// Decides the next step of a volume move. Pure. `actors/objects/storage/volume-moves.ts` shows the phases.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { unchangedKey } from '../../../../consensus/index.ts';
import { unreachable } from '../../../../runtime/index.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { isPodReady } from '../../../kinds/pod/pod-status.ts';
import { zoneRefusal } from '../../../objects/federation/claim-zones.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectWrite } from '../../../objects/objects.ts';
import { trialObstacle } from '../../../objects/scheduling/trial-placement.ts';
import { claimUsers, restartObstacle, usesAnyOf } from '../../../objects/storage/claim-users.ts';
import {
  auxiliaryClaimName,
  holderName,
  moveRecords,
  MOVING,
  progressRecords,
  targetNodes,
  type MoveEnd,
} from '../../../objects/storage/volume-moves.ts';
import { NO_PLAN, parseWorkKey, type Moment, type Plan } from '../../duties/controller.ts';
import { PLAN_LIMIT } from '../../duties/plan-size.ts';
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
  holdersOf,
  inBatches,
  isScheduled,
  isStopOverdue,
  pairOf,
  pairsOf,
  RESTART_TIMEOUT_MS,
  userDeletions,
  wait,
  type MoveFacts,
  type MoveSources,
  type Step,
  pullerOf,
} from './move-steps.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { storageClassOf } from '../../../kinds/core/volume-rules.ts';
import { imagePuller, isPulling } from './image-puller.ts';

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
  const { view, namespace, move, users } = facts;
  const holdersAt = (end: MoveEnd): readonly Pod[] =>
    end === 'source'
      ? [moveHolder(namespace, move, end, users.find(isScheduled)?.spec?.nodeName)]
      : targetNodes(move).map((node) => moveHolder(namespace, move, end, node));
  const missing = ends
    .flatMap(holdersAt)
    .filter(({ metadata }) => view.get('Pod', namespace, metadata!.name!) === undefined);
  return missing.length === 0 ? undefined : create(facts, missing.slice(0, PLAN_LIMIT));
}

function measure(facts: MoveFacts, old: readonly BoundPair[]): Step {
  const { view, namespace, move, progress } = facts;
  const { restore } = move;
  const usedBytes =
    restore === undefined
      ? progress?.usedBytes
      : [restore.usedBytes, ...(restore.otherBytes ?? [])];
  if (usedBytes === undefined)
    return ensureHolders(facts, ['source']) ?? wait(facts, copyProblem(facts), RUNNING_TIMEOUT_MS);
  const missing = old
    .map(({ claim }, index) =>
      targetClaim(move, claim, move.claims[index]!.className, usedBytes[index] ?? 0),
    )
    .filter(({ metadata }) => !view.get('PersistentVolumeClaim', namespace, metadata!.name!));
  const next = missing.length > PLAN_LIMIT ? move : enter(facts, 'copying');
  return create({ ...facts, move: next }, missing.slice(0, PLAN_LIMIT));
}

/** Keeps pods from starting on the old volumes, and then stops those that run. */
const stopWrites = (facts: MoveFacts, old: readonly BoundPair[]): readonly ObjectWrite[] => [
  ...old
    .filter(({ volume }) => volume.metadata.annotations?.[MOVING] === undefined)
    .map(({ volume }): ObjectWrite => ({
      type: 'update',
      kind: 'PersistentVolume',
      object: withMoveMark(volume, true),
    })),
  ...userDeletions(facts, isScheduled),
];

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
  const puller = pullerOf(facts);
  const missing = puller === undefined ? imagePuller(namespace, move, users) : undefined;
  if (missing !== undefined) return create(facts, [missing]);
  const next = pairsOf(facts, 'new');
  const problem = copyProblem(facts);
  if (problem !== undefined || next === undefined || !isCopied) {
    // The target was fit when the move began, so it lacks the space for the measured size.
    const isRefused = holdersOf(facts).some(
      (pod) => pod.metadata.name !== holderName(move, 'source') && !isScheduled(pod),
    );
    return wait(facts, problem, isRefused ? STOPPED_TIMEOUT_MS : RUNNING_TIMEOUT_MS);
  }
  if (puller !== undefined && isPulling(puller, nowMs)) return wait(facts, undefined, 0);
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
    writes: stopWrites(facts, old).slice(0, PLAN_LIMIT),
  };
}

function stop(facts: MoveFacts, old: readonly BoundPair[]): Step {
  const { move, users } = facts;
  const running = users.filter(isScheduled);
  const writes = stopWrites(facts, old);
  if (running.length === 0) return inBatches(move, { move: enter(facts, 'finishing'), writes });
  if (isStopOverdue(facts, running))
    return abandon(facts, `pod ${running[0]!.metadata.name} did not stop`);
  return writes.length > 0
    ? inBatches(move, { move, writes })
    : wait(facts, copyProblem(facts), STOPPED_TIMEOUT_MS);
}

function finish(facts: MoveFacts): Step {
  if (facts.progress?.state === 'verified' || facts.move.restore !== undefined)
    return inBatches(facts.move, {
      move: enter(facts, 'switching'),
      writes: holderDeletions(facts),
    });
  const isHeld = holdersOf(facts).filter((pod) => !isEnding(pod)).length === 2;
  return isHeld
    ? wait(facts, copyProblem(facts), STOPPED_TIMEOUT_MS)
    : abandon(facts, 'a pod of the move was deleted');
}

/**
 * Waiting pods are replaced, because admission has judged them by the old volumes: it marks the pods of a volume that
 * can fail over as single writers. A Job would count that as a failure, so its pod stays if the class does.
 */
function switchAll(
  facts: MoveFacts,
  from: readonly BoundPair[],
  to: readonly BoundPair[],
  keptAs: 'new' | 'old',
): readonly ObjectWrite[] {
  const isUser = usesAnyOf(from.map(({ claim }) => claim.metadata.name));
  const changesClass = from.some(
    ({ claim }, index) => storageClassOf(claim) !== storageClassOf(to[index]!.claim),
  );
  return [
    ...from.flatMap((pair, index) =>
      switchVolumes(
        pair,
        to[index]!,
        auxiliaryClaimName(facts.move, pair.claim.metadata.name, keptAs),
        facts,
      ),
    ),
    ...userDeletions(
      facts,
      (pod) => isUser(pod) && (changesClass || controllerOf(pod)?.kind !== 'Job'),
    ),
  ];
}

/** Switches as many claims as one transaction can. The others keep their mark, on which their pods wait. */
function switchFirst(
  facts: MoveFacts,
  old: readonly BoundPair[],
  next: readonly BoundPair[],
): readonly ObjectWrite[] {
  for (let count = Math.min(old.length, PLAN_LIMIT); ; count = Math.ceil(count / 2)) {
    const writes = switchAll(facts, old.slice(0, count), next, 'old');
    // What a single claim leaves out are deletions of waiting pods.
    if (writes.length <= PLAN_LIMIT || count === 1) return writes.slice(0, PLAN_LIMIT);
  }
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
  return { move: enter(facts, 'starting'), writes: switchFirst(facts, old, next) };
}

/** Undefined once no claim has its old volume. Pods may run on the others already, so nothing abandons the move. */
function switchRest(facts: MoveFacts): Step | undefined {
  const old = facts.move.claims.flatMap(({ name, volume }) => {
    const pair = pairOf(facts, name);
    return pair?.volume.metadata.name === volume ? pair : [];
  });
  if (old.length === 0) return undefined;
  const names = old.map(({ claim }) => claim.metadata.name);
  const lacking = names.find((name) => pairOf(facts, name, 'new') === undefined);
  if (lacking !== undefined) {
    const why = `the new volume of ${lacking} was deleted during the switch, so the pods of ${names.join(', ')} stay stopped: repeat the restore`;
    return { move: failure(facts, why) };
  }
  const next = names.map((name) => pairOf(facts, name, 'new')!);
  return { move: facts.move, writes: switchFirst(facts, old, next) };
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
    const writes = switchAll(facts, current, old, 'new');
    // Between two transactions, a pod could start on old and new volumes.
    if (writes.length <= PLAN_LIMIT)
      return {
        move: failure(
          facts,
          `pod ${waiting.metadata.name} cannot run with the new volume, so it has the old one again: ${why}`,
        ),
        writes,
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
  if (phase === 'starting') return switchRest(facts) ?? start(facts);
  if (move.abandonedFor !== undefined) return abandon(facts, move.abandonedFor);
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
  if (intruders.length > 0) return inBatches(move, { move, writes: intruders });
  switch (phase) {
    case 'measuring':
      return measure(facts, old);
    case 'copying':
      return copy(facts, old);
    case 'stopping':
      return stop(facts, old);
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
