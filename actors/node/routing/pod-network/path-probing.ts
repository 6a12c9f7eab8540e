// Sends the pod network's probes: searches for direct paths, tests of those in use, and probes of lost machines.

import { endsOf } from './path-diagnosis.ts';
import { discoverPathMtu, isPathOpen, isUnderlayOpen } from './path-mtu-discovery.ts';
import type { Ctx, PodNetworkState, Working } from './pod-network-state.ts';
import { write } from './pod-network-writing.ts';
import type { KnownMachine } from './remote-machines.ts';
import { linkAddress, routeArguments, type PathLink } from './route-plan.ts';

/** How long to wait for the kernel of a machine whose peer is dead to answer a probe. */
const LIVENESS_PROBE_TIMEOUT_MS = 500;
/** The minimum time between two checks for due work. */
const MIN_CHECK_INTERVAL_MS = 20;

/**
 * Whether the LAN does not carry packets in both directions. A probe inside the pod network cannot tell: its reply may
 * return through a relay of the mesh, while replies to masqueraded connections go to this machine's LAN address. The
 * underlay is probed only if there is such a relay, because a firewall may drop that probe on a working LAN.
 */
async function isOneWay(
  { mesh }: PodNetworkState,
  { probes, machine: own }: Working,
  { peer, address }: KnownMachine,
  link: PathLink,
): Promise<boolean> {
  if (link === 'skein-wire' || address === undefined) return false;
  const isRelayed = mesh.links().some((one) => one.peer === peer && one.path === 'relayed');
  return isRelayed && !(await isUnderlayOpen(probes, address, own.podPort));
}

/** Starts the path searches and liveness probes that are due, and plans the next check. */
export function startSearches(state: PodNetworkState, working: Working, ctx: Ctx): void {
  const { known, losses, probes, machine: own } = working;
  const nowMs = ctx.clock.monotonicMs();
  const searches = known.searches(nowMs);
  // A search may choose another WireGuard endpoint, which must be in the kernel before the first probe.
  for (const { machine } of searches) state.stale.add(machine.node);
  if (searches.length > 0) write(state, working, ctx);
  for (const { machine, candidate } of searches) {
    const { ranges, key } = machine;
    const { range, ...ends } = endsOf(own, ranges);
    const words = routeArguments(range, linkAddress(ranges[0]!), candidate.link, candidate.host);
    const hasIpv6 = ranges.some((one) => one.includes(':'));
    const searched = { ...candidate, ...ends, words, key, hasIpv6, podPort: own.podPort };
    ctx.run(
      async (signal) =>
        (await isOneWay(state, working, machine, candidate.link))
          ? undefined
          : discoverPathMtu(state.links, probes, searched, signal),
      (outcome) => {
        const mtu = outcome.ok ? outcome.value : undefined;
        const path = mtu === undefined ? undefined : { link: candidate.link, mtu };
        return { type: 'found', known, machine, path };
      },
    );
  }
  for (const machine of losses.questions(nowMs)) {
    ctx.run(
      () => probes.isUp(endsOf(own, machine.ranges).to, LIVENESS_PROBE_TIMEOUT_MS),
      (outcome) => ({ type: 'polled', machine, isUp: outcome.ok && outcome.value }),
    );
  }
  const due = [known.dueInMs(nowMs), losses.dueInMs(nowMs)].filter((each) => each !== undefined);
  if (due.length > 0) {
    ctx.after('due', Math.max(MIN_CHECK_INTERVAL_MS, Math.min(...due)), { type: 'changed' });
  }
}

/**
 * Probes the next direct paths of the round. Those that fail fall back to the mesh. The machines are also read again,
 * since the mesh announces neither new addresses nor members that it forgets.
 */
export function probePaths(state: PodNetworkState, ctx: Ctx): void {
  const { view, working, machines, rounds, stale } = state;
  const allNodes = (): readonly string[] =>
    working === undefined ? [] : view.list('Node').map(({ metadata }) => metadata.name);
  const { nodes, nextInMs } = rounds.step(allNodes);
  ctx.after('test', nextInMs, { type: 'test' });
  if (working === undefined) return;
  const { known, probes } = working;
  for (const node of nodes) {
    const machine = machines.get(node);
    const path = machine?.isAlive ? known.to(machine.peer) : undefined;
    if (machine === undefined || path === undefined || path.link === 'skein-mesh') {
      stale.add(node);
      continue;
    }
    ctx.run(
      async () =>
        (await isPathOpen(probes, endsOf(working.machine, machine.ranges).to, path.mtu)) &&
        !(await isOneWay(state, working, machine, path.link)),
      (outcome) => {
        const isOpen = outcome.ok && outcome.value;
        return { type: 'found', known, machine, path: isOpen ? path : undefined };
      },
    );
  }
}
