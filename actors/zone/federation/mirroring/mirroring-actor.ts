// The mirroring duty: keeps one change stream open to each reachable zone that shares a namespace with this zone.
//
//   a zone is reachable --open--> mirroring --stream breaks--> growing backoff --> open again

import type { Store } from '../../../../consensus/index.ts';
import { talkOver } from '../../../../mesh/index.ts';
import type { Ties } from '../../../../mesh/index.ts';
import type { Actor, Context, Result } from '../../../../runtime/index.ts';
import type { ObjectChange, Objects } from '../../../objects/objects.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import { RUNS_ONCE } from '../../../objects/federation/mirrored-kinds.ts';
import { charterKey } from '../../../objects/federation/charter.ts';
import { originKey } from '../../../objects/federation/mirror-origins.ts';
import type { DutyDefinition, Fence } from '../../duties/duty.ts';
import { WORK_SUPERVISION, workName } from '../../duties/duty.ts';
import { whileTied } from '../while-federated.ts';
import type { FollowHeader } from './change-stream.ts';
import { coveredOf, placeOf } from './stream-cursor.ts';
import { followZone } from './subscriber.ts';
import type { WriteLate } from './write-replay.ts';
import { leaveNamespaces } from './mirror-removal.ts';
import { refuseCopying } from './record-rules.ts';
import { sharedWith } from './published-keys.ts';
import { FOLLOWING_DUTY } from './mirror-writer.ts';

const FIRST_PAUSE_MS = 250;
const LAST_PAUSE_MS = 30_000;

export interface FollowingParts {
  readonly store: Store;
  readonly objects: Objects;
  readonly ties: Pick<Ties, 'zones' | 'onZones' | 'open'>;
  readonly writeLate: WriteLate;
}

interface FollowingArguments extends FollowingParts {
  readonly fence: Fence;
}

type FollowingMessage =
  | { readonly type: 'look' }
  | { readonly type: 'deleted' }
  | { readonly type: 'left'; readonly outcome: Result<unknown> }
  | { readonly type: 'ended'; readonly zone: string; readonly outcome: Result<unknown> };

interface Followed {
  /** Ends the stream. */
  readonly stop: () => void;
}

interface FollowingState extends FollowingArguments {
  /** The streams by zone. */
  readonly followed: Map<string, Followed>;
  /** The number of consecutive failures, by zone. */
  readonly failures: Map<string, number>;
  /** The version of the charter under which the streams were opened. */
  charter: number;
  isLeaving: boolean;
  /** Whether another cleanup became due while one was running. */
  isLeaveDue: boolean;
  readonly unsubscribe: () => void;
}

type Doing = Context<FollowingMessage>;

const LOOK: FollowingMessage = { type: 'look' };

function open(state: FollowingState, zone: string, ctx: Doing): void {
  const { store, ties } = state;
  const header: FollowHeader = {
    type: 'follow',
    place: placeOf(store.view, zone),
    covered: coveredOf(store.view, zone),
  };
  let isStopped = false;
  let end = (): void => undefined;
  state.followed.set(zone, {
    stop: () => {
      isStopped = true;
      end();
    },
  });
  ctx.run(
    async () => {
      const opened = await ties.open(zone, 'follow', header);
      if (!opened.ok) throw opened.error;
      const stream = opened.value;
      end = () => stream.destroy();
      try {
        const parts = { ...state, clock: ctx.clock, log: ctx.log };
        if (!isStopped) await followZone(parts, zone, talkOver(stream));
      } finally {
        stream.destroy();
      }
    },
    (outcome) => ({ type: 'ended', zone, outcome }),
  );
}

function look(state: FollowingState, ctx: Doing): void {
  const { store, ties, followed } = state;
  const charter = store.view.get(charterKey)?.modRevision ?? 0;
  if (charter !== state.charter) {
    // The charter determines what is published and accepted, so the streams are reopened.
    for (const { stop } of followed.values()) stop();
    state.charter = charter;
    leave(state, ctx);
  }
  for (const { name, isHeard } of ties.zones()) {
    const isShared = sharedWith(store.view, name).size > 0;
    if (!isHeard || !isShared) followed.get(name)?.stop();
    else if (!followed.has(name)) open(state, name, ctx);
  }
}

/** Whether records remain of a deleted object: mirroring removes them only for what it deletes itself. */
const leavesRecords = ({ store }: FollowingParts, { key, object }: ObjectChange): boolean =>
  object === undefined &&
  (key.kind === 'Namespace' || store.view.get(originKey(storeKey(key))) !== undefined);

/** Removes the mirrors of namespaces that this zone no longer has, and deletes stale records. */
function leave(state: FollowingState, ctx: Doing): void {
  state.isLeaveDue = state.isLeaving;
  if (state.isLeaving) return;
  state.isLeaving = true;
  ctx.run(
    () => leaveNamespaces({ ...state, clock: ctx.clock }),
    (outcome) => ({ type: 'left', outcome }),
  );
}

function again(state: FollowingState, name: string, outcome: Result<unknown>, ctx: Doing): void {
  const failures = outcome.ok ? 0 : (state.failures.get(name) ?? 0) + 1;
  state.failures.set(name, failures);
  const pauseMs = Math.min(FIRST_PAUSE_MS * 2 ** Math.min(failures, 10), LAST_PAUSE_MS);
  if (!outcome.ok)
    ctx.log.info('a zone is not followed now', { zone: name, why: outcome.error.message });
  ctx.after(`look ${name}`, Math.ceil(pauseMs * (0.5 + ctx.random.float() / 2)), LOOK);
}

const followingActor: Actor<FollowingMessage, FollowingState, FollowingArguments> = {
  start: (args, ctx) => {
    const { store, ties } = args;
    const tell = (): void => ctx.self.tell(LOOK);
    const stopDeletions = args.objects.view.watch(['Namespace', ...RUNS_ONCE], (change) => {
      if (leavesRecords(args, change)) ctx.self.tell({ type: 'deleted' });
    });
    const stops = [whileTied(store).watch(tell), ties.onZones(tell), stopDeletions];
    tell();
    return {
      ...args,
      followed: new Map(),
      failures: new Map(),
      charter: -1,
      isLeaving: false,
      isLeaveDue: false,
      unsubscribe: () => stops.forEach((stop) => stop()),
    };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'ended') {
      state.followed.delete(message.zone);
      again(state, message.zone, message.outcome, ctx);
    } else if (message.type === 'left') {
      state.isLeaving = false;
      if (!message.outcome.ok) {
        state.charter = -1;
        again(state, '', message.outcome, ctx);
      } else if (state.isLeaveDue) leave(state, ctx);
    } else if (message.type === 'deleted') leave(state, ctx);
    else look(state, ctx);
    return state;
  },
  stopped: ({ followed, unsubscribe }) => {
    unsubscribe();
    for (const { stop } of followed.values()) stop();
  },
};

export const followingDuty = (parts: FollowingParts): DutyDefinition => ({
  name: FOLLOWING_DUTY,
  writes: { all: ['create', 'update', 'delete'] },
  refuse: refuseCopying,
  need: whileTied(parts.store),
  spawn: (spawn, fence) =>
    spawn(workName(FOLLOWING_DUTY, fence), followingActor, { ...parts, fence }, WORK_SUPERVISION),
});
