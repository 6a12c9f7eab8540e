// Notifies receivers when this peer has no quorum, in which case no peer can hold a duty. Runs on every peer.
//
//   quorum --30 s without one--> waits for its turn --no reachable peer has notified--> notifies --quorum--> resolved
//                                   '--another peer has--> stays quiet for as long as that peer is reachable
//
// Peers that are cut off from each other each send the alert, which is better than not at all.

import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import type { Actor, Context, Result } from '../../../runtime/index.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { rendezvousOrder } from '../duties/placement.ts';
import { idOf, type Alert } from './alert.ts';
import { notificationOf, type AlertNotification } from './notification.ts';
import { receiverOf } from './receivers/receiver.ts';
import { backoffAfter, type ReceiverBackoff } from './receivers/retry-backoff.ts';
import { ALERTMANAGER_INTERVAL_MS } from './alertmanager-repeats.ts';
import type { NotifierWork } from './delivery.ts';

/** Receivers are notified when the quorum has been lost for longer than this. */
export const QUORUM_TIMEOUT_MS = 30_000;
const TURN_MS = 10_000;
const CHECK_INTERVAL_MS = 5_000;

/**
 * The gossiped fact that shows other peers that this peer has sent the no-quorum alert. It disappears when this peer
 * does.
 */
const NOTIFIED_FACT = 'hasToldNoQuorum';

interface WatchArguments extends Pick<NotifierWork, 'source' | 'notify'> {
  readonly store: Pick<Store, 'status'>;
  readonly view: Pick<ObjectView, 'get' | 'list' | 'watch'>;
  readonly mesh: Pick<Mesh, 'member' | 'members' | 'self' | 'setFacts'>;
}

type WatchMessage =
  | { readonly type: 'poll' }
  | { readonly type: 'told'; readonly receiver: string; readonly outcome: Result<void> };

interface WatchState {
  readonly args: WatchArguments;
  /** Since when every check has found no quorum. */
  sinceMs: number | undefined;
  /** The alert that this peer has begun to send, until it is resolved. */
  alert: Alert | undefined;
  readonly told: Set<string>;
  readonly busy: Set<string>;
  readonly rests: Map<string, ReceiverBackoff>;
  readonly stop: () => void;
}

/** How much longer than the common timeout this peer waits for other peers to send the alert. */
export const turnMs = (self: string, reached: readonly string[]): number =>
  rendezvousOrder('no-quorum', reached).indexOf(self) * TURN_MS;

/** The alert of a peer that has no quorum. */
export function quorumAlert(
  { mesh, store }: Pick<WatchArguments, 'store'> & { readonly mesh: Pick<Mesh, 'member' | 'self'> },
  sinceMs: number,
  nowMs: number,
): Alert {
  const nameOf = (peer: string): string => mesh.member(peer)?.facts.name ?? peer;
  const { voters } = store.status();
  const missing = voters.filter((peer) => mesh.member(peer)?.status !== 'alive').map(nameOf);
  const self = nameOf(mesh.self);
  const reachable = voters.length - missing.length;
  return {
    rule: 'no-quorum',
    severity: 'critical',
    kind: 'Zone',
    namespace: '',
    name: self,
    machines: missing,
    title: `Nothing can be changed: ${self} has lost quorum`,
    why: `${reachable} of ${voters.length} voters are reachable${missing.length === 0 ? '' : `; unreachable: ${missing.join(', ')}`}. Running pods keep running, but lost pods are not replaced`,
    remedy: `Start ${missing.length === 0 ? 'the other voters' : missing.join(', ')}, or fix the network. If most voters are permanently lost, run on each survivor: systemctl stop skein; skein recover --dry-run`,
    sinceMs,
    firedAtMs: nowMs,
  };
}

function checkQuorum(state: WatchState, ctx: Context<WatchMessage>): void {
  const { mesh, store, view } = state.args;
  if (view.list('AlertReceiver').length === 0) return;
  ctx.after('poll', CHECK_INTERVAL_MS, { type: 'poll' });
  const nowMs = ctx.clock.monotonicMs();
  if (store.status().staleMs < QUORUM_TIMEOUT_MS) {
    state.sinceMs = undefined;
    if (state.alert !== undefined) end(state, ctx);
    return;
  }
  // After a machine was suspended, or a peer has just started, the peer must first observe the lack of quorum for a
  // while.
  state.sinceMs ??= nowMs;
  if (state.alert === undefined) {
    const here = mesh.members().filter(({ status, facts }) => status === 'alive' && !facts.isLight);
    const reached = here.map(({ peer }) => peer);
    const others = here.filter(({ peer }) => peer !== mesh.self);
    if (others.some(({ facts }) => facts[NOTIFIED_FACT] === true)) return;
    if (nowMs - state.sinceMs < CHECK_INTERVAL_MS + turnMs(mesh.self, reached)) return;
    const wallMs = ctx.clock.wallMs();
    state.alert = quorumAlert(
      state.args,
      wallMs - (nowMs - state.sinceMs) - QUORUM_TIMEOUT_MS,
      wallMs,
    );
    mesh.setFacts({ [NOTIFIED_FACT]: true });
  }
  notifyAll(state, ctx);
}

function noticeFor(
  { args }: WatchState,
  alert: Alert,
  isOver: boolean,
  nowMs: number,
): AlertNotification {
  const id = idOf(alert);
  const group = 'no-quorum/';
  const firing = isOver ? [] : [{ id, alert, followers: [], severity: alert.severity }];
  const over = isOver ? [{ id, alert }] : [];
  return notificationOf({ receiver: '', group, firing, over, known: [] }, args.source(), [], nowMs);
}

function notifyAll(state: WatchState, ctx: Context<WatchMessage>): void {
  const { args, told, busy, rests, alert } = state;
  const nowMs = ctx.clock.monotonicMs();
  for (const object of args.view.list('AlertReceiver')) {
    const { name } = object.metadata;
    const isResting = (rests.get(name)?.untilMs ?? 0) > nowMs;
    const type = object.spec?.type;
    const isDone = type === 'heartbeat' || (told.has(name) && type !== 'alertmanager');
    if (isDone || busy.has(name) || isResting) continue;
    busy.add(name);
    const notice = noticeFor(state, alert!, false, ctx.clock.wallMs());
    ctx.run(
      async (signal) => {
        const receiver = receiverOf(object, args.view);
        return receiver.ok ? args.notify(receiver.value, notice, signal) : receiver;
      },
      (outcome) => ({ type: 'told', receiver: name, outcome }),
    );
  }
}

/**
 * Sends the resolved notification to the receivers that got the alert, on a best-effort basis. With the quorum
 * restored, the alert duties take over again.
 */
function end(state: WatchState, ctx: Context<WatchMessage>): void {
  const { args, told, rests } = state;
  const notice = noticeFor(state, state.alert!, true, ctx.clock.wallMs());
  for (const name of told) {
    const object = args.view.get('AlertReceiver', '', name);
    const receiver = object && receiverOf(object, args.view);
    if (receiver?.ok !== true) continue;
    ctx.run(
      (signal) => args.notify(receiver.value, notice, signal),
      (outcome) => ({ type: 'told', receiver: '', outcome }),
    );
  }
  state.alert = undefined;
  told.clear();
  rests.clear();
  args.mesh.setFacts({ [NOTIFIED_FACT]: undefined });
}

export const quorumWatchActor: Actor<WatchMessage, WatchState, WatchArguments> = {
  start: (args, ctx) => {
    const wake = (): void => ctx.self.tell({ type: 'poll' });
    const stop = args.view.watch(['AlertReceiver'], wake);
    wake();
    const notified = new Set<string>();
    const busy = new Set<string>();
    return {
      args,
      sinceMs: undefined,
      alert: undefined,
      told: notified,
      busy,
      rests: new Map(),
      stop,
    };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'poll') {
      checkQuorum(state, ctx);
      return state;
    }
    const { receiver, outcome } = message;
    state.busy.delete(receiver);
    if (state.alert === undefined || receiver === '') return state;
    if (outcome.ok) {
      state.told.add(receiver);
      const untilMs = ctx.clock.monotonicMs() + ALERTMANAGER_INTERVAL_MS;
      state.rests.set(receiver, { failures: 0, untilMs });
      return state;
    }
    const rest = backoffAfter(state.rests.get(receiver), ctx.clock.monotonicMs(), outcome.error);
    state.rests.set(receiver, rest);
    return state;
  },
  stopped: ({ stop }) => stop(),
};
