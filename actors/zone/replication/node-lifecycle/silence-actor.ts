// On the leader: measures how long lost nodes have been unreachable and whether their kernels respond, and rate-limits
// deletions.
//
//   peer suspected --> kernel probed each second --> node lost: result written on the Node
//   a pod's wait is over, within the rate limit --> duration written on the Node --> eviction controller deletes

import type { Store } from '../../../../consensus/index.ts';
import type { Member, Mesh } from '../../../../mesh/index.ts';
import { unreachable, type Actor, type Context } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { evictionPolicy } from '../../../objects/replication/eviction-policy.ts';
import { changesNodeStatus } from '../../../objects/node-member.ts';
import type { ObjectChange, Objects } from '../../../objects/objects.ts';
import { isLost } from './node-health.ts';
import { STALE_LIMIT_MS } from './node-lifecycle-actor.ts';
import { lossHandling, silenceOf, withSilence, type Silence } from './node-silence.ts';

const PROBE_INTERVAL_MS = 1_000;
/**
 * The check interval for lost nodes without waiting pods: the policy may change, or a pod may be bound to such a node
 * by name.
 */
const IDLE_INTERVAL_MS = 10_000;
/** A kernel that has responded counts as unreachable after this many probes in a row have failed. */
const FAILED_PROBES_LIMIT = 3;

/** How many unreachable nodes have their pods read in one turn. */
const NODES_PER_STEP = 8;

/** Resolves with whether the kernel of the member's machine responds. Never rejects. */
export type ProbeKernel = (member: Member) => Promise<boolean>;

export interface SilenceArguments {
  readonly store: Pick<Store, 'view' | 'status' | 'onStatus'>;
  readonly objects: Objects;
  readonly mesh: Pick<Mesh, 'memberNamed' | 'onMember'>;
  readonly probeKernel: ProbeKernel;
}

export type SilenceMessage =
  | { readonly type: 'check' }
  | { readonly type: 'step' }
  | { readonly type: 'probed'; readonly node: UnreachableNode; readonly responds: boolean }
  | { readonly type: 'written'; readonly node: UnreachableNode };

/** The leader's tracking state for one unreachable node. Times are monotonic. */
interface UnreachableNode {
  /** When the node was declared lost; undefined while its peer is only suspected. */
  lostAtMs: number | undefined;
  kernelResponds: boolean | undefined;
  failedProbes: number;
  /** When the next kernel probe is due; Infinity while a probe is running. */
  nextProbeMs: number;
  isWriting: boolean;
}

interface SilenceState {
  readonly args: SilenceArguments;
  nodes: ReadonlyMap<string, UnreachableNode>;
  /** The rest of the running check, and whether another was requested meanwhile. */
  steps: Iterator<void> | undefined;
  isRequested: boolean;
  /** When the pods of a node were last released for deletion. */
  releasedAtMs: number;
  readonly unsubscribe: () => void;
}

type SilenceContext = Context<SilenceMessage>;

/** Runs on every peer, but acts only while the peer is the Raft leader. */
export const silenceActor: Actor<SilenceMessage, SilenceState, SilenceArguments> = {
  start: (args, ctx) => {
    const wake = (): void => ctx.self.tell({ type: 'check' });
    const stops = [
      args.store.onStatus(wake),
      args.mesh.onMember((event) => {
        if (changesNodeStatus(event)) wake();
      }),
      args.objects.view.watch(['Node'], (change) => {
        const { object = {}, previous = {} } = change as ObjectChange<'Node'>;
        if (isLost(object) !== isLost(previous)) wake();
      }),
    ];
    wake();
    const unsubscribe = (): void => stops.forEach((stop) => stop());
    return {
      args,
      nodes: new Map(),
      steps: undefined,
      isRequested: false,
      releasedAtMs: -Infinity,
      unsubscribe,
    };
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'check':
        state.isRequested = true;
        if (state.steps === undefined) step(state, ctx);
        return state;
      case 'step':
        step(state, ctx);
        return state;
      case 'probed':
        recordProbe(message.node, message.responds, ctx);
        return state;
      case 'written':
        // After a failure, the next check writes again.
        message.node.isWriting = false;
        return state;
      default:
        return unreachable(message);
    }
  },
  stopped: (state) => state.unsubscribe(),
};

function recordProbe(node: UnreachableNode, responds: boolean, ctx: SilenceContext): void {
  const before = node.kernelResponds;
  node.failedProbes = responds ? 0 : node.failedProbes + 1;
  node.kernelResponds = responds || (before === true && node.failedProbes < FAILED_PROBES_LIMIT);
  node.nextProbeMs = ctx.clock.monotonicMs() + PROBE_INTERVAL_MS / 2;
  if (node.kernelResponds !== before) ctx.self.tell({ type: 'check' });
}

/** Continues the running check, or begins one. */
function step(state: SilenceState, ctx: SilenceContext): void {
  ctx.endTurn();
  if (state.steps === undefined) {
    if (!state.isRequested) return;
    state.isRequested = false;
    state.steps = check(state, ctx);
  }
  if (state.steps.next().done === true) state.steps = undefined;
  if (state.steps !== undefined || state.isRequested) ctx.self.tell({ type: 'step' });
}

/** Checks all unreachable nodes, and yields after every few. */
function* check(state: SilenceState, ctx: SilenceContext): Generator<void> {
  const { store, objects, mesh } = state.args;
  const { role, staleMs } = store.status();
  const known = state.nodes;
  const nodes = new Map<string, UnreachableNode>();
  state.nodes = nodes;
  if (role !== 'leader') return;
  if (staleMs > STALE_LIMIT_MS) return ctx.after('check', PROBE_INTERVAL_MS, { type: 'check' });
  let isWaiting = false;
  for (const { metadata: { name = '' } = {} } of objects.view.list('Node')) {
    const member = mesh.memberNamed(name);
    if (member?.status === 'alive') continue;
    // An earlier step may have been a while ago.
    const node = objects.view.get('Node', '', name);
    if (node === undefined || (member === undefined && !isLost(node))) continue;
    const unreachable = known.get(name) ?? newUnreachableNode(node);
    nodes.set(name, unreachable);
    if (checkNode(state, node, unreachable, member, ctx)) isWaiting = true;
    if (nodes.size % NODES_PER_STEP !== 0) continue;
    yield;
    if (store.status().role !== 'leader') return;
  }
  if (nodes.size === 0) return;
  ctx.after('check', isWaiting ? PROBE_INTERVAL_MS : IDLE_INTERVAL_MS, { type: 'check' });
}

const newUnreachableNode = (node: Stored<'Node'>): UnreachableNode => ({
  lostAtMs: undefined,
  kernelResponds: silenceOf(node).kernelResponds,
  failedProbes: 0,
  nextProbeMs: -Infinity,
  isWriting: false,
});

/** Returns whether a pod of the node still waits. */
function checkNode(
  state: SilenceState,
  node: Stored<'Node'>,
  unreachable: UnreachableNode,
  member: Member | undefined,
  ctx: SilenceContext,
): boolean {
  const { store, objects } = state.args;
  const nowMs = ctx.clock.monotonicMs();
  const stored = silenceOf(node);
  // A new leader continues from the duration that its predecessor recorded.
  if (isLost(node)) unreachable.lostAtMs ??= nowMs - stored.seconds * 1_000;
  const policy = evictionPolicy(store.view);
  const waits = objects.view
    .podsOnNode(node.metadata.name)
    .map((pod) => lossHandling(objects.view, pod, policy, unreachable).deleteAfterSeconds)
    .filter((seconds) => seconds > stored.seconds && seconds !== Infinity);
  if (waits.length === 0 && stored.kernelResponds === unreachable.kernelResponds) return false;
  if (nowMs >= unreachable.nextProbeMs) probe(state, unreachable, member, ctx);
  const { lostAtMs, kernelResponds, isWriting } = unreachable;
  if (!isLost(node) || lostAtMs === undefined || kernelResponds === undefined || isWriting) {
    return true;
  }
  const over = waits.filter((seconds) => lostAtMs + seconds * 1_000 <= nowMs);
  if (over.length > 0 && nowMs >= state.releasedAtMs + 60_000 / policy.nodesPerMinute) {
    state.releasedAtMs = nowMs;
    write(state, node, unreachable, { kernelResponds, seconds: Math.max(...over) }, ctx);
  } else if (kernelResponds !== stored.kernelResponds) {
    write(state, node, unreachable, { kernelResponds, seconds: stored.seconds }, ctx);
  }
  return true;
}

function probe(
  { args }: SilenceState,
  node: UnreachableNode,
  member: Member | undefined,
  ctx: SilenceContext,
): void {
  node.nextProbeMs = Infinity;
  ctx.run(
    async () => member !== undefined && (await args.probeKernel(member)),
    (outcome) => ({ type: 'probed', node, responds: outcome.ok && outcome.value }),
  );
}

function write(
  { args }: SilenceState,
  node: Stored<'Node'>,
  unreachable: UnreachableNode,
  silence: Silence,
  ctx: SilenceContext,
): void {
  unreachable.isWriting = true;
  ctx.log.info('a lost node is still unreachable', { node: node.metadata.name, ...silence });
  const update = { type: 'update', kind: 'Node', object: withSilence(node, silence) } as const;
  ctx.run(
    () => args.objects.write([update], undefined, { type: 'leader' }),
    () => ({ type: 'written', node: unreachable }),
  );
}
