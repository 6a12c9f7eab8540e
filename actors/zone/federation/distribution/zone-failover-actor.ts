// The duty that records which zones are unreachable and fails their replicas back in steps. It writes only changes.

import type { Operation, Store } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import {
  loopGroup,
  spawnLoop,
  type Clock,
  type Spawn,
  type StepContext,
} from '../../../../runtime/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import { ownZone } from '../../../objects/federation/charter.ts';
import { unreachableKey, unreachableRecords } from '../../../objects/federation/home-zone.ts';
import { failoverReport, queryZones } from '../../../objects/federation/zone-queries.ts';
import {
  failoverStateOf,
  failoverStateRecords,
  failoverStatesOf,
  type FailoverState,
} from '../../../objects/federation/zone-records.ts';
import type { DutyDefinition, DutyLock } from '../../duties/duty.ts';
import { WORK_SUPERVISION, lockCompare, workName } from '../../duties/duty.ts';
import { failedOverFrom } from './failed-over-workloads.ts';
import { FAILOVER_AFTER_MS, nextFailoverState, type NextFailoverState } from './zone-failover.ts';
import { nextStage } from './staged-failover.ts';
import { whileFederated } from '../while-federated.ts';

export const ZONE_FAILOVER_DUTY = 'zone-standings';

/** The delay after a failed write. */
const RETRY_MS = 1_000;
/** How often the other zones are asked whether they cover for this zone, while it covers for a returning zone. */
const QUERY_INTERVAL_MS = 5_000;

export interface ZoneFailoverDependencies {
  readonly store: Store;
  readonly objects: Objects;
  readonly federation: Pick<FederationLinks, 'zones' | 'onZones' | 'open'>;
}

interface ZoneFailoverArguments extends ZoneFailoverDependencies {
  readonly lock: DutyLock;
}

/** Starts the replicas of an unreachable zone one stage at a time. */
function applyStages(
  { objects, store }: ZoneFailoverArguments,
  zone: string,
  known: FailoverState | undefined,
  next: NextFailoverState,
  nowMs: number,
): NextFailoverState {
  const { state } = next;
  if (state?.state !== 'silent') return next;
  const { wave: before, ...rest } = state;
  // Replicas that have already failed over keep running.
  const isNew = known?.state !== 'silent' && (known?.covered ?? 0) < 1;
  if (!isNew && before === undefined) return next;
  const { workloads, tenth } = failedOverFrom(objects.view, store.view, zone);
  const { wave, recheckInMs } = nextStage(workloads, before, tenth, nowMs);
  if (wave === before && !isNew) return { state, recheckInMs };
  return { state: { ...rest, ...(wave && { wave }) }, recheckInMs };
}

/** Asks the other zones whether one of them covers for this zone. */
async function isCoveredElsewhere(
  { store, federation }: ZoneFailoverArguments,
  clock: Clock,
): Promise<boolean> {
  const zones = federation.zones().map(({ name }) => name);
  const { responses } = await queryZones(
    { federation, clock },
    zones,
    { query: 'failover' },
    failoverReport,
  );
  return [...responses.values()].some(({ covers }) => covers.includes(ownZone(store.view) ?? ''));
}

/** Whether this zone runs replicas of a returning zone. */
function isHolding({ store, federation }: ZoneFailoverArguments): boolean {
  const states = failoverStatesOf(store.view);
  return federation.zones().some(({ name }) => states.get(name)?.state === 'returning');
}

/** Writes the failover states that have changed. Resolves with the delay until one may change by itself. */
async function checkZones(
  args: ZoneFailoverArguments,
  {
    brokenMs,
    isSelfCovered,
  }: { readonly brokenMs: Map<string, number>; readonly isSelfCovered: boolean },
  ctx: StepContext,
): Promise<number | undefined> {
  const { store, objects, federation, lock } = args;
  const monotonicMs = ctx.clock.monotonicMs();
  const nowMs = ctx.clock.wallMs();
  const changes: Operation[] = [];
  let checkInMs = Infinity;
  for (const { name, isReachable, sinceMs, report } of federation.zones()) {
    const known = failoverStateOf(store.view, name);
    // A peer that is cut off from its zone also reports no quorum, so the zone's lease must have expired as well.
    const isStalled =
      isReachable &&
      report?.hasQuorum === false &&
      store.view.get(unreachableKey(name)) !== undefined;
    if (!isReachable || isStalled) brokenMs.set(name, nowMs);
    const reachability = {
      isReachable: isReachable && !isStalled,
      forMs: isStalled ? FAILOVER_AFTER_MS : monotonicMs - sinceMs,
      brokenMs: brokenMs.get(name),
      isSelfCovered,
    };
    const next = applyStages(
      args,
      name,
      known,
      nextFailoverState(known, reachability, nowMs),
      nowMs,
    );
    checkInMs = Math.min(checkInMs, next.recheckInMs ?? Infinity);
    if (next.state === known) continue;
    changes.push(...failoverStateRecords.at(name).update(store.view, next.state));
    const { state: failoverState = 'whole', covered = 0 } = next.state ?? {};
    ctx.log.info('the failover state of a zone changed', {
      zone: name,
      standing: failoverState,
      covered,
    });
  }
  // A fraction of a millisecond may not advance the clock, which would make the loop poll forever.
  if (changes.length === 0)
    return checkInMs < Infinity ? Math.max(1, Math.ceil(checkInMs)) : undefined;
  const also = { compare: [lockCompare(lock)], success: changes };
  const written = await objects.write([], also, { type: 'duty', duty: ZONE_FAILOVER_DUTY });
  if (written.ok) return 0;
  ctx.log.warn('failed to write the failover state of zones; retrying', {
    why: written.error.message,
  });
  return RETRY_MS;
}

/** The query is a loop of its own, so that a zone that does not respond delays no failover. */
function startLoops(args: ZoneFailoverArguments, spawn: Spawn): readonly (() => void)[] {
  /** When each zone was last unreachable. */
  const brokenMs = new Map<string, number>();
  /** The result of the last query, which counts for one check only. */
  let isSelfCovered = false;
  const checks = spawnLoop(spawn, 'check', {
    watch: ({ wake }) => [
      args.federation.onZones(wake),
      unreachableRecords.watch(args.store, wake),
    ],
    step: (ctx) => {
      const observed = { brokenMs, isSelfCovered };
      isSelfCovered = false;
      return checkZones(args, observed, ctx);
    },
  });
  let nextQueryMs = 0;
  spawnLoop(spawn, 'query', {
    watch: ({ wake }) => [
      args.federation.onZones(wake),
      failoverStateRecords.watch(args.store, wake),
    ],
    step: async ({ clock }) => {
      if (!isHolding(args)) return undefined;
      if (clock.monotonicMs() < nextQueryMs) return Math.ceil(nextQueryMs - clock.monotonicMs());
      isSelfCovered = await isCoveredElsewhere(args, clock);
      nextQueryMs = clock.monotonicMs() + QUERY_INTERVAL_MS;
      checks.wake();
      return QUERY_INTERVAL_MS;
    },
  });
  return [];
}

export const zoneFailoverDuty = (deps: ZoneFailoverDependencies): DutyDefinition => ({
  name: ZONE_FAILOVER_DUTY,
  writes: {},
  need: whileFederated(deps.store),
  spawn: (spawn, lock) =>
    spawn(
      workName(ZONE_FAILOVER_DUTY, lock),
      loopGroup,
      (ctx) => startLoops({ ...deps, lock }, ctx.spawn),
      WORK_SUPERVISION,
    ),
});
