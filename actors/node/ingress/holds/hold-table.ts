// The holds of this machine's proxy, and their pauses.
//
//   holding --release, or its coordinator is gone and the pods are back--> settling --all is ready for 2 s--> removed
//
// While a hold settles, requests wait only for a Service that has lost its ready pods. The deadline ends both states.

import { spawnLoop, type Clock, type Spawn } from '../../../../runtime/index.ts';
import { formatHoldEntry } from './hold-lines.ts';
import type { Hold, PauseReport } from './hold-protocol.ts';
import { NO_COUNTS, totalsOf, withReading, type PauseCounts } from './pause-counts.ts';
import type { ServedProxy } from './served-proxy.ts';
import { coveredServices, isReachable } from './service-readiness.ts';
import type { StopSources } from './stop-plan.ts';

const CHECK_INTERVAL_MS = 250;
/** A coordinator sends a request at least every few seconds. */
const COORDINATOR_TIMEOUT_MS = 5_000;
/** News of a pod that was not ready for a moment may arrive this late. Failures are counted this long, too. */
const SETTLE_MS = 2_000;
/** How long the requests that have waited may take, until they count as unanswered. */
const RESPONSE_TIMEOUT_MS = 8_000;
/** How long failures are counted after the deadline, while the new pod is not ready. */
const OUTAGE_TIMEOUT_MS = 600_000;
const HOLDS_LIMIT = 1_000;
/** How many pauses can be read. */
const PAUSES_LIMIT = 1_000;

interface ActiveHold {
  hold: Hold;
  readonly namespace: string;
  /** By the monotonic clock, and by the wall clock for the proxy. */
  readonly deadlineMs: number;
  readonly wallDeadlineMs: number;
  readonly wereReady: readonly string[];
  lastRequestMs: number;
  hasStopped: boolean;
  /** Set while it settles: the Services that must be ready, and since when all are. */
  settling: { readonly services: readonly string[]; sinceMs: number } | undefined;
}

interface Pause {
  readonly key: string;
  readonly namespace: string;
  readonly sections: Set<string>;
  readonly backends: Set<string>;
  limitMs: number;
  counts: PauseCounts;
  /** The hold whose deadline has ended the pause, and when its Services were last seen without a ready pod. */
  expired: { readonly active: ActiveHold; downMs: number } | undefined;
  /** When the last request was released, by both clocks. */
  released: { readonly atMs: number; readonly wallMs: number } | undefined;
  isOpen: boolean;
}

export interface HoldTable {
  /** Starts or renews a hold. Resolves with the held sections once the proxy has it, and with undefined if it has not. */
  readonly renew: (
    namespace: string,
    hold: Hold,
    hasStopped: boolean,
  ) => Promise<readonly string[] | undefined>;
  readonly release: (namespace: string, hold: Hold, isBack: boolean) => Promise<void>;
  /** The proxy's map of holds. */
  readonly entries: () => Readonly<Record<string, string>>;
  readonly pauses: (withinMs: number) => readonly PauseReport[];
}

export interface HoldTableDependencies extends StopSources {
  readonly proxy: ServedProxy;
  readonly clock: Clock;
  readonly spawn: Spawn;
}

export function createHoldTable(deps: HoldTableDependencies): HoldTable {
  const { view, proxy, clock } = deps;
  const holds = new Map<string, ActiveHold>();
  /** The ids of ended holds, with their deadlines, so that a late request does not start one again. */
  const ended = new Map<string, number>();
  const pauses: Pause[] = [];
  /** The map as the proxy has last got it. */
  let applied = '{}';

  const isReady = (
    { namespace, hold }: Pick<ActiveHold, 'namespace' | 'hold'>,
    service: string,
  ): boolean => isReachable(deps, namespace, { service, ports: [] }, hold.stopped);
  const heldSections = (active: ActiveHold): readonly string[] =>
    proxy.sectionsOf(
      active.namespace,
      active.settling?.services.filter((service) => !isReady(active, service)) ??
        coveredServices(view, active.namespace, active.hold),
    );
  const isDown = (active: ActiveHold): boolean =>
    [...active.wereReady, ...active.hold.awaited.map(({ service }) => service)].some(
      (service) => !isReady(active, service),
    );
  const currentPause = (namespace: string): Pause | undefined =>
    pauses.findLast((pause) => pause.namespace === namespace && pause.released === undefined);

  function beginPause(namespace: string): Pause {
    // Further failures belong to the new pause.
    for (const earlier of pauses) if (earlier.namespace === namespace) earlier.isOpen = false;
    const pause: Pause = {
      key: `${namespace}.${clock.wallMs()}`,
      namespace,
      sections: new Set(),
      backends: new Set(),
      limitMs: 0,
      counts: NO_COUNTS,
      expired: undefined,
      released: undefined,
      isOpen: true,
    };
    pauses.push(pause);
    if (pauses.length > PAUSES_LIMIT) pauses.shift();
    return pause;
  }

  function entries(): Readonly<Record<string, string>> {
    const found: Record<string, string> = {};
    // The latest deadline of a section's holds counts.
    for (const active of [...holds.values()].sort((a, b) => a.deadlineMs - b.deadlineMs)) {
      const { namespace, hold, wallDeadlineMs: deadlineMs } = active;
      const sections = heldSections(active);
      if (sections.length === 0) continue;
      const pause = currentPause(namespace) ?? beginPause(namespace);
      pause.limitMs = Math.max(pause.limitMs, hold.limitMs);
      // Only a Service that is not replaced with the stopped one can keep stale connections to it.
      const replaced = proxy.sectionsOf(namespace, hold.services);
      const backend = hold.awaited[0]?.service;
      if (backend !== undefined && sections.some((section) => !replaced.includes(section)))
        pause.backends.add(backend);
      for (const section of sections) {
        pause.sections.add(section);
        found[section] = formatHoldEntry({ pause: pause.key, limitMs: pause.limitMs, deadlineMs });
      }
    }
    return found;
  }

  async function read(pause: Pause): Promise<void> {
    const reading = await proxy.activity([...pause.sections]);
    if (reading !== undefined)
      pause.counts = withReading(pause.counts, pause.key, reading, clock.wallMs());
  }

  /** Resolves with whether the proxy has the present holds. */
  async function apply(): Promise<boolean> {
    const wanted = JSON.stringify(entries());
    const held = pauses.filter(({ released }) => released === undefined);
    if (wanted !== applied) {
      // This reading has the failures before a pause, and the counts of old workers, which exit after a release.
      await Promise.all(held.map(read));
      if (await proxy.flush('ingress')) applied = wanted;
    }
    const remaining = Object.keys(entries());
    for (const pause of held)
      if (!remaining.some((section) => pause.sections.has(section)))
        pause.released ??= { atMs: clock.monotonicMs(), wallMs: clock.wallMs() };
    return applied === wanted;
  }

  function settle(active: ActiveHold): void {
    const awaited = active.hold.awaited.map(({ service }) => service);
    active.settling ??= {
      services: [...active.wereReady, ...awaited],
      sinceMs: clock.monotonicMs(),
    };
  }

  function advance(id: string, active: ActiveHold, nowMs: number): void {
    const { namespace, hold, settling } = active;
    if (nowMs >= active.deadlineMs) {
      const pause = heldSections(active).length > 0 ? currentPause(namespace) : undefined;
      if (pause !== undefined) pause.expired = { active, downMs: nowMs };
      holds.delete(id);
    } else if (settling !== undefined) {
      if (heldSections(active).length > 0) settling.sinceMs = nowMs;
      else if (nowMs - settling.sinceMs >= SETTLE_MS) holds.delete(id);
    } else if (nowMs - active.lastRequestMs >= COORDINATOR_TIMEOUT_MS) {
      if (!active.hasStopped) holds.delete(id);
      else if (hold.awaited.every(({ service }) => isReady(active, service))) settle(active);
    }
  }

  async function observe(pause: Pause): Promise<void> {
    await read(pause);
    if (pause.released === undefined) return;
    const { waited, unanswered } = totalsOf(pause.counts);
    const nowMs = clock.monotonicMs();
    const { expired, released } = pause;
    if (
      expired !== undefined &&
      nowMs - released.atMs < OUTAGE_TIMEOUT_MS &&
      isDown(expired.active)
    )
      expired.downMs = nowMs;
    const sinceMs = nowMs - Math.max(released.atMs, expired?.downMs ?? 0);
    const isUnaffected = waited === 0 && expired === undefined;
    if (isUnaffected || sinceMs >= (unanswered === 0 ? SETTLE_MS : RESPONSE_TIMEOUT_MS))
      pause.isOpen = false;
  }

  const loop = spawnLoop(deps.spawn, 'holds', {
    step: async () => {
      const nowMs = clock.monotonicMs();
      for (const [id, active] of holds) advance(id, active, nowMs);
      for (const [id, untilMs] of ended) if (untilMs < nowMs) ended.delete(id);
      await apply();
      await Promise.all(pauses.filter(({ isOpen }) => isOpen).map(observe));
      return holds.size > 0 || pauses.some(({ isOpen }) => isOpen) ? CHECK_INTERVAL_MS : undefined;
    },
  });

  function find(namespace: string, hold: Hold): ActiveHold | undefined {
    const known = holds.get(hold.id);
    if (known !== undefined) return known.namespace === namespace ? known : undefined;
    if (ended.has(hold.id) || holds.size >= HOLDS_LIMIT) return undefined;
    const nowMs = clock.monotonicMs();
    const covered = coveredServices(view, namespace, hold);
    const active: ActiveHold = {
      hold,
      namespace,
      deadlineMs: nowMs + hold.remainingMs,
      wallDeadlineMs: clock.wallMs() + hold.remainingMs,
      wereReady: covered.filter((service) => isReady({ namespace, hold }, service)),
      lastRequestMs: nowMs,
      hasStopped: false,
      settling: undefined,
    };
    holds.set(hold.id, active);
    loop.wake();
    return active;
  }

  return {
    entries,
    renew: async (namespace, hold, hasStopped) => {
      const active = find(namespace, hold);
      if (active === undefined) return [];
      active.hold = hold;
      active.lastRequestMs = clock.monotonicMs();
      active.hasStopped ||= hasStopped;
      return (await apply()) ? heldSections(active) : undefined;
    },
    release: async (namespace, hold, isBack) => {
      const active = holds.get(hold.id);
      if (ended.size < HOLDS_LIMIT) ended.set(hold.id, clock.monotonicMs() + hold.remainingMs);
      if (active?.namespace !== namespace) return;
      active.hold = hold;
      if (isBack) settle(active);
      else holds.delete(hold.id);
      await apply();
    },
    pauses: (withinMs) => {
      const fromMs = clock.monotonicMs() - withinMs;
      return pauses
        .filter(({ released }) => (released?.atMs ?? Infinity) >= fromMs)
        .map(({ namespace, isOpen, backends, counts, limitMs, released, expired }) => {
          const endMs = released?.wallMs ?? clock.wallMs();
          const longestWaitMs = Math.min(limitMs, Math.max(0, endMs - (counts.firstMs ?? endMs)));
          const about = {
            namespace,
            isOpen,
            backends: [...backends],
            hasExpired: expired !== undefined,
          };
          return { ...about, ...totalsOf(counts), longestWaitMs };
        });
    },
  };
}
