// The duty that records which zones are unreachable and fails their replicas back in steps. It writes only changes.

import type { Operation, Store } from '../../../../consensus/index.ts';
import type { Ties } from '../../../../mesh/index.ts';
import type { Actor, Context, Result } from '../../../../runtime/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import { standingKey, standingOf } from '../../../objects/federation/zone-records.ts';
import type { Standing } from '../../../objects/federation/zone-records.ts';
import type { DutyDefinition, Fence } from '../../duties/duty.ts';
import { WORK_SUPERVISION, fenceCompare, workName } from '../../duties/duty.ts';
import { coveredFor } from './failed-over-workloads.ts';
import { nextStanding } from './zone-failover.ts';
import type { NextStanding } from './zone-failover.ts';
import { nextWave } from './staged-failover.ts';
import { whileTied } from '../while-federated.ts';

export const STANDINGS_DUTY = 'zone-standings';

/** The delay after a failed write. */
const RETRY_MS = 1_000;

export interface StandingsParts {
  readonly store: Store;
  readonly objects: Objects;
  readonly ties: Pick<Ties, 'zones' | 'onZones'>;
}

interface StandingsArguments extends StandingsParts {
  readonly fence: Fence;
}

type StandingsMessage =
  | { readonly type: 'look' }
  | { readonly type: 'written'; readonly outcome: Result<unknown> };

interface StandingsState extends StandingsArguments {
  /** When each zone was last unreachable. */
  readonly broken: Map<string, number>;
  readonly isWriting: boolean;
  readonly stop: () => void;
}

const LOOK: StandingsMessage = { type: 'look' };

/** Starts the replicas of an unreachable zone one stage at a time. */
function inWaves(
  { objects, store }: StandingsState,
  zone: string,
  known: Standing | undefined,
  next: NextStanding,
  nowMs: number,
): NextStanding {
  const { standing } = next;
  if (standing?.state !== 'silent') return next;
  const { wave: before, ...rest } = standing;
  // Replicas that have already failed over keep running.
  const isNew = known?.state !== 'silent' && (known?.covered ?? 0) < 1;
  if (!isNew && before === undefined) return next;
  const { workloads, tenth } = coveredFor(objects.view, store.view, zone);
  const { wave, lookInMs } = nextWave(workloads, before, tenth, nowMs);
  if (wave === before && !isNew) return { standing, lookInMs };
  return { standing: { ...rest, ...(wave && { wave }) }, lookInMs };
}

function look(state: StandingsState, ctx: Context<StandingsMessage>): StandingsState {
  const { store, objects, ties, fence } = state;
  if (state.isWriting) return state;
  const [monotonicMs, nowMs] = [ctx.clock.monotonicMs(), ctx.clock.wallMs()];
  const changes: Operation[] = [];
  let lookInMs = Infinity;
  for (const { name, isHeard, sinceMs } of ties.zones()) {
    const known = standingOf(store.view, name);
    if (!isHeard) state.broken.set(name, nowMs);
    const hearing = { isHeard, forMs: monotonicMs - sinceMs, brokenMs: state.broken.get(name) };
    const next = inWaves(state, name, known, nextStanding(known, hearing, nowMs), nowMs);
    lookInMs = Math.min(lookInMs, next.lookInMs ?? Infinity);
    if (next.standing === known) continue;
    const key = standingKey(name);
    const value = JSON.stringify(next.standing);
    changes.push(
      next.standing === undefined ? { type: 'delete', key } : { type: 'put', key, value },
    );
    const { state: standing = 'whole', covered = 0 } = next.standing ?? {};
    ctx.log.info('a zone takes another part', { zone: name, standing, covered });
  }
  // A fraction of a millisecond may not advance the clock, which would make the actor poll forever.
  if (lookInMs < Infinity) ctx.after('look', Math.max(1, Math.ceil(lookInMs)), LOOK);
  if (changes.length === 0) return state;
  const also = { compare: [fenceCompare(fence)], success: changes };
  ctx.run(
    () => objects.write([], also, { type: 'duty', duty: STANDINGS_DUTY }),
    (outcome) => ({ type: 'written', outcome }),
  );
  return { ...state, isWriting: true };
}

const standingsActor: Actor<StandingsMessage, StandingsState, StandingsArguments> = {
  start: (args, ctx) => {
    const stop = args.ties.onZones(() => ctx.self.tell(LOOK));
    ctx.self.tell(LOOK);
    return { ...args, broken: new Map(), isWriting: false, stop };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'look') return look(state, ctx);
    const rested = { ...state, isWriting: false };
    if (message.outcome.ok) return look(rested, ctx);
    ctx.log.warn('the standing of zones was not written', { why: message.outcome.error.message });
    ctx.after('look', RETRY_MS, LOOK);
    return rested;
  },
  stopped: ({ stop }) => stop(),
};

export const standingsDuty = (parts: StandingsParts): DutyDefinition => ({
  name: STANDINGS_DUTY,
  writes: {},
  need: whileTied(parts.store),
  spawn: (spawn, fence) =>
    spawn(workName(STANDINGS_DUTY, fence), standingsActor, { ...parts, fence }, WORK_SUPERVISION),
});
