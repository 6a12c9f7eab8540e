// The actor that manages this peer's pod log archive: records which pod each log belongs to, stores Events, and
// schedules compression.
//
//   a log arrives --> the inbox is large --> compressed at once
//                 `-> the inbox is small --> compressed in ten minutes, with whatever arrives until then

import type { Mesh } from '../../../mesh/index.ts';
import { unreachable, type Actor, type Context, type Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { CompressReport } from './archive-tasks.ts';
import { isEventHolder } from './event-holders.ts';
import type { LogArchive } from './log-archive.ts';
import { recordOfEvents, recordOfPod } from './pod-record.ts';

/** The size of two log files. For less, starting a log worker would cost more than the compression itself. */
const COMPRESS_NOW_BYTES = 16 * 1024 * 1024;
const COMPRESS_DELAY_MS = 10 * 60_000;
/** Logs that arrive in between wait for the next check. */
const CHECK_INTERVAL_MS = 2_000;
/** A failed write is retried after this time. */
const WRITE_RETRY_MS = 60_000;
/** How often to check for expired logs, if there is an age limit. */
const EXPIRY_INTERVAL_MS = 3_600_000;

export interface ArchiveOptions {
  readonly node: string;
  readonly view: Pick<ObjectView, 'get' | 'getByUid' | 'podsOnNode' | 'watch'>;
  readonly mesh: Pick<Mesh, 'self' | 'members'>;
  readonly archive: LogArchive;
}

type ArchiveMessage =
  | { readonly type: 'pod'; readonly pod: Stored<'Pod'> }
  | { readonly type: 'gone'; readonly uid: string }
  | { readonly type: 'event'; readonly event: Stored<'Event'> }
  | { readonly type: 'arrived' }
  | { readonly type: 'reconciled'; readonly waiting: Result<number> }
  | { readonly type: 'pack' }
  | { readonly type: 'packed'; readonly report: Result<CompressReport> }
  | { readonly type: 'aged' }
  /** A pod's record or an Event has been written. */
  | { readonly type: 'written'; readonly pod?: string; readonly outcome: Result<void> }
  | { readonly type: 'again' };

interface ArchiveState extends ArchiveOptions {
  /** The stored record of each pod, as text. */
  readonly known: ReadonlyMap<string, string>;
  readonly work: 'none' | 'reconciling' | 'packing';
  /** More logs arrived while a task was running. */
  readonly isDue: boolean;
  readonly hasTimer: boolean;
  /** The last compression failed, for example on a full disk. The next one waits for the timer. */
  readonly isStuck: boolean;
  /** The last write failed, and that was logged. */
  readonly isFull: boolean;
  readonly stop: () => void;
}

type ActorContext = Context<ArchiveMessage>;

export const archiveActor: Actor<ArchiveMessage, ArchiveState, ArchiveOptions> = {
  start: (options, ctx) => {
    const { node, view, archive } = options;
    const stopWatch = view.watch(['Pod', 'Event'], ({ kind, object, previous }) => {
      if (kind === 'Event') {
        if (object !== undefined)
          ctx.self.tell({ type: 'event', event: object as Stored<'Event'> });
        return;
      }
      const pod = (object ?? previous) as Stored<'Pod'> | undefined;
      if (pod?.spec?.nodeName !== node) return;
      if (object !== undefined) ctx.self.tell({ type: 'pod', pod });
      else ctx.self.tell({ type: 'gone', uid: pod.metadata.uid });
    });
    const stopArrivals = archive.isKept
      ? archive.watch(() => ctx.self.tell({ type: 'arrived' }))
      : () => undefined;
    ctx.self.tell({ type: 'again' });
    // Handle logs that arrived while this peer was down.
    ctx.self.tell({ type: 'arrived' });
    if (archive.hasAgeLimit) ctx.self.tell({ type: 'aged' });
    const stop = (): void => {
      stopWatch();
      stopArrivals();
    };
    return {
      ...options,
      known: new Map(),
      work: 'none',
      isDue: false,
      hasTimer: false,
      isStuck: false,
      isFull: false,
      stop,
    };
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'pod':
        return remember(state, message.pod, ctx);
      case 'gone': {
        const known = new Map(state.known);
        known.delete(message.uid);
        if (!state.archive.isKept) forget(state, message.uid, ctx);
        // The pod's logs have arrived by now, even if no file watch has reported them.
        return checkInbox({ ...state, known }, ctx);
      }
      case 'event':
        archiveEvent(state, message.event, ctx);
        return state;
      case 'written':
        return handleWritten(state, message.outcome, message.pod, ctx);
      case 'again':
        return state.view
          .podsOnNode(state.node)
          .reduce((next, pod) => remember(next, pod, ctx), state);
      case 'arrived':
        return checkInbox(state, ctx);
      case 'reconciled':
        return handleChecked(state, message.waiting, ctx);
      case 'pack':
        return pack({ ...state, hasTimer: false }, ctx);
      case 'packed':
        return handleCompressed(state, message.report, ctx);
      case 'aged':
        ctx.after('age', EXPIRY_INTERVAL_MS, { type: 'aged' });
        return pack(state, ctx);
      default:
        return unreachable(message);
    }
  },
  stopped: ({ stop }) => stop(),
};

function remember(state: ArchiveState, pod: Stored<'Pod'>, ctx: ActorContext): ArchiveState {
  const record = recordOfPod(pod, state.view);
  const text = JSON.stringify(record);
  if (state.known.get(record.uid) === text) return state;
  ctx.run(
    () => state.archive.remember(record),
    (outcome) => ({ type: 'written', pod: record.uid, outcome }),
  );
  return { ...state, known: new Map(state.known).set(record.uid, text) };
}

function forget({ archive }: ArchiveState, uid: string, ctx: ActorContext): void {
  ctx.run(
    () => archive.forget(uid),
    (outcome) => ({ type: 'written', outcome }),
  );
}

/** A full disk is logged once, not for each pod and Event. */
function handleWritten(
  state: ArchiveState,
  outcome: Result<void>,
  pod: string | undefined,
  ctx: ActorContext,
): ArchiveState {
  if (outcome.ok) return state.isFull ? { ...state, isFull: false } : state;
  if (!state.isFull) {
    ctx.log.warn('failed to write to the pod log archive', { why: outcome.error.message });
  }
  const known = new Map(state.known);
  if (pod !== undefined) known.delete(pod);
  ctx.after('again', WRITE_RETRY_MS, { type: 'again' });
  return { ...state, known, isFull: true };
}

function archiveEvent(
  { view, mesh, archive }: ArchiveState,
  event: Stored<'Event'>,
  ctx: ActorContext,
): void {
  const { uid, namespace, managedFields: _, ...metadata } = event.metadata;
  if (!archive.isKept || !isEventHolder(uid, mesh.self, mesh.members())) return;
  const record = recordOfEvents(namespace, view);
  const text = JSON.stringify({ ...event, metadata: { ...metadata, uid, namespace } });
  const nowMs = ctx.clock.wallMs();
  ctx.run(
    async () => {
      await archive.addLines(record, [{ text, atMs: nowMs }]);
      await archive.remember(record);
    },
    (outcome) => ({ type: 'written', outcome }),
  );
}

function checkInbox(state: ArchiveState, ctx: ActorContext): ArchiveState {
  if (!state.archive.isKept) return state;
  if (state.work !== 'none') return { ...state, isDue: true };
  ctx.run(
    () => state.archive.waitingBytes(),
    (waiting) => ({ type: 'reconciled', waiting }),
  );
  return { ...state, work: 'reconciling', isDue: false };
}

function handleChecked(
  state: ArchiveState,
  waiting: Result<number>,
  ctx: ActorContext,
): ArchiveState {
  const free: ArchiveState = { ...state, work: 'none' };
  const bytes = waiting.ok ? waiting.value : 0;
  if (bytes >= COMPRESS_NOW_BYTES && !state.isStuck) return pack(free, ctx);
  const next = bytes > 0 ? compressLater(free, ctx) : free;
  if (next.isDue) ctx.after('reconcile', CHECK_INTERVAL_MS, { type: 'arrived' });
  return next;
}

/** A running timer is not reset, or a busy peer would postpone compression forever. */
function compressLater(state: ArchiveState, ctx: ActorContext): ArchiveState {
  if (!state.hasTimer) ctx.after('pack', COMPRESS_DELAY_MS, { type: 'pack' });
  return { ...state, hasTimer: true };
}

function pack(state: ArchiveState, ctx: ActorContext): ArchiveState {
  if (state.work !== 'none') return compressLater(state, ctx);
  const living = [...state.known.keys()];
  ctx.run(
    () => state.archive.pack(living),
    (report) => ({ type: 'packed', report }),
  );
  return { ...state, work: 'packing', isDue: false };
}

function handleCompressed(
  state: ArchiveState,
  report: Result<CompressReport>,
  ctx: ActorContext,
): ArchiveState {
  const free: ArchiveState = { ...state, work: 'none', isStuck: false };
  const why = report.ok ? report.value.trouble : report.error.message;
  if (why !== undefined) {
    ctx.log.warn('failed to compress pod logs; retrying later', { why });
    return compressLater({ ...free, isStuck: true }, ctx);
  }
  return state.isDue ? checkInbox(free, ctx) : free;
}
