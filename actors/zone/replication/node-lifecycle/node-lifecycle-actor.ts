// Writes which nodes are lost and which are back. The zone's leader does it itself, since it cannot wait for a duty.

import type { Store } from '../../../../consensus/index.ts';
import type { Mesh } from '../../../../mesh/index.ts';
import { unreachable, type Actor, type Context, type Result } from '../../../../runtime/index.ts';
import { dutiesHeldBy } from '../../duties/duty.ts';
import { noteWrites } from '../../duties/event-notes.ts';
import { changesNodeStatus, peerOfNode } from '../../../objects/node-member.ts';
import type { Objects, ObjectWrite } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { AWAITED, evictedNode, lostNode, returnedNode } from './node-health.ts';
import { evaluateNodes, type NodeCase, type NodeVerdict } from './node-updates.ts';

/** A node counts as lost if a new leader has led for this long without any information about the node's peer. */
export const UNKNOWN_GRACE_MS = 10_000;
/**
 * A leader without contact to its quorum for longer than this makes no decisions, since it may be partitioned itself.
 */
export const STALE_LIMIT_MS = 1_500;
const RETRY_MS = 250;
/** The most Nodes that are being written at once. The others follow as these writes finish. */
const WRITING_LIMIT = 64;
const SOURCE = 'node-lifecycle';

export interface NodeLifecycleArguments {
  readonly store: Store;
  readonly objects: Objects;
  readonly mesh: Pick<Mesh, 'memberNamed' | 'members' | 'onMember'>;
  /** A Node that no peer has registered is left as it is. By default it counts as lost. */
  readonly sparesForeignNodes?: boolean;
}

export type NodeLifecycleMessage =
  | { readonly type: 'reconcile' }
  | { readonly type: 'written'; readonly node: string; readonly outcome: Result<unknown> };

interface NodeLifecycleState {
  readonly args: NodeLifecycleArguments;
  /** Since when this peer has been the leader, by the monotonic clock. */
  readonly leadsSinceMs: number | undefined;
  /** Decisions that are being written to the log. */
  readonly writing: ReadonlyMap<string, NodeVerdict>;
  /** How many lost nodes keep their pods for now. */
  readonly held: number;
  /** Requests a check. A check reads all Nodes, so many requests in a row cause only one. */
  readonly wake: () => void;
  readonly awake: () => void;
  readonly unsubscribe: () => void;
}

type NodeLifecycleContext = Context<NodeLifecycleMessage>;

const NOTES: Readonly<Record<NodeVerdict, readonly [string, string, (name: string) => string]>> = {
  lose: ['Warning', 'NodeNotReady', (name) => `Node ${name} is lost`],
  hold: [
    'Warning',
    'NodeNotReady',
    (name) =>
      `Node ${name} is lost along with many others: the replacement of its pods is rate-limited`,
  ],
  await: ['Normal', 'NodeNotReady', (name) => `Node ${name} is restarting: its pods stay for now`],
  evict: [
    'Normal',
    'NodeEviction',
    (name) => `Node ${name} is still lost: its pods are being replaced`,
  ],
  return: ['Normal', 'NodeReady', (name) => `Node ${name} is back`],
};

function nodeAfter(node: Stored<'Node'>, verdict: NodeVerdict, nowMs: number): Stored<'Node'> {
  switch (verdict) {
    case 'lose':
      return lostNode(node, nowMs, true);
    case 'hold':
      return lostNode(node, nowMs, false);
    case 'await':
      return lostNode(node, nowMs, false, AWAITED);
    case 'evict':
      return evictedNode(node, nowMs);
    case 'return':
      return returnedNode(node, nowMs);
  }
}

function write(
  state: NodeLifecycleState,
  node: Stored<'Node'>,
  verdict: NodeVerdict,
  peer: string | undefined,
  ctx: NodeLifecycleContext,
): void {
  const { objects, store } = state.args;
  const moment = { nowMs: ctx.clock.wallMs(), random: ctx.random };
  const name = node.metadata.name;
  const object = nodeAfter(node, verdict, moment.nowMs);
  const [type, reason, sentence] = NOTES[verdict];
  const note = { type: type as 'Normal' | 'Warning', reason, message: sentence(name) };
  const writes: ObjectWrite[] = [
    { type: 'update', kind: 'Node', object },
    ...noteWrites(objects.view, [{ kind: 'Node', about: node, ...note }], SOURCE, moment),
  ];
  // The duties of a lost peer are released with the same write, so that others can take them at once.
  const isLoss = verdict === 'lose' || verdict === 'hold' || verdict === 'await';
  const locks = isLoss && peer !== undefined ? dutiesHeldBy(store.view, peer) : [];
  const also = {
    compare: locks.map(({ key, createRevision }) => ({
      target: 'create' as const,
      key,
      is: '=' as const,
      to: createRevision,
    })),
    success: locks.map(({ key }) => ({ type: 'delete' as const, key })),
  };
  ctx.log.info(note.message, { node: name, duties: locks.length });
  ctx.run(
    () => objects.write(writes, also, { type: 'leader' }),
    (outcome) => ({ type: 'written', node: name, outcome }),
  );
}

function checkNodes(state: NodeLifecycleState, ctx: NodeLifecycleContext): NodeLifecycleState {
  const { store } = state.args;
  const status = store.status();
  if (status.role !== 'leader') return { ...state, leadsSinceMs: undefined };
  const nowMs = ctx.clock.monotonicMs();
  const leadsSinceMs = state.leadsSinceMs ?? nowMs;
  if (status.staleMs > STALE_LIMIT_MS) {
    ctx.after('retry', RETRY_MS, { type: 'reconcile' });
    return { ...state, leadsSinceMs };
  }
  const isSettled = nowMs - leadsSinceMs >= UNKNOWN_GRACE_MS;
  if (!isSettled) {
    ctx.after('settled', UNKNOWN_GRACE_MS - (nowMs - leadsSinceMs), { type: 'reconcile' });
  }
  return evaluateAll({ ...state, leadsSinceMs }, isSettled, ctx);
}

/** `isSettled` is true when this leader has led for long enough to know which peers are missing. */
function evaluateAll(
  state: NodeLifecycleState,
  isSettled: boolean,
  ctx: NodeLifecycleContext,
): NodeLifecycleState {
  const { objects, mesh, sparesForeignNodes = false } = state.args;
  const nodes = objects.view
    .list('Node')
    .filter((node) => !sparesForeignNodes || peerOfNode(node) !== undefined);
  const cases = nodes.map((node): NodeCase => {
    const name = node.metadata.name;
    const member = mesh.memberNamed(name);
    const status = member?.status ?? (isSettled ? 'unknown' : undefined);
    const { returnsWithinMs } = member?.facts ?? {};
    return { node, status, returnsWithinMs, onItsWay: state.writing.get(name) };
  });
  const { verdicts, held, retryAfterMs } = evaluateNodes(cases, ctx.clock.wallMs());
  if (retryAfterMs !== undefined) ctx.after('turn', retryAfterMs, { type: 'reconcile' });
  const writing = new Map(state.writing);
  for (const { node, verdict } of verdicts.slice(0, WRITING_LIMIT - writing.size)) {
    const name = node.metadata.name;
    write(state, node, verdict, mesh.memberNamed(name)?.peer, ctx);
    writing.set(name, verdict);
  }
  logHeld(state.held, held, ctx);
  return { ...state, held, writing };
}

function logHeld(before: number, held: number, ctx: NodeLifecycleContext): void {
  if (held > 0 && before === 0) {
    ctx.log.warn('many nodes were lost at once; rate-limiting the replacement of their pods', {
      held,
    });
  } else if (held === 0 && before > 0) {
    ctx.log.info('the replacement of pods on lost nodes is no longer rate-limited');
  }
}

/** Runs on every peer, but acts only while the peer is the Raft leader. */
export const nodeLifecycleActor: Actor<
  NodeLifecycleMessage,
  NodeLifecycleState,
  NodeLifecycleArguments
> = {
  start: (args, ctx) => {
    let isAwake = false;
    const wake = (): void => {
      if (!isAwake) ctx.self.tell({ type: 'reconcile' });
      isAwake = true;
    };
    const stops = [
      args.store.onStatus(wake),
      args.mesh.onMember((event) => {
        if (changesNodeStatus(event)) wake();
      }),
      args.objects.view.watch(['Node'], ({ object, previous }) => {
        // A node may be registered after its peer was lost. Mere status updates need no check.
        if (object !== undefined && previous === undefined) wake();
      }),
    ];
    wake();
    return {
      args,
      leadsSinceMs: undefined,
      writing: new Map(),
      held: 0,
      wake,
      awake: () => void (isAwake = false),
      unsubscribe: () => stops.forEach((stop) => stop()),
    };
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'reconcile':
        state.awake();
        ctx.endTurn();
        return checkNodes(state, ctx);
      case 'written': {
        const { outcome } = message;
        const writing = new Map(state.writing);
        writing.delete(message.node);
        const next = { ...state, writing };
        if (outcome.ok) {
          state.wake();
          return next;
        }
        const { code, message: error } = outcome.error;
        ctx.log.warn('failed to write the health of a node', {
          node: message.node,
          code,
          why: error,
        });
        ctx.after('retry', RETRY_MS, { type: 'reconcile' });
        return next;
      }
      default:
        return unreachable(message);
    }
  },
  stopped: (state) => state.unsubscribe(),
};
