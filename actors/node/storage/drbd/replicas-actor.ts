// The actor that reconciles this machine's DRBD volume replicas: reads the devices and the store, executes each
// volume's next step, and repeats.
//
//   observe --> one step for each volume, concurrently --> observe
//     ^ a second has passed, the store has changed, or a pod starts or ends

import { prefixEnd, watchAlways, type Store } from '../../../../consensus/index.ts';
import { failed, ok, SkeinError, unreachable } from '../../../../runtime/index.ts';
import type { Actor, Context, Result } from '../../../../runtime/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import { decide, lostIn } from '../../../objects/storage/replica-decisions.ts';
import type { ReplicaDecision } from '../../../objects/storage/replica-decisions.ts';
import {
  allVolumeReplicas,
  volumeReplicasKey,
  VOLUME_REPLICAS_PREFIX,
  encodeVolumeReplicas,
  unchangedVolumeReplicas,
  type ReadVolumeReplicas,
} from '../../../objects/storage/volume-replicas.ts';
import type { ReplicaDevices, DeviceStep, MachineReplicas } from './replica-devices.ts';
import { nextStep, type ReplicaStep } from './replica-steps.ts';
import {
  findReplica,
  freshWork,
  DECISION_AFTER_STEP,
  needsOf,
  noteOutcome,
} from './replica-state.ts';
import type { FoundReplica, Settle, DesiredAttachment, ReplicaWork } from './replica-state.ts';
import { publishCapability, republishAddress } from './node-capability.ts';

export interface ReplicasArgs {
  readonly node: string;
  readonly store: Pick<Store, 'view' | 'watch' | 'transact' | 'barrier'>;
  readonly objects: Objects;
  readonly devices: Omit<ReplicaDevices, 'trash'>;
}

interface Seen {
  readonly records: ReadonlyMap<string, ReadVolumeReplicas>;
  readonly machine: MachineReplicas;
}

export type ReplicasMessage =
  | { readonly type: 'reconcile' }
  | { readonly type: 'reconciled'; readonly seen: Result<Seen> }
  | {
      readonly type: 'set-desired';
      readonly volume: string;
      readonly desired: DesiredAttachment;
      readonly settle: Settle;
    }
  | {
      readonly type: 'done';
      readonly volume: string;
      readonly step: ReplicaStep;
      /** The revision at which a decision was committed. */
      readonly outcome: Result<number | undefined>;
    }
  /** This machine is leaving the zone: `settle` is called once all of its replicas are removed. */
  | { readonly type: 'leave'; readonly settle: Settle }
  | { readonly type: 'ask-machine' }
  | { readonly type: 'node-changed' }
  | { readonly type: 'able'; readonly missing: Result<string | undefined> };

interface State {
  readonly args: ReplicasArgs;
  readonly works: Map<string, ReplicaWork>;
  isReconciling: boolean;
  /** What this machine lacks; undefined if it can hold replicas. */
  missing: string | undefined;
  /** Set once this machine is leaving the zone. */
  leaving: Settle | undefined;
  readonly stop: () => void;
}

type ActorContext = Context<ReplicasMessage>;

/** The poll interval while a pod uses or waits for a volume. Its writes can be suspended unnoticed for this long. */
const BUSY_POLL_INTERVAL_MS = 250;
const IDLE_POLL_INTERVAL_MS = 2_000;
const CAPABILITY_CHECK_INTERVAL_MS = 60_000;
/** After this time a pod's request fails with the reason for the wait, and the pod retries. */
const REQUEST_TIMEOUT_MS = 40_000;
const BARRIER_TIMEOUT_MS = 2_000;

/** These steps must not be decided from a stale read of the store. */
const NEEDS_FRESH_READ: ReadonlySet<ReplicaStep['type']> = new Set([
  'remove',
  'make',
  'clone',
  'cut-off',
]);
/** These are logged, because they change what happens when a machine dies. */
const LOGGED_STEPS: ReadonlySet<string> = new Set([
  'alone',
  'complete',
  'behind',
  'cut-off',
  'make',
  'clone',
  'extend',
]);

export const replicasActor: Actor<ReplicasMessage, State, ReplicasArgs> = {
  start: (args, ctx) => {
    const observe = (): void => ctx.self.tell({ type: 'reconcile' });
    const stopStore = watchAlways(
      args.store,
      VOLUME_REPLICAS_PREFIX,
      prefixEnd(VOLUME_REPLICAS_PREFIX),
      {
        events: observe,
        skipped: observe,
      },
    );
    const stopNode = args.objects.view.watch(['Node'], ({ key }) => {
      if (key.name === args.node) ctx.self.tell({ type: 'node-changed' });
    });
    const stop = (): void => [stopStore, stopNode].forEach((one) => one());
    ctx.self.tell({ type: 'ask-machine' });
    const missing = 'its peer is starting';
    return { args, works: new Map(), isReconciling: false, missing, leaving: undefined, stop };
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'reconcile':
        observe(state, ctx);
        return state;
      case 'reconciled':
        state.isReconciling = false;
        handleObserved(state, message.seen, ctx);
        return state;
      case 'set-desired': {
        const work = workOn(state, message.volume);
        if (message.desired !== work.desired) {
          const why = 'superseded by a conflicting attach or detach for another pod';
          for (const { settle } of work.waiting) settle(failed(new SkeinError('conflict', why)));
          work.waiting = [];
        }
        work.desired = message.desired;
        const untilMs = ctx.clock.monotonicMs() + REQUEST_TIMEOUT_MS;
        work.waiting = [...work.waiting, { settle: message.settle, untilMs }];
        if (state.missing !== undefined) refuseAll(state);
        observe(state, ctx);
        return state;
      }
      case 'done':
        done(state, message, ctx);
        return state;
      case 'leave':
        state.leaving = message.settle;
        // Without any, there is nothing to wait for.
        if (state.missing === undefined) observe(state, ctx);
        else message.settle(ok(undefined));
        return state;
      case 'ask-machine': {
        const { devices } = state.args;
        ctx.run(
          async () => {
            const missing = await devices.missing();
            const canClone = missing === undefined && (await devices.canClone());
            const address = devices.address();
            const published = await publishCapability(
              { ...state.args, address },
              { missing, canClone },
            );
            return published.ok ? ok(missing) : published;
          },
          (missing) => ({ type: 'able', missing }),
        );
        return state;
      }
      case 'node-changed':
        // A conflict means another change of the Node, which repeats this.
        ctx.run(
          () => republishAddress(state.args),
          () => ({ type: 'reconcile' }),
        );
        return state;
      case 'able': {
        const { missing } = message;
        if (missing.ok) state.missing = missing.value;
        if (!missing.ok || state.missing !== undefined) {
          ctx.after('machine', missing.ok ? CAPABILITY_CHECK_INTERVAL_MS : BARRIER_TIMEOUT_MS, {
            type: 'ask-machine',
          });
        }
        observe(state, ctx);
        return state;
      }
      default:
        return unreachable(message);
    }
  },
  stopped: ({ works, stop }) => {
    stop();
    const why = new SkeinError('unavailable', 'the volume replica actor is restarting');
    for (const { waiting } of works.values()) for (const { settle } of waiting) settle(failed(why));
  },
};

function workOn({ works }: State, volume: string): ReplicaWork {
  return works.getOrInsertComputed(volume, () => freshWork());
}

function refuseAll({ works, missing }: State): void {
  const why = new SkeinError(
    'unavailable',
    `this machine cannot store volume replicas: ${missing}`,
  );
  for (const work of works.values()) {
    for (const { settle } of work.waiting) settle(failed(why));
    work.waiting = [];
  }
}

function observe(state: State, ctx: ActorContext): void {
  if (state.isReconciling || state.missing !== undefined) return;
  state.isReconciling = true;
  const { store, devices } = state.args;
  ctx.run(
    async (): Promise<Seen> => {
      // Read before the devices, so that a decision based on both fails if the record has changed since.
      const records = allVolumeReplicas(store.view);
      const machine = await devices.inspect();
      if (!machine.ok) throw machine.error;
      return { records, machine: machine.value };
    },
    (seen) => ({ type: 'reconciled', seen }),
  );
}

function handleObserved(state: State, seen: Result<Seen>, ctx: ActorContext): void {
  if (!seen.ok) {
    ctx.log.warn('failed to read the state of the local volume replicas', {
      why: seen.error.message,
    });
    ctx.after('reconcile', IDLE_POLL_INTERVAL_MS, { type: 'reconcile' });
    return;
  }
  const { records, machine } = seen.value;
  const { node } = state.args;
  const own = [...records].flatMap(([volume, { replicas }]) =>
    replicas.copies.some((replica) => replica.node === node) ? [volume] : [],
  );
  const volumes = new Set([
    ...own,
    ...machine.files.map(({ volume }) => volume),
    ...state.works.keys(),
  ]);
  let isInUse = false;
  for (const volume of volumes) {
    const work = workOn(state, volume);
    const found = findReplica(volume, records, machine);
    isInUse ||= found.observed.device?.role === 'Primary' || work.waiting.length > 0;
    if (!work.isBusy) advance(state, found, work, ctx);
    const isOver = found.read === undefined && found.observed.made.length === 0;
    if (isOver && !work.isBusy && work.waiting.length === 0) state.works.delete(volume);
  }
  if (volumes.size > 0)
    ctx.after('reconcile', isInUse ? BUSY_POLL_INTERVAL_MS : IDLE_POLL_INTERVAL_MS, {
      type: 'reconcile',
    });
  if (machine.files.length === 0) state.leaving?.(ok(undefined));
}

function advance(
  { args, leaving }: State,
  found: FoundReplica,
  work: ReplicaWork,
  ctx: ActorContext,
): void {
  const { replica, read, observed } = found;
  const { volume } = replica;
  const nowMs = ctx.clock.monotonicMs();
  const { view } = args.objects;
  const needs = {
    ...needsOf(work, args.node, view, lostIn(view, args.store.view), found, nowMs),
    isLeaving: leaving !== undefined,
  };
  const step = nextStep(read?.replicas, args.node, observed, needs);
  if (step.type === 'rest') work.why = step.why;
  if (step.type === 'rest' && step.why === undefined) settleAll(work, ok(undefined));
  const late = work.waiting.filter(({ untilMs }) => untilMs <= nowMs);
  work.waiting = work.waiting.filter(({ untilMs }) => untilMs > nowMs);
  const why = new SkeinError('unavailable', work.why ?? 'its replicas are being set up');
  for (const { settle } of late) settle(failed(why));
  if (step.type === 'rest') return;
  work.isBusy = true;
  ctx.run(
    (): Promise<Result<number | undefined>> =>
      step.type === 'decide' ? propose(args, found, step.decision) : act(args, found, step),
    (outcome) => ({ type: 'done', volume, step, outcome }),
  );
}

function done(
  state: State,
  { volume, step, outcome }: Extract<ReplicasMessage, { type: 'done' }>,
  ctx: ActorContext,
): void {
  const work = workOn(state, volume);
  work.isBusy = false;
  const what = step.type === 'decide' ? step.decision : step.type;
  noteOutcome(work, step, outcome);
  if (!outcome.ok) {
    // The next reconcile is soon enough for a retry.
    work.why = outcome.error.message;
    ctx.log.debug('a step for a volume replica failed; retrying', {
      volume,
      step: what,
      why: work.why,
    });
    return;
  }
  if (LOGGED_STEPS.has(what))
    ctx.log.info('a volume replica has changed state', { volume, step: what });
  observe(state, ctx);
}

function settleAll(work: ReplicaWork, outcome: Result<void>): void {
  for (const { settle } of work.waiting) settle(outcome);
  work.waiting = [];
}

async function propose(
  { store, objects, node }: ReplicasArgs,
  { replica: { volume }, read }: FoundReplica,
  decision: ReplicaDecision,
): Promise<Result<number>> {
  const next = decide(decision, read!.replicas, node, lostIn(objects.view, store.view));
  if (!next.ok) return next;
  const written = await store.transact({
    compare: [unchangedVolumeReplicas(volume, read!)],
    success: [
      { type: 'put', key: volumeReplicasKey(volume), value: encodeVolumeReplicas(next.value) },
    ],
  });
  if (!written.ok) return written;
  if (written.value.succeeded) return ok(written.value.revision);
  return failed(new SkeinError('conflict', 'the replica record was changed concurrently'));
}

async function act(
  args: ReplicasArgs,
  found: FoundReplica,
  step: DeviceStep,
): Promise<Result<number | undefined>> {
  const { store, devices } = args;
  const { replica, read } = found;
  if (NEEDS_FRESH_READ.has(step.type)) {
    const current = await store.barrier(BARRIER_TIMEOUT_MS);
    if (!current.ok) return current;
    // The data is also kept if the volume's record exists but only a later release can read it.
    if (store.view.get(volumeReplicasKey(replica.volume))?.modRevision !== read?.revision) {
      return failed(new SkeinError('conflict', 'the replica record has changed since it was read'));
    }
  }
  const done = await devices.act(replica, step);
  if (!done.ok) {
    // Recorded once, so that the claim can show why it does not grow.
    const isFull = step.type === 'enlarge' && done.error.code === 'too-large';
    if (isFull && read?.replicas.full?.includes(args.node) !== true)
      await propose(args, found, 'full');
    return done;
  }
  const decision = DECISION_AFTER_STEP[step.type];
  return decision === undefined ? ok(undefined) : propose(args, found, decision);
}
