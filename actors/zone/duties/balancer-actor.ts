// Spreads duties over the zone: hands this peer's movable duties to the peers that should hold them, one at a time.
//
// A duty moves only after the leader and its next holder have been stable for some time, and only away from the leader or
// to a peer with clearly fewer duties. A balanced zone therefore writes nothing.

import { prefixEnd } from '../../../consensus/index.ts';
import {
  untilSharedWakeup,
  type Actor,
  type ActorRef,
  type Context,
} from '../../../runtime/index.ts';
import type { DutyMessage } from './duty-actor.ts';
import { DUTY_PREFIX, parseHolder } from './duty.ts';
import { dutyCandidates, nextHandover, type PlacementDependencies } from './placement.ts';

const CHECK_INTERVAL_MS = 5_000;
/** The next handover waits until another peer has taken the last duty, so a busy zone moves duties more slowly. */
const HANDOVER_TIMEOUT_MS = 2_000;
const HANDOVER_INTERVAL_MS = 100;
export const STABLE_MS = 15_000;

export interface BalancerArguments extends PlacementDependencies {
  /** The actors of this peer's movable duties, by the duty's name. */
  readonly duties: ReadonlyMap<string, ActorRef<DutyMessage>>;
}

type BalancerMessage = { readonly type: 'check' };

interface BalancerState {
  readonly args: BalancerArguments;
  readonly leader: string | undefined;
  /** Since when each candidate has been one under this leader, by the monotonic clock. */
  readonly sinceMs: ReadonlyMap<string, number>;
  /**
   * The peer that each duty was last handed to. A duty that comes back is not offered to that peer again while the peer
   * stays, because the peer may not run it: in safe mode, for example.
   */
  readonly offered: ReadonlyMap<string, string>;
  /** The handover in progress. */
  readonly moving?: { readonly duty: string; readonly sinceMs: number };
}

const CHECK: BalancerMessage = { type: 'check' };

/** The holder of each duty that is held. */
const holdersIn = ({ store }: PlacementDependencies): ReadonlyMap<string, string | undefined> =>
  new Map(
    store.view
      .range(DUTY_PREFIX, prefixEnd(DUTY_PREFIX))
      .kvs.map(({ key, value }) => [key.slice(DUTY_PREFIX.length), parseHolder(value)?.peer]),
  );

function check(state: BalancerState, ctx: Context<BalancerMessage>): BalancerState {
  const { args } = state;
  ctx.after('check', untilSharedWakeup(ctx.clock, CHECK_INTERVAL_MS), CHECK);
  const nowMs = ctx.clock.monotonicMs();
  const { leader } = args.store.status();
  const candidates = dutyCandidates(args);
  const known = leader === state.leader ? state.sinceMs : undefined;
  const sinceMs = new Map(candidates.map((peer) => [peer, known?.get(peer) ?? nowMs]));
  const offered = new Map([...state.offered].filter(([, to]) => sinceMs.get(to)! < nowMs));
  const next = { args, leader, sinceMs, offered };
  if (leader === undefined) return next;
  const holders = holdersIn(args);
  const { moving } = state;
  const isMoving =
    moving !== undefined &&
    nowMs - moving.sinceMs < HANDOVER_TIMEOUT_MS &&
    (holders.get(moving.duty) ?? args.mesh.self) === args.mesh.self;
  if (isMoving) {
    ctx.after('check', HANDOVER_INTERVAL_MS, CHECK);
    return { ...next, moving };
  }
  const handover = nextHandover(
    { self: args.mesh.self, leader, candidates, holders },
    (duty, to) =>
      args.duties.has(duty) && offered.get(duty) !== to && nowMs - sinceMs.get(to)! >= STABLE_MS,
  );
  if (handover === undefined) return next;
  args.duties.get(handover.duty)!.tell({ type: 'hand-over' });
  offered.set(handover.duty, handover.to);
  ctx.after('check', HANDOVER_INTERVAL_MS, CHECK);
  return { ...next, moving: { duty: handover.duty, sinceMs: nowMs } };
}

export const balancerActor: Actor<BalancerMessage, BalancerState, BalancerArguments> = {
  start: (args, ctx) => {
    ctx.after('check', untilSharedWakeup(ctx.clock, CHECK_INTERVAL_MS), CHECK);
    return { args, leader: undefined, sinceMs: new Map(), offered: new Map() };
  },
  receive: (state, _message, ctx) => check(state, ctx),
};
