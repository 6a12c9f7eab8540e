// The duty that records which zones are unreachable and fails their replicas back in steps. It writes only changes.

import type { Operation, Store } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import type { Actor, Context, Result } from '../../../../runtime/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import { failoverStateKey, failoverStateOf } from '../../../objects/federation/zone-records.ts';
import type { FailoverState } from '../../../objects/federation/zone-records.ts';
import type { DutyDefinition, Fence } from '../../duties/duty.ts';
import { WORK_SUPERVISION, fenceCompare, workName } from '../../duties/duty.ts';
import { failedOverFrom } from './failed-over-workloads.ts';
import { nextFailoverState } from './zone-failover.ts';
import type { NextFailoverState } from './zone-failover.ts';
import { nextStage } from './staged-failover.ts';
import { whileFederated } from '../while-federated.ts';

export const ZONE_FAILOVER_DUTY = 'zone-standings';

/** The delay after a failed write. */
const RETRY_MS = 1_000;

export interface ZoneFailoverDependencies {
  readonly store: Store;
  readonly objects: Objects;
  readonly federation: Pick<FederationLinks, 'zones' | 'onZones'>;
}

interface ZoneFailoverArguments extends ZoneFailoverDependencies {
  readonly fence: Fence;
}

type ZoneFailoverMessage =
  | { readonly type: 'look' }
  | { readonly type: 'written'; readonly outcome: Result<unknown> };

interface ZoneFailoverActorState extends ZoneFailoverArguments {
  /** When each zone was last unreachable. */
  readonly broken: Map<string, number>;
  readonly isWriting: boolean;
  readonly stop: () => void;
}

const CHECK: ZoneFailoverMessage = { type: 'look' };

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

function checkZones(
  state: ZoneFailoverActorState,
  ctx: Context<ZoneFailoverMessage>,
): ZoneFailoverActorState {
  const { store, objects, federation, fence } = state;
  if (state.isWriting) return state;
  const [monotonicMs, nowMs] = [ctx.clock.monotonicMs(), ctx.clock.wallMs()];
  const changes: Operation[] = [];
  let checkInMs = Infinity;
  for (const { name, isHeard, sinceMs } of federation.zones()) {
    const known = failoverStateOf(store.view, name);
    if (!isHeard) state.broken.set(name, nowMs);
    const reachability = {
      isHeard,
      forMs: monotonicMs - sinceMs,
      brokenMs: state.broken.get(name),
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
  if (checkInMs < Infinity) ctx.after('look', Math.max(1, Math.ceil(checkInMs)), CHECK);
  if (changes.length === 0) return state;
  const also = { compare: [fenceCompare(fence)], success: changes };
  ctx.run(
    () => objects.write([], also, { type: 'duty', duty: ZONE_FAILOVER_DUTY }),
    (outcome) => ({ type: 'written', outcome }),
  );
  return { ...state, isWriting: true };
}

const zoneFailoverActor: Actor<ZoneFailoverMessage, ZoneFailoverActorState, ZoneFailoverArguments> =
  {
    start: (args, ctx) => {
      const stop = args.federation.onZones(() => ctx.self.tell(CHECK));
      ctx.self.tell(CHECK);
      return { ...args, broken: new Map(), isWriting: false, stop };
    },
    receive: (state, message, ctx) => {
      if (message.type === 'look') return checkZones(state, ctx);
      const rested = { ...state, isWriting: false };
      if (message.outcome.ok) return checkZones(rested, ctx);
      ctx.log.warn('failed to write the failover state of zones; retrying', {
        why: message.outcome.error.message,
      });
      ctx.after('look', RETRY_MS, CHECK);
      return rested;
    },
    stopped: ({ stop }) => stop(),
  };

export const zoneFailoverDuty = (deps: ZoneFailoverDependencies): DutyDefinition => ({
  name: ZONE_FAILOVER_DUTY,
  writes: {},
  need: whileFederated(deps.store),
  spawn: (spawn, fence) =>
    spawn(
      workName(ZONE_FAILOVER_DUTY, fence),
      zoneFailoverActor,
      { ...deps, fence },
      WORK_SUPERVISION,
    ),
});
