// The actor that replicates this machine's pod logs to another peer within seconds.
//
//   poll --nothing new--> wait --> poll        nothing is sent while nothing is written
//     `--new lines--> batches --> poll again soon while there is more
//     `--the holder is down--> wait for its return, then choose another

import type { Mesh } from '../../../../mesh/index.ts';
import { formatAddress, SkeinError } from '../../../../runtime/index.ts';
import type { Actor, ActorSystem, Clock, Context, Result } from '../../../../runtime/index.ts';
import type { LiveLog } from '../archive-paths.ts';
import type { LogArchive } from '../log-archive.ts';
import { canHold, copyHolder } from './replica-holder.ts';
import { openCopySession } from './replica-session.ts';
import type { CopyLink, CopySession } from './replica-session.ts';
import { beginReply, copiesProtocol, takeReply } from './replica-protocol.ts';
import type { CopiesQuestion } from './replica-protocol.ts';
import type { OwnLogs } from './own-logs.ts';

/** Including the time to send, at most five seconds of logs are lost with a machine. */
const LOOK_MS = 3_000;
/** While there are no pods and no logs, the engine and the disk are polled only this often. */
const REST_MS = 60_000;
/** The pause between batches of backlog, so that the peer has time for other work. */
const PAUSE_MS = 100;
/** After a failure. */
const AGAIN_MS = 10_000;
/** A peer that restarts is back within this time. */
const AWAY_LIMIT_MS = 60_000;
const ANSWER_LIMIT_MS = 15_000;
/** Consecutive failures before one is logged. */
const FAILURES_TOLD = 6;

export interface CopierOptions {
  /** The name of this peer's node. */
  readonly node: string;
  readonly mesh: Pick<Mesh, 'self' | 'members' | 'member'>;
  readonly system: Pick<ActorSystem, 'ask' | 'ref'>;
  readonly own: OwnLogs;
  /** The retention time on this peer, if there is an age limit. */
  readonly keptMs: number | undefined;
  readonly watch: LogArchive['watch'];
  readonly liveLogs: () => Promise<readonly LiveLog[]>;
  readonly hasPods: () => boolean;
}

interface Looked {
  /** Undefined while there is nothing to replicate. */
  readonly session: CopySession | undefined;
  readonly hasMore: boolean;
  /** No container has a log here. */
  readonly isEmpty: boolean;
}

type CopierMessage =
  | { readonly type: 'look' }
  | { readonly type: 'looked'; readonly outcome: Result<Looked> }
  | { readonly type: 'arrived'; readonly name: string };

interface CopierState extends CopierOptions {
  /** The peer that holds the replicas. */
  readonly holder: string | undefined;
  readonly awaySinceMs: number | undefined;
  readonly session: CopySession | undefined;
  readonly failures: number;
  readonly restsUntilMs: number;
  /** A log has arrived in the archive since the last poll began. */
  readonly hasArrived: boolean;
  readonly stop: () => void;
}

type Doing = Context<CopierMessage>;

export const copierActor: Actor<CopierMessage, CopierState, CopierOptions> = {
  start: (options, ctx) => {
    const stop = options.watch((name) => {
      if (name !== undefined) ctx.self.tell({ type: 'arrived', name });
    });
    ctx.after('look', LOOK_MS, { type: 'look' });
    const nobody = { holder: undefined, awaySinceMs: undefined, session: undefined };
    return { ...options, ...nobody, failures: 0, restsUntilMs: 0, hasArrived: false, stop };
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'look':
        return look(state, ctx);
      case 'looked':
        return looked(state, message.outcome, ctx);
      case 'arrived':
        state.session?.arrived(message.name);
        return { ...state, hasArrived: true };
    }
  },
  stopped: ({ stop }) => stop(),
};

function look(state: CopierState, ctx: Doing): CopierState {
  const { mesh, holder: before } = state;
  const nowMs = ctx.clock.monotonicMs();
  if (before !== undefined && !canHold(mesh.member(before))) {
    const { awaySinceMs = nowMs } = state;
    if (nowMs - awaySinceMs < AWAY_LIMIT_MS) {
      ctx.after('look', LOOK_MS, { type: 'look' });
      return { ...state, awaySinceMs, session: undefined, restsUntilMs: 0 };
    }
  }
  if (nowMs < state.restsUntilMs && !state.hasArrived && !state.hasPods()) {
    ctx.after('look', LOOK_MS, { type: 'look' });
    return state;
  }
  const holder = copyHolder(mesh.self, mesh.members(), before);
  const session = holder === before ? state.session : undefined;
  if (holder === undefined) ctx.after('look', LOOK_MS, { type: 'look' });
  else {
    ctx.run(
      () => copyTo(holder, session, state, ctx.clock),
      (outcome) => ({ type: 'looked', outcome }),
    );
  }
  return { ...state, holder, awaySinceMs: undefined, session, restsUntilMs: 0, hasArrived: false };
}

async function copyTo(
  holder: string,
  current: CopySession | undefined,
  options: CopierOptions,
  clock: Clock,
): Promise<Looked> {
  const { own, liveLogs } = options;
  const files = own.files(await liveLogs());
  const isEmpty = files.length === 0;
  let session = current;
  if (session === undefined) {
    const isSilent = files.every(({ bytes }) => bytes === 0);
    if (isSilent && (await own.archivedSince(0, 1)).length === 0) {
      return { session, hasMore: false, isEmpty };
    }
    session = await openCopySession(linkTo(holder, options), own, clock, files);
  }
  return { session, hasMore: await session.round(files), isEmpty };
}

function looked(state: CopierState, outcome: Result<Looked>, ctx: Doing): CopierState {
  if (outcome.ok) {
    const { session, hasMore, isEmpty } = outcome.value;
    ctx.after('look', hasMore ? PAUSE_MS : LOOK_MS, { type: 'look' });
    const restsUntilMs = isEmpty && !hasMore ? ctx.clock.monotonicMs() + REST_MS : 0;
    return { ...state, session, failures: 0, restsUntilMs };
  }
  const failures = state.failures + 1;
  if (failures === FAILURES_TOLD) {
    ctx.log.warn('logs have no copy at another peer', { why: outcome.error.message });
  }
  ctx.after('look', AGAIN_MS, { type: 'look' });
  // A new session must ask the holder what it has.
  return { ...state, session: undefined, failures };
}

function linkTo(holder: string, { node, mesh, system, own, keptMs }: CopierOptions): CopyLink {
  const ref = system.ref<CopiesQuestion>(
    formatAddress({ peer: holder, path: copiesProtocol.path }),
  );
  const refusedBy = (why: string): SkeinError =>
    new SkeinError('unavailable', `${mesh.member(holder)?.facts.name ?? holder}: ${why}`);
  return {
    begin: async () => {
      const answer = await system.ask(
        ref,
        (replyTo) => ({ type: 'begin', peer: mesh.self, node, keptMs, replyTo }),
        ANSWER_LIMIT_MS,
      );
      if (!answer.ok) throw answer.error;
      const reply = beginReply.parse(answer.value);
      if ('refused' in reply) throw refusedBy(reply.refused);
      return reply;
    },
    take: async (lines) => {
      const batch = await own.zip(lines);
      const answer = await system.ask(
        ref,
        (replyTo) => ({ type: 'take', peer: mesh.self, batch, replyTo }),
        ANSWER_LIMIT_MS,
      );
      if (!answer.ok) throw answer.error;
      const reply = takeReply.parse(answer.value);
      if ('refused' in reply) throw refusedBy(reply.refused);
      return reply;
    },
  };
}
