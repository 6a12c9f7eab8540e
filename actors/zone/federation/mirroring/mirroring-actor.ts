// The mirroring duty: keeps one change stream open to each reachable zone that shares a namespace with this zone.
//
//   a zone is reachable --open--> mirroring --stream breaks--> growing backoff --> open again

import { prefixEnd, watchAlways, watchPrefix, type Store } from '../../../../consensus/index.ts';
import { openMessageStream, type FederationLinks } from '../../../../mesh/index.ts';
import {
  ok,
  spawnLoop,
  type Actor,
  type Context,
  type LoopDefinition,
  type ReconcileLoop,
  type Result,
} from '../../../../runtime/index.ts';
import { cursorRecords, syncedNamespacesOf } from '../../../objects/federation/mirror-cursors.ts';
import type { ObjectChange, Objects } from '../../../objects/objects.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import { namespaceOf, RUNS_ONCE } from '../../../objects/federation/mirrored-kinds.ts';
import {
  charterKey,
  charterOf,
  entryIn,
  isPrivate,
  ownZone,
} from '../../../objects/federation/charter.ts';
import { kindsReport } from '../../../objects/federation/optional-kinds.ts';
import { countsPrefix } from '../../../objects/federation/zone-records.ts';
import { originKey } from '../../../objects/federation/mirror-origins.ts';
import { deletionsPrefix } from '../../../objects/federation/record-prefixes.ts';
import {
  WORK_SUPERVISION,
  workName,
  type DutyDefinition,
  type DutyLock,
} from '../../duties/duty.ts';
import { whileFederated } from '../while-federated.ts';
import type { ChangeStreamHeader } from './change-stream.ts';
import { mirrorZone } from './subscriber.ts';
import type { ReplayWrite } from './write-replay.ts';
import { leaveNamespaces } from './mirror-removal.ts';
import { refuseMirroring } from './record-rules.ts';
import { surplusDeletions } from './stale-records.ts';
import { spreadTo } from './published-keys.ts';
import { MIRRORING_DUTY } from './mirror-writer.ts';

const FIRST_RETRY_MS = 250;
const RETRY_LIMIT_MS = 30_000;

export interface MirroringDependencies {
  readonly store: Store;
  readonly objects: Objects;
  readonly federation: Pick<FederationLinks, 'zones' | 'onZones' | 'open'>;
  readonly writeLate: ReplayWrite;
}

interface MirroringArguments extends MirroringDependencies {
  readonly lock: DutyLock;
}

type MirroringMessage =
  | { readonly type: 'reconcile' }
  | {
      readonly type: 'ended';
      readonly zone: string;
      readonly outcome: Result<unknown>;
      readonly lastedMs: number;
    };

interface Subscription {
  /** Ends the stream. */
  readonly stop: () => void;
}

interface MirroringState extends MirroringArguments {
  /** The streams by zone. */
  readonly followed: Map<string, Subscription>;
  /** The number of consecutive failures, by zone. */
  readonly failures: Map<string, number>;
  /** The result of `sharingOf` when the streams were opened. */
  sharing: string;
  readonly cleanup: ReconcileLoop;
  readonly unsubscribe: () => void;
}

type MirroringContext = Context<MirroringMessage>;

const CHECK: MirroringMessage = { type: 'reconcile' };

function open(state: MirroringState, zone: string, ctx: MirroringContext): void {
  const { store, federation } = state;
  const header: ChangeStreamHeader = {
    type: 'follow',
    place: cursorRecords.at(zone).read(store.view),
    covered: syncedNamespacesOf(store.view, zone),
  };
  let isStopped = false;
  let end = (): void => undefined;
  state.followed.set(zone, {
    stop: () => {
      isStopped = true;
      end();
    },
  });
  const openedMs = ctx.clock.monotonicMs();
  ctx.run(
    async () => {
      const opened = await federation.open(zone, 'follow', header);
      if (!opened.ok) throw opened.error;
      const stream = opened.value;
      end = () => stream.destroy();
      try {
        const deps = { ...state, clock: ctx.clock, log: ctx.log };
        if (!isStopped) await mirrorZone(deps, zone, openMessageStream(stream));
      } finally {
        stream.destroy();
      }
    },
    (outcome) => ({
      type: 'ended',
      zone,
      // A stream that this zone has closed has not failed.
      outcome: isStopped ? ok(undefined) : outcome,
      lastedMs: ctx.clock.monotonicMs() - openedMs,
    }),
  );
}

/** What determines the namespaces that are published and accepted: the charter, and the private namespaces. */
function sharingOf(records: Store['view']): string {
  const spread = Object.keys(charterOf(records)?.namespaces ?? {});
  const revision = records.get(charterKey)?.modRevision ?? 0;
  return [revision, ...spread.filter((namespace) => isPrivate(records, namespace))].join();
}

function reconcileStreams(state: MirroringState, ctx: MirroringContext): void {
  const { store, federation, followed } = state;
  const sharing = sharingOf(store.view);
  if (sharing !== state.sharing) {
    for (const { stop } of followed.values()) stop();
    state.sharing = sharing;
    state.cleanup.wake();
  }
  for (const { name, isReachable } of federation.zones()) {
    const isSpread = spreadTo(store.view, name).size > 0;
    if (!isReachable || !isSpread) followed.get(name)?.stop();
    else if (!followed.has(name)) open(state, name, ctx);
  }
}

/**
 * Whether a deleted object has left mirroring records behind. Mirroring removes the records only for objects that it
 * deletes itself.
 */
const leavesRecords = ({ store }: MirroringDependencies, { key, object }: ObjectChange): boolean =>
  object === undefined &&
  (key.kind === 'Namespace' || store.view.get(originKey(storeKey(key))) !== undefined);

/** Removes the mirrors of namespaces that this zone no longer has, and deletes stale records. */
function cleanupLoop(args: MirroringArguments): LoopDefinition {
  const { store, objects } = args;
  const own = countsPrefix(ownZone(store.view) ?? '');
  return {
    watch: ({ wake }) => [
      objects.view.watch(['Namespace', ...RUNS_ONCE], (change) => {
        if (leavesRecords(args, change)) wake();
      }),
      watchAlways(store, own, prefixEnd(own), {
        events: (events) => {
          if (events.some(({ kv }) => kindsReport.namespaceOf(kv.key) !== undefined)) wake();
        },
        skipped: wake,
      }),
      watchPrefix(store, deletionsPrefix, () => {
        if (surplusDeletions(store.view).length > 0) wake();
      }),
    ],
    step: async ({ clock }) => {
      await leaveNamespaces({ ...args, clock });
      return undefined;
    },
  };
}

function scheduleReopening(
  state: MirroringState,
  name: string,
  outcome: Result<unknown>,
  ctx: MirroringContext,
): void {
  const failures = outcome.ok ? 0 : (state.failures.get(name) ?? 0) + 1;
  state.failures.set(name, failures);
  const pauseMs = Math.min(FIRST_RETRY_MS * 2 ** Math.min(failures, 10), RETRY_LIMIT_MS);
  if (!outcome.ok)
    ctx.log.info('mirroring of a zone was interrupted; retrying', {
      zone: name,
      why: outcome.error.message,
    });
  ctx.after(`reconcile ${name}`, Math.ceil(pauseMs * (0.5 + ctx.random.float() / 2)), CHECK);
}

const mirroringActor: Actor<MirroringMessage, MirroringState, MirroringArguments> = {
  start: (args, ctx) => {
    const { store, objects, federation } = args;
    const notify = (): void => ctx.self.tell(CHECK);
    const stops = [
      whileFederated(store).watch(notify),
      federation.onZones(notify),
      objects.view.watch(['Namespace', 'Placement'], ({ key }) => {
        if (entryIn(charterOf(store.view), namespaceOf(key)) !== undefined) notify();
      }),
    ];
    notify();
    return {
      ...args,
      followed: new Map(),
      failures: new Map(),
      sharing: '',
      cleanup: spawnLoop(ctx.spawn, 'cleanup', cleanupLoop(args)),
      unsubscribe: () => stops.forEach((stop) => stop()),
    };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'ended') {
      state.followed.delete(message.zone);
      if (message.lastedMs > RETRY_LIMIT_MS) state.failures.delete(message.zone);
      scheduleReopening(state, message.zone, message.outcome, ctx);
    } else reconcileStreams(state, ctx);
    return state;
  },
  stopped: ({ followed, unsubscribe }) => {
    unsubscribe();
    for (const { stop } of followed.values()) stop();
  },
};

export const mirroringDuty = (deps: MirroringDependencies): DutyDefinition => ({
  name: MIRRORING_DUTY,
  writes: { all: ['create', 'update', 'delete'] },
  refuse: refuseMirroring,
  need: whileFederated(deps.store),
  spawn: (spawn, lock) =>
    spawn(workName(MIRRORING_DUTY, lock), mirroringActor, { ...deps, lock }, WORK_SUPERVISION),
});
