// The actor that runs the pod network overlay, which connects this machine's pods to those of other machines.
//
//   Node gets its pod range --> this machine's links --> CNI configuration for the engine --> pods may start
//   a machine joins, leaves, moves or dies --> its routes and nftables elements
//   the kernel differs from what was written --> those entries are rewritten
//   a better path is found, or lost --> one route

import type { Actor, Result } from '../../../../runtime/index.ts';
import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { watchAlways } from '../../../objects/store/resumable-watch.ts';
import { networkKey, networkOf } from '../../../objects/routing/zone-network.ts';
import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import { peerOfNode } from '../../../objects/node-member.ts';
import { readKernelState } from './kernel-drift.ts';
import { createKnownPaths } from './known-paths.ts';
import { createLostMachines } from './lost-machines.ts';
import { markUnapplied } from './network-links.ts';
import {
  adaptPodNetwork,
  openPodNetwork,
  removePodNetwork,
  checkNetworkOwnership,
} from './open-pod-network.ts';
import type { OpenPodNetwork } from './open-pod-network.ts';
import { otherMachines, podRangesOf } from './remote-machines.ts';
import type { KnownMachine } from './remote-machines.ts';
import { reportProblem } from './pod-network-state.ts';
import type {
  Ctx,
  PodNetworkMessage,
  PodNetworkOptions,
  PodNetworkState,
  Working,
} from './pod-network-state.ts';
import { markDrift, RETRY_MS, write, handleWritten } from './pod-network-writing.ts';
import { linkAddress, routeArguments } from './route-plan.ts';
import { hasSameLinks, nextStep, SETTINGS_PROPAGATION_MS } from './settings-change.ts';
import { endsOf, diagnosePaths } from './path-diagnosis.ts';
import { isPathOpen, discoverPathMtu } from './path-mtu-discovery.ts';

/** How long to wait for the kernel of a machine whose peer is dead to answer a probe. */
const LIVENESS_PROBE_TIMEOUT_MS = 500;
/** The minimum time between two checks for due work. */
const MIN_CHECK_INTERVAL_MS = 20;
/** How often direct paths (all but the mesh) are probed. */
const PATH_TEST_INTERVAL_MS = 30_000;
/** How often links, routes and sysctls are compared with the kernel's. */
const RECONCILE_INTERVAL_MS = 30_000;

export const podNetworkActor: Actor<PodNetworkMessage, PodNetworkState, PodNetworkOptions> = {
  start: (options, ctx) => {
    ctx.self.tell({ type: 'ask' });
    ctx.after('test', PATH_TEST_INTERVAL_MS, { type: 'test' });
    ctx.after('reconcile', RECONCILE_INTERVAL_MS, { type: 'reconcile' });
    return {
      ...options,
      notifyKnown: options.rules?.expect('the pod network') ?? (() => undefined),
      stops: follow(options, () => ctx.self.tell({ type: 'changed' })),
      isOurs: undefined,
      working: undefined,
      isOpening: false,
      machines: [],
      problem: undefined,
      awaited: undefined,
    };
  },
  receive: (state, message, ctx) => {
    const { working } = state;
    switch (message.type) {
      case 'ask':
        ctx.run(
          () => checkNetworkOwnership(state),
          (outcome) => ({ type: 'asked', outcome }),
        );
        break;
      case 'asked':
        handleOwnership(state, message.outcome, ctx);
        break;
      case 'changed':
        refresh(state, ctx);
        break;
      case 'opened':
        handleOpened(state, message.outcome, ctx);
        break;
      case 'written':
        handleWritten(state, message.outcome, ctx);
        break;
      case 'test':
        ctx.after('test', PATH_TEST_INTERVAL_MS, { type: 'test' });
        if (working !== undefined) test(state, working, ctx);
        refresh(state, ctx);
        break;
      case 'reconcile':
        ctx.after('reconcile', RECONCILE_INTERVAL_MS, { type: 'reconcile' });
        if (working !== undefined && !state.isOpening) {
          const { entries } = state.memory;
          ctx.run(
            () => state.links.ask(readKernelState(working.machine.own)),
            (outcome) => ({ type: 'read', entries, outcome }),
          );
        }
        break;
      case 'read':
        if (message.outcome.ok && markDrift(state, message.entries, message.outcome.value, ctx))
          refresh(state, ctx);
        break;
      case 'looked':
        working?.losses.answered(message.peer, message.isUp, ctx.clock.monotonicMs());
        refresh(state, ctx);
        break;
      case 'found':
        message.known.found(message.peer, message.path, ctx.clock.monotonicMs());
        refresh(state, ctx);
        break;
    }
    return state;
  },
  stopped: ({ stops, working }) => {
    for (const stop of stops) stop();
    working?.close();
  },
};

/** Calls `changed` for every event that may change the path to a machine. */
function follow(
  { view, mesh, store }: PodNetworkOptions,
  changed: () => void,
): readonly (() => void)[] {
  const fingerprintOf = (node: KubernetesObject | undefined): string =>
    JSON.stringify([(node as Stored<'Node'> | undefined)?.spec?.podCIDRs, peerOfNode(node)]);
  const settings = { events: changed, skipped: changed };
  return [
    watchAlways(store, networkKey, `${networkKey}\0`, settings),
    view.watch(['Node'], ({ object, previous }) => {
      if (fingerprintOf(object) !== fingerprintOf(previous)) changed();
    }),
    mesh.onMember((event) => {
      const isRelevant = (key: string): boolean => key === 'podNetwork' || key === 'nodeAddress';
      if (event.type === 'status' || event.keys.some(isRelevant)) changed();
    }),
  ];
}

function handleOwnership(state: PodNetworkState, outcome: Result<boolean>, ctx: Ctx): void {
  if (!outcome.ok) {
    state.gate.explain(outcome.error.message);
    reportProblem(state, outcome.error.message, ctx);
    ctx.after('ask', RETRY_MS, { type: 'ask' });
    return;
  }
  state.isOurs = outcome.value;
  if (state.isOurs) refresh(state, ctx);
  else {
    state.podPaths.markForeign();
    state.gate.open();
    state.notifyKnown();
  }
}

function refresh(state: PodNetworkState, ctx: Ctx): void {
  const { view, store, mesh, node, isOpening } = state;
  if (state.isOurs !== true) return;
  const network = networkOf(store.view);
  const own = podRangesOf(view.get('Node', '', node), network.pods);
  if (own.length === 0 || isOpening) return;
  const nowMs = ctx.clock.monotonicMs();
  state.machines = otherMachines(view, mesh, network.pods, state.machines);
  const working = applySettings(state, own, network, ctx);
  if (working === undefined) return;
  const { known, losses } = working;
  known.take(state.machines, nowMs);
  losses.take(state.machines, (peer) => known.to(peer).link !== 'skein-mesh', nowMs);
  const searches = known.searches(nowMs);
  write(state, working, ctx);
  for (const { machine, candidate } of searches) {
    const { peer, ranges, key } = machine;
    const { range, ...ends } = endsOf(working.machine, ranges);
    const routeArgs = routeArguments(
      range,
      linkAddress(ranges[0]!),
      candidate.link,
      candidate.host,
    );
    const searched = {
      ...candidate,
      ...ends,
      words: routeArgs,
      key,
      podPort: working.machine.podPort,
    };
    ctx.run(
      (signal) => discoverPathMtu(state.links, working.probes, searched, signal),
      (outcome) => {
        const mtu = outcome.ok ? outcome.value : undefined;
        const path = mtu === undefined ? undefined : { link: candidate.link, mtu };
        return { type: 'found', known, peer, path };
      },
    );
  }
  for (const { peer, ranges } of losses.questions(nowMs)) {
    ctx.run(
      () => working.probes.isUp(endsOf(working.machine, ranges).to, LIVENESS_PROBE_TIMEOUT_MS),
      (outcome) => ({ type: 'looked', peer, isUp: outcome.ok && outcome.value }),
    );
  }
  const due = [known.dueInMs(nowMs), losses.dueInMs(nowMs)].filter((each) => each !== undefined);
  if (due.length > 0) {
    ctx.after('due', Math.max(MIN_CHECK_INTERVAL_MS, Math.min(...due)), { type: 'changed' });
  }
}

/** Applies the settings. Undefined while links are being created. */
function applySettings(
  state: PodNetworkState,
  own: readonly string[],
  network: ZoneNetwork,
  ctx: Ctx,
): Working | undefined {
  const { working } = state;
  const nowMs = ctx.clock.monotonicMs();
  const present = working && { ...working, own: working.machine.own };
  const awaited = working && awaitedBy(working, state.machines, nowMs);
  const next = { own, network, isAwaited: awaited !== undefined };
  const step = present === undefined ? 'anew' : nextStep(present, next, nowMs);
  if (working === undefined || step === 'anew') {
    open(state, own, network, ctx);
    return undefined;
  }
  if (step === 'adapt') {
    state.isOpening = true;
    ctx.run<OpenPodNetwork>(
      async (signal) => {
        const adapted = await adaptPodNetwork(state, working, network);
        // The actor has stopped meanwhile, and has not closed these new probe sockets.
        const isStray = signal.aborted && adapted.ok && adapted.value.probes !== working.probes;
        if (isStray) adapted.value.probes.close();
        return adapted;
      },
      (outcome) => ({ type: 'opened', outcome }),
    );
    return undefined;
  }
  const why = step === 'later' ? awaited : undefined;
  if (why !== undefined && why !== state.awaited) {
    ctx.log.info('the pod network keeps its old settings until an unreachable peer returns', {
      node: why,
    });
  }
  state.awaited = why;
  if (step === 'part') {
    const known = createKnownPaths({ lanAddress: undefined, hasWire: false });
    state.working = { ...working, known, partsAtMs: nowMs + SETTINGS_PROPAGATION_MS };
    ctx.after('part', SETTINGS_PROPAGATION_MS, { type: 'changed' });
  }
  return state.working;
}

/**
 * Finds a node that has a direct path and whose peer is down. Its kernel keeps the old settings, so new settings must
 * wait for it.
 */
const awaitedBy = (
  { known, losses }: Working,
  machines: readonly KnownMachine[],
  nowMs: number,
): string | undefined => {
  const gone = new Set(losses.gone(nowMs).map(({ peer }) => peer));
  return machines.find(
    ({ peer, isAlive }) => !isAlive && !gone.has(peer) && known.to(peer).link !== 'skein-mesh',
  )?.node;
};

function open(
  state: PodNetworkState,
  own: readonly string[],
  network: ZoneNetwork,
  ctx: Ctx,
): void {
  const { working: old, links, memory } = state;
  state.isOpening = true;
  state.working = undefined;
  ctx.run<OpenPodNetwork>(
    async (signal) => {
      old?.close();
      if (old !== undefined) {
        await removePodNetwork(links);
        memory.entries = new Map();
      }
      const made = await openPodNetwork(state, own, network, ctx.clock);
      // The actor has stopped meanwhile, so its sockets must be released.
      if (signal.aborted && made.ok) made.value.close();
      return made;
    },
    (outcome) => ({ type: 'opened', outcome }),
  );
}

function handleOpened(state: PodNetworkState, outcome: Result<OpenPodNetwork>, ctx: Ctx): void {
  const { gate, mesh, wireGuardKeys, memory, working: old } = state;
  state.isOpening = false;
  if (!outcome.ok) {
    if (old === undefined) gate.explain(outcome.error.message);
    reportProblem(state, outcome.error.message, ctx);
    ctx.after('retry', RETRY_MS, { type: 'changed' });
    return;
  }
  const { machine, entries, network, earlier, probes } = outcome.value;
  if (old !== undefined && old.probes !== probes) old.probes.close();
  const { lanAddress, wireKey } = machine;
  const hasOldLinks = old?.partsAtMs === undefined && old && hasSameLinks(old.network, network);
  const known = hasOldLinks
    ? old.known
    : createKnownPaths({ lanAddress, hasWire: wireKey !== undefined }, earlier);
  const losses = old?.losses ?? createLostMachines();
  state.working = { ...outcome.value, known, losses, partsAtMs: undefined };
  memory.entries = new Map([...markUnapplied(memory.entries), ...entries]);
  state.problem = undefined;
  mesh.setFacts({ podNetwork: wireKey === undefined ? {} : { key: wireGuardKeys.public } });
  state.podPaths.examineBy(() => diagnosePaths(state.working, state.machines));
  gate.open();
  refresh(state, ctx);
}

/** Probes the direct paths. Those that fail fall back to the mesh. */
function test(state: PodNetworkState, working: Working, ctx: Ctx): void {
  const { known, probes, machine } = working;
  for (const { peer, ranges, isAlive } of state.machines) {
    const path = known.to(peer);
    if (!isAlive || path.link === 'skein-mesh') continue;
    ctx.run(
      () => isPathOpen(probes, endsOf(machine, ranges).to, path.mtu),
      (outcome) => {
        const isOpen = outcome.ok && outcome.value;
        return { type: 'found', known, peer, path: isOpen ? path : undefined };
      },
    );
  }
}
