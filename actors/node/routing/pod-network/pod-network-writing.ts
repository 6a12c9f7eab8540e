// Applies the desired pod network state to the kernel's links and routes, to nftables, and to the frame carrier.

import type { Result } from '../../../../runtime/index.ts';
import { entriesOfUnknownMachines } from './leftover-entries.ts';
import { driftedEntries } from './kernel-drift.ts';
import { RESTORED } from './local-pod-routes.ts';
import { linkCommands, markUnapplied } from './network-links.ts';
import type { LinkEntries } from './network-links.ts';
import { expectsMoreMachines, undiscoveredRanges } from './remote-machines.ts';
import type { KnownMachine } from './remote-machines.ts';
import { elementChanges } from './pod-elements.ts';
import { reportProblem } from './pod-network-state.ts';
import type { Ctx, PodNetworkState, Working } from './pod-network-state.ts';
import { linkAddress } from './route-plan.ts';
import { desiredStateOf } from './desired-entries.ts';

/** The delay before a failed write is retried. */
export const RETRY_MS = 5_000;
const LOGGED_LIMIT = 5;

/** Writes the changes to the kernel, the nftables rules and the frame carrier. */
export function write(state: PodNetworkState, working: Working, ctx: Ctx): void {
  const { machines, links, rules, view, mesh, memory } = state;
  const left = entriesOfUnknownMachines(
    memory.entries,
    undiscoveredRanges(view, mesh, working.machine.zone),
  );
  const { entries, elements } = desiredStateOf(working, machines, left, ctx.clock.monotonicMs());
  const commands = linkCommands(memory.entries, entries);
  memory.entries = entries;
  if (commands.length > 0) {
    ctx.run(
      () => links.run(commands),
      (outcome) => ({ type: 'written', outcome }),
    );
  }
  for (const family of ['ip', 'ip6'] as const) {
    const changes = elementChanges(memory.elements[family], elements[family]);
    if (changes.length > 0) rules?.change(family, changes);
  }
  memory.elements = elements;
  working.carrier.lead(
    machines.map(({ peer, ranges }) => ({ peer, ranges, linkAddress: linkAddress(ranges[0]!) })),
  );
  if (commands.length === 0) publishPaths(state);
}

/** Marks the entries that another program changed, so that the next `write` repeats them. Returns whether there are any. */
export function markDrift(
  { memory }: PodNetworkState,
  entries: LinkEntries,
  printed: string,
  ctx: Ctx,
): boolean {
  const drifted = driftedEntries(entries, printed).filter(
    (name) => memory.entries.get(name)?.put === entries.get(name)?.put,
  );
  const restored = printed.split('\n').filter((line) => line.startsWith(RESTORED));
  const changed = [...drifted, ...restored.map((line) => line.slice(RESTORED.length))];
  if (changed.length === 0) return false;
  ctx.log.warn('another program has changed the pod network; restoring it', {
    entries: changed.slice(0, LOGGED_LIMIT).join(', '),
    count: changed.length,
  });
  const marked = markUnapplied(new Map(drifted.map((name) => [name, entries.get(name)!])));
  memory.entries = new Map([...memory.entries, ...marked]);
  return true;
}

function publishPaths({
  machines,
  podPaths,
  working,
  view,
  mesh,
  notifyKnown,
}: PodNetworkState): void {
  // A path over the mesh does not outlast this peer, because this peer forwards its frames.
  const isLasting = ({ peer, isAlive }: KnownMachine): boolean =>
    isAlive && working !== undefined && working.known.to(peer).link !== 'skein-mesh';
  podPaths.show(
    new Map(machines.map(({ node, ranges }) => [node, ranges])),
    new Set(machines.filter(isLasting).map(({ node }) => node)),
  );
  if (!expectsMoreMachines(view, mesh, working?.machine.zone ?? [])) notifyKnown();
}

export function handleWritten(state: PodNetworkState, outcome: Result<void>, ctx: Ctx): void {
  if (outcome.ok) {
    state.problem = undefined;
    publishPaths(state);
    return;
  }
  reportProblem(state, outcome.error.message, ctx);
  state.memory.entries = markUnapplied(state.memory.entries);
  ctx.after('retry', RETRY_MS, { type: 'changed' });
}
