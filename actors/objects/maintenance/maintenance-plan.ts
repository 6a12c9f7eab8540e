// Decides the next step of a maintenance. Pure. `maintenance-record.ts` shows the phases.

import { unreachable } from '../../../runtime/index.ts';
import { isNodeReady, isNodeShuttingDown } from '../../kinds/core/node-status.ts';
import {
  beginDrain,
  drainRefusal,
  isMoveHolder,
  planDrain,
  SETTLE_MS,
  unmarkActions,
} from './drain-plan.ts';
import {
  nodeNamed,
  resultOf,
  type MaintenanceAction,
  type MaintenanceFacts,
  type VolumeFacts,
} from './maintenance-facts.ts';
import {
  isMaintenanceOver,
  presentMachine,
  remainingMachines,
  timeoutMsOf,
  type Maintenance,
  type MaintenancePhase,
  type StoppingSite,
} from './maintenance-record.ts';
import { changedNodes, isCordoned, isCordonedByUser } from './node-marks.ts';
import { dataRefusal, otherNodes, requestRefusal } from './refusals.ts';
import { hasRecovered, workloadId } from './workloads.ts';
import { keepsSiteOn, stoppingSites, stoppingText } from './stopping-sites.ts';

/** The most nodes that one step changes. */
const NODE_WRITES_LIMIT = 50;
/** How long the end of a maintenance tries to withdraw its request for a reboot, which also expires. */
const WITHDRAWAL_TIMEOUT_MS = 30_000;

export interface MaintenanceStep {
  readonly maintenance: Maintenance;
  readonly actions: readonly MaintenanceAction[];
}

type Planner = (maintenance: Maintenance, facts: MaintenanceFacts) => MaintenanceStep;

/** A drain has one deadline, which moves of volumes postpone. The others have one for each step. */
function progressed(maintenance: Maintenance, { nowMs }: MaintenanceFacts): Maintenance {
  const { spec, phase, sinceMs, deadlineMs } = maintenance;
  const ofDrain = deadlineMs + (phase === 'moving-volumes' ? nowMs - sinceMs : 0);
  return {
    ...maintenance,
    sinceMs: nowMs,
    deadlineMs: spec.type === 'drain' ? ofDrain : nowMs + timeoutMsOf(spec),
  };
}

const enter = (
  maintenance: Maintenance,
  facts: MaintenanceFacts,
  phase: MaintenancePhase,
  more: Partial<Maintenance> = {},
): MaintenanceStep => ({
  maintenance: { ...progressed(maintenance, facts), phase, waitingFor: undefined, ...more },
  actions: [],
});

const refuse = (
  maintenance: Maintenance,
  facts: MaintenanceFacts,
  message: string,
): MaintenanceStep =>
  enter(maintenance, facts, 'finishing', { failure: { reason: 'Refused', message } });

const wait = (
  maintenance: Maintenance,
  waitingFor: string | undefined,
  actions: readonly MaintenanceAction[] = [],
): MaintenanceStep => ({ maintenance: { ...maintenance, waitingFor }, actions });

/** A drain takes all claims off its machines, and a reboot those without which a site would stop. */
function claimsToMove({ spec }: Maintenance, facts: MaintenanceFacts): VolumeFacts['movable'] {
  const movable = spec.movesVolumes === true ? (facts.volumes?.movable ?? []) : [];
  if (spec.type !== 'reboot') return movable;
  return [...Map.groupBy(movable, ({ node }) => node)].flatMap(([node, claims]) =>
    claims.filter(keepsSiteOn(facts, node)),
  );
}

/** The sites that a reboot would stop, although its request does not allow that. */
function unaskedStops(maintenance: Maintenance, facts: MaintenanceFacts): readonly StoppingSite[] {
  const { type, stopsSites, machines } = maintenance.spec;
  if (type !== 'reboot' || stopsSites === true) return [];
  const moved = claimsToMove(maintenance, facts);
  return stoppingSites(facts, machines).filter(
    ({ namespace, node, hasClaims }) =>
      !hasClaims || !moved.some((claim) => claim.namespace === namespace && claim.node === node),
  );
}

/** Whatever can be known is checked before anything is changed. */
const check: Planner = (maintenance, facts) => {
  const { spec } = maintenance;
  const refusal = requestRefusal(maintenance, facts);
  // The machine that other work has taken down may be all that stands in the way.
  if (refusal !== undefined && spec.type === 'reboot' && facts.otherWork !== undefined)
    return wait(maintenance, facts.otherWork);
  if (refusal !== undefined) return refuse(maintenance, facts, refusal);
  const stopping = unaskedStops(maintenance, facts);
  // The machine that other work has taken down may be where the pods would go.
  if (stopping.length > 0 && facts.otherWork !== undefined)
    return wait(maintenance, facts.otherWork);
  if (stopping.length > 0)
    return refuse(
      { ...maintenance, stopping },
      facts,
      `${stoppingText(stopping)}Nothing was rebooted.`,
    );
  const { moves = [] } = facts.volumes ?? {};
  const checks = claimsToMove(maintenance, facts)
    .filter(
      ({ namespace, name }) =>
        !moves.some(
          (move) =>
            move.state === 'running' && move.namespace === namespace && move.claims.includes(name),
        ),
    )
    .map((claim) => ({ type: 'check-move', claim }) as const);
  if (checks.some((action) => resultOf(facts, action)?.type !== 'ok'))
    return wait(maintenance, undefined, checks);
  // Without another machine, no pod is evicted: the peer says why it cannot leave.
  const isLast = spec.type === 'leave' && otherNodes(maintenance, facts).length === 0;
  return enter(maintenance, facts, isLast ? 'leaving' : 'queued');
};

const queue: Planner = (maintenance, facts) => {
  const { spec } = maintenance;
  const name = presentMachine(maintenance);
  const machines = spec.type === 'reboot' ? [name] : spec.machines;
  const holder = machines.flatMap(facts.podsOn).find(isMoveHolder);
  const moving = holder && `a volume of namespace ${holder.metadata.namespace} is moving`;
  const status = facts.reboots?.get(name);
  if (spec.type === 'reboot' && status === undefined)
    return refuse(maintenance, facts, `${name} is no longer a member.`);
  const obstacle = status?.obstacle && `${name} cannot be rebooted, because ${status.obstacle}`;
  const waitingFor = facts.otherWork ?? moving ?? obstacle;
  if (waitingFor !== undefined) return wait(maintenance, waitingFor);
  const alreadyCordoned = facts.nodes
    .filter((node) => machines.includes(node.metadata.name) && isCordonedByUser(node))
    .map(({ metadata }) => metadata.name);
  return enter(maintenance, facts, 'cordoning', {
    alreadyCordoned,
    boot: status?.boot,
    isRequested: undefined,
  });
};

function startDrain(maintenance: Maintenance, facts: MaintenanceFacts): MaintenanceStep {
  const refusal = drainRefusal(maintenance.spec, [presentMachine(maintenance)], facts);
  if (refusal !== undefined) return refuse(maintenance, facts, refusal);
  const isAlone = maintenance.spec.type === 'reboot' && facts.nodes.length === 1;
  const begun = beginDrain(maintenance, facts);
  return isAlone
    ? enter(maintenance, facts, 'rebooting', { workloads: begun.workloads })
    : enter(maintenance, facts, 'draining', begun);
}

/** Runs once the nodes have their marks. */
const cordon: Planner = (before, facts) => {
  const maintenance = { ...before, hasCordoned: true };
  return before.spec.type === 'reboot' && before.spec.movesVolumes !== true
    ? startDrain(maintenance, facts)
    : enter(maintenance, facts, 'moving-volumes');
};

/** A move takes along the claims that are used together with its own, so they start one after the other. */
const moveVolumes: Planner = (maintenance, facts) => {
  const node = presentMachine(maintenance);
  const { moves = [], stranded = [] } = facts.volumes ?? {};
  const last = maintenance.moves.findLast((move) => move.node === node);
  const own = moves.find(
    ({ namespace, name }) => namespace === last?.namespace && name === last.name,
  );
  if (own?.state === 'running') return wait(maintenance, undefined);
  if (own?.state === 'failed')
    return refuse(
      maintenance,
      facts,
      `The move of ${own.claims.join(', ')} has failed: ${own.message}.`,
    );
  const claim = claimsToMove(maintenance, facts).find((one) => one.node === node);
  if (claim === undefined) {
    const here = stranded.filter((one) => one.node === node);
    const refusal = dataRefusal(maintenance, here);
    if (refusal !== undefined) return refuse(maintenance, facts, refusal);
    return startDrain(
      {
        ...maintenance,
        stranded: here.length === 0 ? maintenance.stranded : [...maintenance.stranded, ...here],
      },
      facts,
    );
  }
  const action = { type: 'move-volume', claim } as const;
  const running = moves.find(
    (move) =>
      move.state === 'running' &&
      move.namespace === claim.namespace &&
      move.claims.includes(claim.name),
  );
  if (running === undefined) return wait(maintenance, undefined, [action]);
  const { namespace, name } = running;
  return wait(
    { ...maintenance, moves: [...maintenance.moves, { namespace, name, node }] },
    undefined,
  );
};

function finishMachine(maintenance: Maintenance, facts: MaintenanceFacts): MaintenanceStep {
  const finished = maintenance.finished + 1;
  const { type, machines } = maintenance.spec;
  const next = type === 'reboot' ? 'queued' : 'moving-volumes';
  const cleared = { finished, workloads: [], boot: undefined, isRequested: undefined };
  return enter(maintenance, facts, finished === machines.length ? 'finishing' : next, cleared);
}

const drain: Planner = (before, facts) => {
  const { pods, actions, hasProgressed, waitingFor } = planDrain(before, facts);
  const maintenance = { ...(hasProgressed ? progressed(before, facts) : before), pods };
  if (waitingFor !== undefined) return wait(maintenance, waitingFor, actions);
  if (before.spec.type === 'drain') return finishMachine(maintenance, facts);
  return enter(maintenance, facts, before.spec.type === 'reboot' ? 'rebooting' : 'leaving');
};

/** The response to the request may be lost with the peer that reboots, so the id of the boot decides. */
const reboot: Planner = (before, facts) => {
  const machine = presentMachine(before);
  const status = facts.reboots?.get(machine);
  if (status === undefined) return refuse(before, facts, `${machine} is no longer a member.`);
  if (status.isAlive && status.boot !== undefined && status.boot !== before.boot) {
    const node = nodeNamed(facts, machine);
    const isBack = node === undefined || (isNodeReady(node) && !isNodeShuttingDown(node));
    return isBack
      ? enter(before, facts, 'recovering')
      : wait(before, `node ${machine} is not ready`);
  }
  const action = { type: 'reboot', machine } as const;
  const maintenance =
    resultOf(facts, action)?.type === 'ok' ? { ...before, isRequested: true } : before;
  if (maintenance.isRequested === true && status.failure !== undefined)
    return refuse(maintenance, facts, `${machine} did not reboot: ${status.failure}`);
  if (status.obstacle === undefined && status.boot === before.boot)
    return wait(maintenance, `${machine} has not begun its reboot`, [action]);
  if (status.inhibitor !== undefined)
    return wait(maintenance, `the shutdown of ${machine} is inhibited by ${status.inhibitor}`);
  const isDown = maintenance.isRequested === true || !status.isAlive;
  return wait(
    maintenance,
    isDown
      ? `${machine} has not come back from its reboot`
      : `${machine} cannot be rebooted, because ${status.obstacle}`,
  );
};

const recover: Planner = (maintenance, facts) => {
  const isSettled = facts.nowMs - maintenance.sinceMs > SETTLE_MS;
  const machine = presentMachine(maintenance);
  const lacking = maintenance.workloads.find(
    (workload) => !hasRecovered(facts.podsOf(workload), workload.ready, isSettled),
  );
  return lacking === undefined
    ? finishMachine(maintenance, facts)
    : wait(
        maintenance,
        `${workloadId(lacking)} has fewer ready pods than before the reboot of ${machine}`,
      );
};

const leave: Planner = (maintenance, facts) => {
  const machine = presentMachine(maintenance);
  const { hasLeft = false, failure } = facts.departure ?? {};
  if (hasLeft) return finishMachine(maintenance, facts);
  if (failure !== undefined) return refuse(maintenance, facts, failure);
  // After the machine's purge, such a claim would look like a copy of the data.
  const deletions = (facts.volumes?.old ?? [])
    .filter(({ node }) => node === machine)
    .map((claim) => ({ type: 'delete-claim', claim }) as const);
  const isCleared =
    maintenance.isRequested === true ||
    deletions.every((action) => resultOf(facts, action)?.type === 'ok');
  if (!isCleared) return wait(maintenance, undefined, deletions);
  const action = { type: 'leave', machine } as const;
  const result = resultOf(facts, action);
  const waitingFor = result?.type === 'retry' ? result.why : `${machine} has not left yet`;
  return wait({ ...maintenance, isRequested: true }, waitingFor, [action]);
};

/** Runs once the nodes and pods have lost their marks. */
const finish: Planner = (maintenance, facts) => {
  const withdrawal = { type: 'withdraw-reboot', machine: presentMachine(maintenance) } as const;
  const isOpen =
    maintenance.boot !== undefined && (resultOf(facts, withdrawal)?.type ?? 'retry') === 'retry';
  if (isOpen && facts.nowMs - maintenance.sinceMs < WITHDRAWAL_TIMEOUT_MS)
    return wait(maintenance, undefined, [withdrawal]);
  return enter(maintenance, facts, maintenance.failure === undefined ? 'done' : 'failed');
};

function plannerOf(phase: MaintenancePhase): Planner {
  switch (phase) {
    case 'checking':
      return check;
    case 'queued':
      return queue;
    case 'cordoning':
      return cordon;
    case 'moving-volumes':
      return moveVolumes;
    case 'draining':
      return drain;
    case 'rebooting':
      return reboot;
    case 'recovering':
      return recover;
    case 'leaving':
      return leave;
    case 'finishing':
      return finish;
    case 'done':
    case 'failed':
      return (maintenance) => ({ maintenance, actions: [] });
    default:
      return unreachable(phase);
  }
}

/** Why the maintenance cannot go on, whatever its phase would do next. */
function interruption(maintenance: Maintenance, facts: MaintenanceFacts): Maintenance['failure'] {
  const { phase, isCancelled, isRequested } = maintenance;
  if (phase === 'finishing') return undefined;
  // A peer that has been asked to leave cannot be stopped.
  if (isCancelled === true && !(phase === 'leaving' && isRequested === true))
    return { reason: 'Cancelled', message: 'it was cancelled' };
  const refusal = [facts.problem, ...facts.results.values()].find(
    (result) => result?.type === 'refused',
  );
  if (refusal?.type === 'refused') return { reason: 'Refused', message: refusal.why };
  const node = nodeNamed(facts, presentMachine(maintenance));
  const needsCordon = phase === 'moving-volumes' || phase === 'draining';
  if (needsCordon && node !== undefined && !isCordoned(node))
    return { reason: 'Uncordoned', message: `${node.metadata.name} was uncordoned` };
  return undefined;
}

function advance(maintenance: Maintenance, facts: MaintenanceFacts): MaintenanceStep {
  const nodes = changedNodes(maintenance, facts).slice(0, NODE_WRITES_LIMIT);
  const marks = [
    ...nodes.map((node) => ({ type: 'update-node', node }) as const),
    ...unmarkActions(maintenance, facts),
  ];
  const retry = [facts.problem, ...facts.results.values()].find(
    (result) => result?.type === 'retry',
  );
  const why = retry?.type === 'retry' ? retry.why : undefined;
  // Without the right to take a mark back, the maintenance still ends.
  const isRefused = marks.some((action) => resultOf(facts, action)?.type === 'refused');
  if (marks.length > 0 && !isRefused) return wait(maintenance, why, marks);
  if (facts.problem !== undefined) return wait(maintenance, facts.problem.why);
  const step = plannerOf(maintenance.phase)(maintenance, facts);
  const isUnexplained = step.actions.length > 0 && step.maintenance.waitingFor === undefined;
  return isUnexplained ? wait(step.maintenance, why, step.actions) : step;
}

export function planMaintenance(
  maintenance: Maintenance,
  facts: MaintenanceFacts,
): MaintenanceStep {
  if (isMaintenanceOver(maintenance)) return { maintenance, actions: [] };
  const failure = interruption(maintenance, facts);
  if (failure !== undefined) return enter(maintenance, facts, 'finishing', { failure });
  const step = advance(maintenance, facts);
  const { phase, deadlineMs, waitingFor } = step.maintenance;
  const isMoving = phase === 'moving-volumes' && waitingFor === undefined;
  const isUnlimited = phase === 'finishing' || isMoving || phase !== maintenance.phase;
  if (isUnlimited || facts.nowMs <= deadlineMs) return step;
  const message =
    waitingFor ?? `${remainingMachines(maintenance).join(', ')} did not get past ${phase}`;
  return enter(step.maintenance, facts, 'finishing', { failure: { reason: 'TimedOut', message } });
}
