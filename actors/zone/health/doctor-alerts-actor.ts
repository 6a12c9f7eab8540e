// The duty that runs the checks of `skein doctor` periodically, and turns lasting faults into alerts.

import type { Store } from '../../../consensus/index.ts';
import type { Actor, Context, Result } from '../../../runtime/index.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { Objects } from '../../objects/objects.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import type { DutyDefinition, DutyLock } from '../duties/duty.ts';
import { lockCompare, WORK_SUPERVISION, workName } from '../duties/duty.ts';
import { hasReceivers } from './alert-controller.ts';
import { firingIn } from './alert.ts';
import { findingWrites, nextExaminationMs, seenAfter, seenBefore } from './finding-alerts.ts';
import type { Findings, ObservedFault } from './finding-alerts.ts';

export const EXAMINATION_DUTY = 'alert-examination';

/** Each examination queries every machine, which costs each some tenths of a second of CPU. */
const EXAMINATION_INTERVAL_MS = 300_000;
/** The delay after a machine has joined or left, so that links and probes have settled. */
const SETTLE_MS = 30_000;
const RETRY_MS = 10_000;
/** The maximum number of writes in one transaction. */
const WRITES_LIMIT = 50;

export type Examine = () => Promise<Findings>;

interface ExaminationArguments {
  readonly store: Pick<Store, 'transact' | 'view'>;
  readonly objects: Pick<Objects, 'view'>;
  readonly examine: Examine;
  readonly lock: DutyLock;
}

type ExaminationMessage =
  | { readonly type: 'reconcile' }
  | { readonly type: 'found'; readonly outcome: Result<Findings> }
  | { readonly type: 'written'; readonly outcome: Result<unknown> };

interface ExaminationState extends ExaminationArguments {
  readonly seen: ReadonlyMap<string, ObservedFault>;
  readonly isBusy: boolean;
  readonly stop: () => void;
}

const CHECK: ExaminationMessage = { type: 'reconcile' };

const start = (args: ExaminationArguments, ctx: Context<ExaminationMessage>): ExaminationState => {
  const stop = args.objects.view.watch(['Node'], ({ object, previous }) => {
    const [now, before] = [object, previous].map(
      (node) => node !== undefined && isNodeReady(node as Stored<'Node'>),
    );
    if (now !== before) ctx.after('reconcile', SETTLE_MS, CHECK);
  });
  ctx.after('reconcile', SETTLE_MS, CHECK);
  return { ...args, seen: seenBefore(firingIn(args.store.view)), isBusy: false, stop };
};

function found(
  state: ExaminationState,
  outcome: Result<Findings>,
  ctx: Context<ExaminationMessage>,
): ExaminationState {
  const { store, lock, objects } = state;
  if (!outcome.ok) {
    ctx.log.warn('failed to run the doctor checks', { why: outcome.error.message });
    ctx.after('reconcile', EXAMINATION_INTERVAL_MS, CHECK);
    return { ...state, isBusy: false };
  }
  const nowMs = ctx.clock.wallMs();
  const findings = hasReceivers(objects.view) ? outcome.value : { findings: [], absent: [] };
  const firing = firingIn(store.view);
  const seen = seenAfter(state.seen, findings, firing, nowMs);
  // Writes beyond the limit are made after the next round of checks.
  const success = findingWrites(seen, firing, nowMs).slice(0, WRITES_LIMIT);
  ctx.after('reconcile', nextExaminationMs(seen, nowMs, EXAMINATION_INTERVAL_MS), CHECK);
  if (success.length === 0) return { ...state, seen, isBusy: false };
  const behalf = inNameOf({ type: 'duty', duty: EXAMINATION_DUTY });
  ctx.run(
    () => store.transact({ compare: [lockCompare(lock)], success }, behalf),
    (written) => ({ type: 'written', outcome: written }),
  );
  return { ...state, seen, isBusy: true };
}

const examinationActor: Actor<ExaminationMessage, ExaminationState, ExaminationArguments> = {
  start,
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'found':
        return found(state, message.outcome, ctx);
      case 'written':
        if (!message.outcome.ok) {
          ctx.log.warn('failed to write alerts', { why: message.outcome.error.message });
          ctx.after('reconcile', RETRY_MS, CHECK);
        }
        return { ...state, isBusy: false };
      default:
        if (state.isBusy) {
          ctx.after('reconcile', RETRY_MS, CHECK);
          return state;
        }
        ctx.run(state.examine, (outcome) => ({ type: 'found', outcome }));
        return { ...state, isBusy: true };
    }
  },
  stopped: ({ stop }) => stop(),
};

export const examinationDuty = (
  store: Store,
  objects: Pick<Objects, 'view'>,
  examine: Examine,
): DutyDefinition => ({
  name: EXAMINATION_DUTY,
  writes: {},
  need: {
    exists: () => hasReceivers(objects.view),
    watch: (changed) => objects.view.watch(['AlertReceiver'], changed),
  },
  spawn: (spawn, lock) =>
    spawn(
      workName(EXAMINATION_DUTY, lock),
      examinationActor,
      { store, objects, examine, lock },
      WORK_SUPERVISION,
    ),
});
