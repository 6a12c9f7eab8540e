// Runs all HorizontalPodAutoscalers: measures the pods of each every 15 s, decides, and writes size and status at once.
//
//   new or changed --> sync --> measure (async) --> decide (pure) --> write --> sync again in 15 s
//                       ^                                               | conflict: retry a moment later

import type { StoreView } from '../../../../consensus/index.ts';
import { unreachable, type Actor, type Context, type Result } from '../../../../runtime/index.ts';
import type { UsageCollection } from '../../../objects/metrics/node-usage.ts';
import type { ObjectChange, Objects } from '../../../objects/objects.ts';
import { runsElsewhere } from '../../../objects/federation/mirror-origins.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { parseWorkKey, workKey } from '../../duties/controller.ts';
import type { DutyDefinition, DutyLock } from '../../duties/duty.ts';
import { WORK_SUPERVISION, lockCompare, workName } from '../../duties/duty.ts';
import { noteWrites } from '../../duties/event-notes.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { decideScale } from './autoscaling-decision.ts';
import type { Measured } from './remote-metrics.ts';
import type { ScalingHistory } from './scaling-behavior.ts';
import { measureTarget, NOT_MEASURED } from './target-measurement.ts';
import type { MeasurementDependencies, MetricSourceDependencies } from './target-measurement.ts';

const NAME = 'autoscaler';
const SYNC_INTERVAL_MS = 15_000;
const CONFLICT_RETRY_MS = 500;

interface AutoscalerArguments extends MeasurementDependencies {
  readonly objects: Objects;
  readonly lock: DutyLock;
}

type AutoscalerMessage =
  | { readonly type: 'changed' }
  | { readonly type: 'reconcile'; readonly key: string }
  | { readonly type: 'measured'; readonly key: string; readonly measured: Measured }
  | {
      readonly type: 'written';
      readonly key: string;
      readonly history: ScalingHistory | undefined;
      readonly outcome: Result<unknown>;
    };

interface AutoscalerState extends AutoscalerArguments {
  readonly histories: Map<string, ScalingHistory>;
  /** New, changed and deleted autoscalers that have not been processed yet. */
  readonly changed: Set<string>;
  /** Autoscalers that are being measured or written. */
  readonly busy: Set<string>;
  readonly unsubscribe: () => void;
}

type AutoscalerContext = Context<AutoscalerMessage>;

/** This actor writes the status itself, so a status change is ignored. */
function isRelevantChange({ object, previous }: ObjectChange): boolean {
  const [now, before] = [object, previous] as (Stored<'HorizontalPodAutoscaler'> | undefined)[];
  return now === undefined || !sameJson(now.spec, before?.spec);
}

function start(args: AutoscalerArguments, ctx: AutoscalerContext): AutoscalerState {
  const { view } = args.objects;
  const changed = new Set(
    view
      .list('HorizontalPodAutoscaler')
      .map(({ metadata }) => workKey(metadata.namespace, metadata.name)),
  );
  const add = (key: string): void => {
    if (changed.size === 0) ctx.self.tell({ type: 'changed' });
    changed.add(key);
  };
  if (changed.size > 0) ctx.self.tell({ type: 'changed' });
  const unsubscribe = view.watch(['HorizontalPodAutoscaler'], (change) => {
    if (isRelevantChange(change)) add(workKey(change.key.namespace, change.key.name));
  });
  return { ...args, histories: new Map(), changed, busy: new Set(), unsubscribe };
}

const scheduleSync = (key: string, delayMs: number, ctx: AutoscalerContext): void =>
  ctx.after(`reconcile ${key}`, delayMs, { type: 'reconcile', key });

const read = ({ objects }: AutoscalerState, key: string) => {
  const { namespace, name } = parseWorkKey(key);
  return objects.view.get('HorizontalPodAutoscaler', namespace, name);
};

function startSync(state: AutoscalerState, key: string, ctx: AutoscalerContext): void {
  const autoscaler = read(state, key);
  if (autoscaler === undefined) {
    state.histories.delete(key);
    ctx.cancel(`reconcile ${key}`);
    return;
  }
  const { namespace, name } = parseWorkKey(key);
  if (runsElsewhere(state.records, { kind: 'HorizontalPodAutoscaler', namespace, name })) {
    scheduleSync(key, SYNC_INTERVAL_MS, ctx);
    return;
  }
  if (state.busy.has(key)) {
    scheduleSync(key, CONFLICT_RETRY_MS, ctx);
    return;
  }
  state.busy.add(key);
  ctx.run(
    () => measureTarget(state, autoscaler, ctx.clock),
    (outcome) => ({ type: 'measured', key, measured: outcome.ok ? outcome.value : NOT_MEASURED }),
  );
}

function decide(
  state: AutoscalerState,
  key: string,
  measured: Measured,
  ctx: AutoscalerContext,
): void {
  const { objects, lock, histories } = state;
  const autoscaler = read(state, key);
  if (autoscaler === undefined) {
    state.busy.delete(key);
    histories.delete(key);
    return;
  }
  const nowMs = ctx.clock.wallMs();
  const facts = { view: objects.view, ...measured, history: histories.get(key), nowMs };
  const { writes, notes, history } = decideScale(facts, autoscaler);
  const eventWrites = noteWrites(objects.view, notes, NAME, { nowMs, random: ctx.random });
  const all = [...writes, ...eventWrites];
  const fenced = { compare: [lockCompare(lock)], success: [] };
  ctx.run(
    () =>
      all.length === 0
        ? Promise.resolve({ ok: true, value: undefined } as const)
        : objects.write(all, fenced, { type: 'duty', duty: NAME }),
    (outcome) => ({ type: 'written', key, history, outcome }),
  );
}

function written(
  { busy, histories }: AutoscalerState,
  { key, history, outcome }: Extract<AutoscalerMessage, { type: 'written' }>,
  ctx: AutoscalerContext,
): void {
  busy.delete(key);
  if (outcome.ok) {
    if (history !== undefined) histories.set(key, history);
    scheduleSync(key, SYNC_INTERVAL_MS, ctx);
    return;
  }
  const { code, message } = outcome.error;
  const isOvertaken = code === 'conflict';
  if (!isOvertaken)
    ctx.log.warn("failed to write an autoscaler's new replica count", { key, code, why: message });
  scheduleSync(key, isOvertaken ? CONFLICT_RETRY_MS : SYNC_INTERVAL_MS, ctx);
}

const autoscalerActor: Actor<AutoscalerMessage, AutoscalerState, AutoscalerArguments> = {
  start,
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'changed': {
        const keys = [...state.changed];
        state.changed.clear();
        for (const key of keys) startSync(state, key, ctx);
        return state;
      }
      case 'reconcile':
        startSync(state, message.key, ctx);
        return state;
      case 'measured':
        decide(state, message.key, message.measured, ctx);
        return state;
      case 'written':
        written(state, message, ctx);
        return state;
      default:
        return unreachable(message);
    }
  },
  stopped: (state) => state.unsubscribe(),
};

/** The duty that scales workloads. No peer takes it while there are no autoscalers. */
export const autoscalerDuty = (
  objects: Objects,
  usage: UsageCollection,
  records: Pick<StoreView, 'get'>,
  sources: MetricSourceDependencies,
): DutyDefinition => ({
  name: NAME,
  writes: {
    HorizontalPodAutoscaler: ['update-status'],
    Deployment: ['update'],
    ReplicaSet: ['update'],
    StatefulSet: ['update'],
    ReplicationController: ['update'],
    custom: ['update'],
  },
  need: {
    exists: () => objects.view.list('HorizontalPodAutoscaler').length > 0,
    watch: (changed) =>
      objects.view.watch(['HorizontalPodAutoscaler'], ({ previous }) => {
        if (previous === undefined) changed();
      }),
  },
  spawn: (spawn, lock) =>
    spawn(
      workName(NAME, lock),
      autoscalerActor,
      { objects, usage, sources, records, lock },
      WORK_SUPERVISION,
    ),
});
