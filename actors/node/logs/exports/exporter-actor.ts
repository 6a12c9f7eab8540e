// The actor that exports this machine's pod logs to an external sink. The archive buffers them while the sink is down.

import { requestedWaitMs } from '../../../../runtime/index.ts';
import type { Actor, Context, Result } from '../../../../runtime/index.ts';
import type { LiveLog } from '../archive-paths.ts';
import { openReplicationSession, type ReplicationSession } from '../replicas/replica-session.ts';
import type { OwnLogs } from '../replicas/own-logs.ts';
import type { LogArchive } from '../log-archive.ts';
import { createExportLink } from './export-link.ts';
import type { LogTarget } from './log-target.ts';

const POLL_INTERVAL_MS = 3_000;
const PAUSE_MS = 100;
const EXPORT_RETRY_MS = 10_000;

export interface ExporterOptions {
  /** The name of this peer's node. */
  readonly node: string;
  readonly own: OwnLogs;
  readonly target: LogTarget;
  readonly watch: LogArchive['watch'];
  readonly liveLogs: () => Promise<readonly LiveLog[]>;
}

interface PollResult {
  readonly session: ReplicationSession;
  readonly hasMore: boolean;
}

type ExporterMessage =
  | { readonly type: 'reconcile' }
  | { readonly type: 'reconciled'; readonly outcome: Result<PollResult> }
  | { readonly type: 'arrived'; readonly name: string };

interface ExporterState extends ExporterOptions {
  readonly session: ReplicationSession | undefined;
  /** The last attempt failed, and that was logged. */
  readonly isStuck: boolean;
  readonly stop: () => void;
}

type ActorContext = Context<ExporterMessage>;

export const exporterActor: Actor<ExporterMessage, ExporterState, ExporterOptions> = {
  start: (options, ctx) => {
    const stop = options.watch((name) => {
      if (name !== undefined) ctx.self.tell({ type: 'arrived', name });
    });
    ctx.after('reconcile', POLL_INTERVAL_MS, { type: 'reconcile' });
    return { ...options, session: undefined, isStuck: false, stop };
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'reconcile':
        ctx.run(
          () => send(state, ctx),
          (outcome) => ({ type: 'reconciled', outcome }),
        );
        return state;
      case 'reconciled':
        return handlePolled(state, message.outcome, ctx);
      case 'arrived':
        state.session?.arrived(message.name);
        return state;
    }
  },
  stopped: ({ stop }) => stop(),
};

async function send(
  { own, target, node, liveLogs, session: open }: ExporterState,
  { clock }: ActorContext,
): Promise<PollResult> {
  const files = own.files(await liveLogs());
  const session =
    open ?? (await openReplicationSession(createExportLink(target, node, own), own, clock, files));
  return { session, hasMore: await session.round(files) };
}

function handlePolled(
  state: ExporterState,
  outcome: Result<PollResult>,
  ctx: ActorContext,
): ExporterState {
  if (outcome.ok) {
    const { session, hasMore } = outcome.value;
    ctx.after('reconcile', hasMore ? PAUSE_MS : POLL_INTERVAL_MS, { type: 'reconcile' });
    return { ...state, session, isStuck: false };
  }
  if (!state.isStuck) {
    ctx.log.warn('logs cannot be sent to the export sink; retrying', {
      why: outcome.error.message,
    });
  }
  ctx.after('reconcile', Math.max(EXPORT_RETRY_MS, requestedWaitMs(outcome.error)), {
    type: 'reconcile',
  });
  return { ...state, session: undefined, isStuck: true };
}
