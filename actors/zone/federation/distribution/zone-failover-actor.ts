// The duty that records which zones are unreachable and fails their replicas back in steps. It writes only changes.

import { prefixEnd, type Operation, type Store } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import type { Actor, Context, Result } from '../../../../runtime/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import { ownZone } from '../../../objects/federation/charter.ts';
import { unreachableKey, unreachablePrefix } from '../../../objects/federation/home-zone.ts';
import { failoverReport, queryZones } from '../../../objects/federation/zone-queries.ts';
import { watchAlways } from '../../../objects/store/resumable-watch.ts';
import {
  failoverStateKey,
  failoverStateOf,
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

type ZoneFailoverMessage =
  | { readonly type: 'reconcile' }
  | { readonly type: 'query' }
  | { readonly type: 'queried'; readonly isSelfCovered: boolean }
  | { readonly type: 'written'; readonly outcome: Result<unknown> };

interface ZoneFailoverActorState extends ZoneFailoverArguments {
  /** When each zone was last unreachable. */
  readonly broken: Map<string, number>;
  readonly isWriting: boolean;
  /** Whether a query is scheduled or in flight. */
  readonly isQuerying: boolean;
  readonly stop: () => void;
}

const CHECK: ZoneFailoverMessage = { type: 'reconcile' };

/** Starts the replicas of an unreachable zone one stage at a time. */
function applyStages(
  { objects, store }: ZoneFailoverActorState,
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
function query({ store, federation }: ZoneFailoverActorState, ctx: Context<ZoneFailoverMessage>) {
  const zones = federation.zones().map(({ name }) => name);
  const self = ownZone(store.view) ?? '';
  ctx.run(
    () =>
      queryZones({ federation, clock: ctx.clock }, zones, { query: 'failover' }, failoverReport),
    (outcome) => {
      const reports = outcome.ok ? [...outcome.value.responses.values()] : [];
      return {
        type: 'queried',
        isSelfCovered: reports.some(({ covers }) => covers.includes(self)),
      };
    },
  );
}

/** Keeps querying for as long as this zone runs replicas of a returning zone. */
function scheduleQuery(
  state: ZoneFailoverActorState,
  delayMs: number,
  ctx: Context<ZoneFailoverMessage>,
): ZoneFailoverActorState {
  const states = failoverStatesOf(state.store.view);
  const isHolding = state.federation
    .zones()
    .some(({ name }) => states.get(name)?.state === 'returning');
  if (state.isQuerying || !isHolding) return state;
  ctx.after('query', delayMs, { type: 'query' });
  return { ...state, isQuerying: true };
}

function checkZones(
  state: ZoneFailoverActorState,
  ctx: Context<ZoneFailoverMessage>,
  isSelfCovered = false,
): ZoneFailoverActorState {
  const { store, objects, federation, lock } = state;
  if (state.isWriting) return state;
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
    if (!isReachable || isStalled) state.broken.set(name, nowMs);
    const reachability = {
      isReachable: isReachable && !isStalled,
      forMs: isStalled ? FAILOVER_AFTER_MS : monotonicMs - sinceMs,
      brokenMs: state.broken.get(name),
      isSelfCovered,
    };
    const next = applyStages(
      state,
      name,
      known,
      nextFailoverState(known, reachability, nowMs),
      nowMs,
    );
    checkInMs = Math.min(checkInMs, next.recheckInMs ?? Infinity);
    if (next.state === known) continue;
    const key = failoverStateKey(name);
    const value = JSON.stringify(next.state);
    changes.push(next.state === undefined ? { type: 'delete', key } : { type: 'put', key, value });
    const { state: failoverState = 'whole', covered = 0 } = next.state ?? {};
    ctx.log.info('the failover state of a zone changed', {
      zone: name,
      standing: failoverState,
      covered,
    });
  }
  // A fraction of a millisecond may not advance the clock, which would make the actor poll forever.
  if (checkInMs < Infinity) ctx.after('reconcile', Math.max(1, Math.ceil(checkInMs)), CHECK);
  if (changes.length === 0) return state;
  const also = { compare: [lockCompare(lock)], success: changes };
  ctx.run(
    () => objects.write([], also, { type: 'duty', duty: ZONE_FAILOVER_DUTY }),
    (outcome) => ({ type: 'written', outcome }),
  );
  return { ...state, isWriting: true };
}

const zoneFailoverActor: Actor<ZoneFailoverMessage, ZoneFailoverActorState, ZoneFailoverArguments> =
  {
    start: (args, ctx) => {
      const check = (): void => ctx.self.tell(CHECK);
      const leases = [unreachablePrefix, prefixEnd(unreachablePrefix)] as const;
      const stops = [
        args.federation.onZones(check),
        watchAlways(args.store, ...leases, { events: check, skipped: check }),
      ];
      check();
      const stop = (): void => stops.forEach((one) => one());
      return { ...args, broken: new Map(), isWriting: false, isQuerying: false, stop };
    },
    receive: (state, message, ctx) => {
      if (message.type === 'reconcile') return scheduleQuery(checkZones(state, ctx), 1, ctx);
      if (message.type === 'query') {
        query(state, ctx);
        return state;
      }
      if (message.type === 'queried') {
        const checked = checkZones({ ...state, isQuerying: false }, ctx, message.isSelfCovered);
        return scheduleQuery(checked, QUERY_INTERVAL_MS, ctx);
      }
      const rested = { ...state, isWriting: false };
      if (message.outcome.ok) return scheduleQuery(checkZones(rested, ctx), 1, ctx);
      ctx.log.warn('failed to write the failover state of zones; retrying', {
        why: message.outcome.error.message,
      });
      ctx.after('reconcile', RETRY_MS, CHECK);
      return rested;
    },
    stopped: ({ stop }) => stop(),
  };

export const zoneFailoverDuty = (deps: ZoneFailoverDependencies): DutyDefinition => ({
  name: ZONE_FAILOVER_DUTY,
  writes: {},
  need: whileFederated(deps.store),
  spawn: (spawn, lock) =>
    spawn(
      workName(ZONE_FAILOVER_DUTY, lock),
      zoneFailoverActor,
      { ...deps, lock },
      WORK_SUPERVISION,
    ),
});
