// Spreads duties over the zone: hands this peer's movable duties to the peers that should hold them, one at a time.
//
// A duty moves only after the leader and its next holder have been stable for a minute, and only away from the leader or
// to a peer with clearly fewer duties. A balanced zone therefore writes nothing.

import { hasLevelFeature, prefixEnd } from '../../../consensus/index.ts';
import type { Actor, ActorRef, Context } from '../../../runtime/index.ts';
import type { DutyMessage } from './duty-actor.ts';
import { DUTY_PREFIX, parseHolder } from './duty.ts';
import { dutyCandidates, nextHandover, type PlacementDependencies } from './placement.ts';

const CHECK_INTERVAL_MS = 10_000;
/** The time between two handovers of one peer. */
const HANDOVER_INTERVAL_MS = 2_000;
export const STABLE_MS = 60_000;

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
  ctx.after('check', CHECK_INTERVAL_MS, CHECK);
  const nowMs = ctx.clock.monotonicMs();
  const { leader } = args.store.status();
  const candidates = dutyCandidates(args);
  const known = leader === state.leader ? state.sinceMs : undefined;
  const sinceMs = new Map(candidates.map((peer) => [peer, known?.get(peer) ?? nowMs]));
  const offered = new Map([...state.offered].filter(([, to]) => sinceMs.get(to)! < nowMs));
  const next = { args, leader, sinceMs, offered };
  if (leader === undefined || !hasLevelFeature(args.store.view, 'duty-spreading')) return next;
  const handover = nextHandover(
    { self: args.mesh.self, leader, candidates, holders: holdersIn(args) },
    (duty, to) =>
      args.duties.has(duty) && offered.get(duty) !== to && nowMs - sinceMs.get(to)! >= STABLE_MS,
  );
  if (handover === undefined) return next;
  args.duties.get(handover.duty)!.tell({ type: 'hand-over' });
  offered.set(handover.duty, handover.to);
  ctx.after('check', HANDOVER_INTERVAL_MS, CHECK);
  return next;
}

export const balancerActor: Actor<BalancerMessage, BalancerState, BalancerArguments> = {
  start: (args, ctx) => {
    ctx.after('check', CHECK_INTERVAL_MS, CHECK);
    return { args, leader: undefined, sinceMs: new Map(), offered: new Map() };
  },
  receive: (state, _message, ctx) => check(state, ctx),
};
