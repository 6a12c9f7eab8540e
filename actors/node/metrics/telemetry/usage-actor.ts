// Samples the resource usage of this node and its pods, and serves it on request, as for `kubectl top`. Nothing is
// pushed.
//
//   every 30 s --> sample          a request --> fresh? --- yes --> answered
//                                                   \-- no --> sample --> answered

import { receiverChecksOf, ok, question } from '../../../../runtime/index.ts';
import type { Actor, ActorRef, Context, Result, Protocol } from '../../../../runtime/index.ts';
import type { MachineState } from '../../../objects/containers/machine-state.ts';
import { usageBetween, type UsageReport, type UsageSample } from './usage-report.ts';

const SAMPLE_INTERVAL_MS = 30_000;
/** The oldest sample that a response may use. A shorter window would mostly show random peaks. */
export const FRESH_MS = 5_000;
/** The metrics collector supplies samples about this often. While it does, this actor takes none. */
const SUPPLIED_SAMPLE_TIMEOUT_MS = SAMPLE_INTERVAL_MS + 10_000;
/** The time until the second sample, since a single one shows no use. */
const SECOND_MS = 1_000;
/** The most waiting requests; further ones get no response. */
const WAITING_LIMIT = 1_000;

interface UsageRequest {
  readonly type: 'usage';
  readonly replyTo: ActorRef<UsageReport>;
}

export const usageProtocol: Protocol<UsageRequest> = {
  path: 'usage',
  lane: 'control',
  messages: { usage: { faultOf: question() } },
};

export type UsageMessage =
  | UsageRequest
  /** Another part of this peer has taken a sample, so this actor need not. */
  | { readonly type: 'told'; readonly sample: UsageSample }
  | { readonly type: 'sample' }
  | { readonly type: 'sampled'; readonly outcome: Result<UsageSample> };

export interface UsageOptions {
  readonly readMachine: () => Promise<MachineState>;
  readonly readContainers: () => Promise<UsageSample['containers']>;
}

interface UsageState extends UsageOptions {
  readonly newest: UsageSample | undefined;
  readonly usage: Omit<UsageReport, 'ageMs'> | undefined;
  readonly isSampling: boolean;
  readonly waiting: readonly ActorRef<UsageReport>[];
}

type ActorContext = Context<UsageMessage>;

export const usageActor: Actor<UsageMessage, UsageState, UsageOptions> = {
  ...receiverChecksOf(usageProtocol),
  start: (options, ctx) => {
    ctx.self.tell({ type: 'sample' });
    return { ...options, newest: undefined, usage: undefined, isSampling: false, waiting: [] };
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'sample':
        return sample(state, ctx);
      case 'sampled':
        return handleSampled(state, message.outcome, ctx);
      case 'told':
        return told(state, message.sample, ctx);
      case 'usage':
        return handleRequest(state, message.replyTo, ctx);
    }
  },
};

function sample(state: UsageState, ctx: ActorContext): UsageState {
  if (state.isSampling) return state;
  ctx.run(
    async (): Promise<UsageSample> => {
      const [machine, containers] = await Promise.all([
        state.readMachine(),
        state.readContainers(),
      ]);
      const memoryBytes = machine.memoryBytes - machine.memoryAvailableBytes;
      const atMs = ctx.clock.monotonicMs();
      return { atMs, machine: { cpuMs: machine.cpuMs, memoryBytes }, containers };
    },
    (outcome) => ({ type: 'sampled', outcome }),
  );
  return { ...state, isSampling: true };
}

function handleSampled(
  state: UsageState,
  outcome: Result<UsageSample>,
  ctx: ActorContext,
): UsageState {
  const { newest, waiting } = state;
  const isFirst = newest === undefined;
  ctx.after('sample', isFirst && outcome.ok ? SECOND_MS : SAMPLE_INTERVAL_MS, { type: 'sample' });
  if (!outcome.ok) {
    ctx.log.warn('failed to read the resource usage of pods', { why: outcome.error.message });
    return { ...state, isSampling: false, waiting: [] };
  }
  const sampled = { ...state, newest: outcome.value, isSampling: false };
  if (isFirst) return sampled;
  const next = { ...sampled, usage: usageBetween(newest, outcome.value), waiting: [] };
  for (const replyTo of waiting) answer(next, replyTo, ctx);
  return next;
}

function told(state: UsageState, sample: UsageSample, ctx: ActorContext): UsageState {
  const { newest, isSampling } = state;
  if (isSampling || (newest !== undefined && sample.atMs - newest.atMs < SECOND_MS)) return state;
  const next = handleSampled(state, ok(sample), ctx);
  if (newest !== undefined) ctx.after('sample', SUPPLIED_SAMPLE_TIMEOUT_MS, { type: 'sample' });
  return next;
}

function handleRequest(
  state: UsageState,
  replyTo: ActorRef<UsageReport>,
  ctx: ActorContext,
): UsageState {
  const { newest, usage, waiting } = state;
  const isFresh = newest !== undefined && ctx.clock.monotonicMs() - newest.atMs < FRESH_MS;
  if (isFresh && usage !== undefined) {
    answer(state, replyTo, ctx);
    return state;
  }
  if (waiting.length >= WAITING_LIMIT) return state;
  const next = { ...state, waiting: [...waiting, replyTo] };
  // The second sample follows the first automatically.
  return isFresh ? next : sample(next, ctx);
}

function answer(
  { newest, usage }: UsageState,
  replyTo: ActorRef<UsageReport>,
  { clock }: ActorContext,
): void {
  if (newest === undefined || usage === undefined) return;
  replyTo.tell({ ...usage, ageMs: clock.monotonicMs() - newest.atMs });
}
