// Holds one address of the pool on this machine, while this peer has the duty for it.
//
//   duty taken --> address held, announced at once and each minute --> this machine should not serve it: duty ends
//   duty ended, or peer killed --> the kernel removes the address soon; meanwhile another machine has announced it
//   the machine was paused --> the same, so the address is not taken back from the next machine

import type { Actor, Clock, Context, Result } from '../../../../runtime/index.ts';
import type { AddressAnnouncer } from '../../../objects/routing/address-announcer.ts';

/** How long a machine whose peer was killed still answers for the address. Its rules keep routing to pods. */
const HELD_SECONDS = 20;
const RENEW_INTERVAL_MS = 6_000;
/**
 * The number of failed renewals after which the address is given up. It is small enough that the kernel still has the
 * address when another machine takes over.
 */
const FAILURES_LIMIT = 3;
/** How long the address stays after the duty has ended, so that clients are served until they know the next machine. */
const LEFT_SECONDS = 3;
/**
 * The times at which the address is announced. Announcements are repeated because neighbours may miss one, and switches
 * age out entries.
 */
const ANNOUNCED_AT_MS: readonly number[] = [0, 1_000, 4_000];
const ANNOUNCE_INTERVAL_MS = 60_000;

export interface PoolAddressOptions {
  readonly address: string;
  readonly announcer: AddressAnnouncer;
  /** Called when this machine cannot hold the address now, so that another machine takes it. */
  readonly giveUp: (why: string) => void;
  /** Whether this machine should hold the address, and a subscription to possible changes of that. */
  readonly mayServe: () => boolean;
  readonly onChange: (changed: () => void) => () => void;
}

type PoolAddressMessage =
  | { readonly type: 'keep' }
  | { readonly type: 'kept'; readonly outcome: Result<void>; readonly askedAtMs: number }
  | { readonly type: 'announce' }
  | { readonly type: 'changed' };

interface PoolAddressState extends PoolAddressOptions {
  readonly unsubscribe: () => void;
  readonly clock: Clock;
  /** When the kernel removes the address unless it is renewed; undefined before it is held. */
  readonly untilMs: number | undefined;
  /** The number of consecutive failed renewals. */
  readonly failures: number;
}

type PoolAddressContext = Context<PoolAddressMessage>;

/** Whether the kernel has expired the address, in which case another machine holds it by now. */
const isLost = ({ clock, untilMs }: PoolAddressState): boolean =>
  untilMs !== undefined && clock.monotonicMs() >= untilMs;

function renewAddress(
  { announcer, address, clock }: PoolAddressState,
  ctx: PoolAddressContext,
): void {
  const askedAtMs = clock.monotonicMs();
  ctx.run<void>(
    () => announcer.hold(address, HELD_SECONDS),
    (outcome) => ({ type: 'kept', outcome, askedAtMs }),
  );
  ctx.after('keep', RENEW_INTERVAL_MS, { type: 'keep' });
}

function handleRenewal(
  state: PoolAddressState,
  { outcome, askedAtMs }: Extract<PoolAddressMessage, { type: 'kept' }>,
  ctx: PoolAddressContext,
): PoolAddressState {
  const { address, untilMs } = state;
  if (!outcome.ok) {
    const failures = state.failures + 1;
    if (untilMs === undefined || failures === FAILURES_LIMIT) {
      state.giveUp(outcome.error.message);
      ctx.stop(ctx.self);
    }
    return { ...state, failures };
  }
  if (untilMs === undefined) {
    ctx.log.info('this machine now holds a load balancer address', { address });
    for (const ms of ANNOUNCED_AT_MS) ctx.after(`announce ${ms}`, ms, { type: 'announce' });
  }
  return { ...state, untilMs: askedAtMs + HELD_SECONDS * 1_000, failures: 0 };
}

export const poolAddressActor: Actor<PoolAddressMessage, PoolAddressState, PoolAddressOptions> = {
  start: (options, ctx) => {
    ctx.self.tell({ type: 'keep' });
    const unsubscribe = options.onChange(() => ctx.self.tell({ type: 'changed' }));
    return { ...options, unsubscribe, clock: ctx.clock, untilMs: undefined, failures: 0 };
  },
  receive: (state, message, ctx) => {
    if (isLost(state)) {
      ctx.stop(ctx.self);
      return state;
    }
    switch (message.type) {
      case 'keep':
        renewAddress(state, ctx);
        return state;
      case 'kept':
        return handleRenewal(state, message, ctx);
      case 'announce':
        state.announcer.announce(state.address);
        ctx.after('announce', ANNOUNCE_INTERVAL_MS, { type: 'announce' });
        return state;
      case 'changed':
        if (!state.mayServe()) ctx.stop(ctx.self);
        return state;
    }
  },
  stopped: (state) => {
    state.unsubscribe();
    if (state.untilMs === undefined || isLost(state)) return;
    void state.announcer.hold(state.address, LEFT_SECONDS);
  },
};
