// The actor that enforces network policies in nftables, and holds back each pod's start until its rules are in place.
//
//   policy, pod, namespace --changed--> the changes for both families --> the kernel
//   a pod has its address  --starts---> its rules are in the kernel   --> its containers start
//   a pod is removed here  --ended----> its rules go, and not before, even if the zone deleted it long ago

import type { Actor, ActorRef, Context, Result } from '../../../../runtime/index.ts';
import { ok } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import type { Family, Ruleset, RulesetChange } from '../nftables/ruleset.ts';
import type { PodPaths } from '../pod-network/pod-paths.ts';
import { createKernelPolicies, type KernelPolicies } from './kernel-policies.ts';
import type { PodChainOptions } from './pod-chains.ts';
import { addressesOfPod, CLUSTER_POLICY } from './policies-in-view.ts';
import type { RunningPods } from './running-pods.ts';
import type { TrafficPolicy } from './traffic-policy.ts';
import { createMetadataClients } from './metadata-clients.ts';
import { mayReachMetadata } from '../../../objects/access/metadata-access.ts';

/** Changes within this time are handled together. */
const SETTLE_MS = 20;
/** How often policies over the budget are counted and reported again. Events last an hour. */
const RECOUNT_INTERVAL_MS = 300_000;
const FAMILIES: readonly Family[] = ['ip', 'ip6'];

interface PolicyOptions {
  readonly view: ObjectView;
  readonly rules: Ruleset;
  readonly memory: PolicyMemory;
  readonly podPaths: Pick<PodPaths, 'onChange'>;
  /** Notifies the owners of policies that do not fit this node's budget. */
  readonly report: (overBudget: readonly TrafficPolicy[]) => void;
}

/** What this peer has written to the kernel. It outlives a restart of the actor, as the rules do. */
export interface PolicyMemory {
  readonly node: string;
  readonly pods: RunningPods;
  readonly families: ReadonlyMap<Family, KernelPolicies>;
  readonly metadataClients: ReadonlyMap<Family, () => readonly RulesetChange[]>;
}

export function createPolicyMemory(
  view: ObjectView,
  node: string,
  pods: RunningPods,
  isDirect: PodPaths['isDirect'],
  limits: Pick<PodChainOptions, 'budget' | 'processing'> = {},
): PolicyMemory {
  const families = FAMILIES.map((family) => {
    const options = { family, node, view, pods, isDirect, ...limits };
    return [family, createKernelPolicies(options)] as const;
  });
  const metadataClients = FAMILIES.map(
    (family) => [family, createMetadataClients(family, node, view, pods)] as const,
  );
  return { node, pods, families: new Map(families), metadataClients: new Map(metadataClients) };
}

export type PolicyMessage =
  | { readonly type: 'changed' }
  | { readonly type: 'settled' }
  | { readonly type: 'recount' }
  | {
      /** A pod has these addresses, and no containers yet. */
      readonly type: 'starts';
      readonly uid: string;
      readonly addresses: readonly string[];
      /** Gets a reply when the pod's rules are in the kernel, or the reason why they are not. */
      readonly replyTo: ActorRef<Result<void>>;
    }
  /** The pod has been completely removed from this machine. */
  | { readonly type: 'ended'; readonly uid: string }
  | { readonly type: 'told' };

interface PendingChanges {
  areRulesNew: boolean;
  areNodesNew: boolean;
  pods: Set<string>;
  /** Whether the actor's mailbox already has a message about these changes. */
  isNotified: boolean;
}

interface PolicyState extends PolicyOptions {
  readonly changes: PendingChanges;
  readonly stops: readonly (() => void)[];
  isSettling: boolean;
  reported: ReadonlySet<TrafficPolicy>;
}

export const policiesActor: Actor<PolicyMessage, PolicyState, PolicyOptions> = {
  start: (options, ctx) => {
    const pending: PendingChanges = {
      areRulesNew: false,
      areNodesNew: false,
      pods: new Set(),
      isNotified: false,
    };
    renew(options);
    const stops = watchChanges(options, pending, () => ctx.self.tell({ type: 'changed' }));
    return reportNew(
      { ...options, changes: pending, stops, isSettling: false, reported: new Set() },
      ctx,
    );
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'changed':
        state.changes.isNotified = false;
        // The first change is handled at once, and those that follow closely are handled together.
        if (!state.isSettling) {
          state.isSettling = true;
          ctx.after('settled', SETTLE_MS, { type: 'settled' });
          refresh(state);
        }
        break;
      case 'settled':
        state.isSettling = false;
        refresh(state);
        break;
      case 'recount':
        renew(state);
        state.reported = new Set();
        break;
      case 'starts':
        handlePodStart(state, message, ctx);
        break;
      case 'ended':
        handlePodEnd(state, message.uid);
        refresh(state);
        break;
      case 'told':
        break;
    }
    return reportNew(state, ctx);
  },
  stopped: ({ stops }) => {
    for (const stop of stops) stop();
  },
};

function renew({ rules, memory }: PolicyOptions): void {
  for (const [family, policies] of memory.families) rules.change(family, policies.renew());
  syncMetadataClients({ rules, memory });
}

/** Returns whether anything has changed. */
function syncMetadataClients({ rules, memory }: Pick<PolicyOptions, 'rules' | 'memory'>): boolean {
  let hasChanged = false;
  for (const [family, follow] of memory.metadataClients) {
    const changes = follow();
    if (changes.length > 0) rules.change(family, changes);
    hasChanged ||= changes.length > 0;
  }
  return hasChanged;
}

function reportNew(state: PolicyState, ctx: Context<PolicyMessage>): PolicyState {
  const all = policiesOverBudgetIn(state.memory);
  const added = all.filter((policy) => !state.reported.has(policy));
  state.reported = new Set(all);
  if (added.length > 0) {
    state.report(added);
    ctx.after('recount', RECOUNT_INTERVAL_MS, { type: 'recount' });
  }
  return state;
}

const policiesOverBudgetIn = ({ families }: PolicyMemory): readonly TrafficPolicy[] => [
  ...new Set([...families.values()].flatMap((policies) => [...policies.overBudget()])),
];

function handlePodStart(
  state: PolicyState,
  { uid, addresses, replyTo }: Extract<PolicyMessage, { type: 'starts' }>,
  ctx: Context<PolicyMessage>,
): void {
  const { memory, changes, rules } = state;
  for (const other of [uid, ...memory.pods.started(uid, addresses)]) changes.pods.add(other);
  changes.areRulesNew = true;
  // The pod may be a client, or have the address of one that has ended.
  const hasNewClients = syncMetadataClients(state);
  refresh(state);
  const isCovered = [...memory.families.values()].some((policies) => policies.isCovered(uid));
  if (!isCovered && !hasNewClients) return replyTo.tell(ok(undefined));
  // The pod gets its reply even if this actor restarts meanwhile.
  ctx.run(
    async () => replyTo.tell(await rules.settled()),
    () => ({ type: 'told' }),
  );
}

function handlePodEnd({ memory, changes }: PolicyState, uid: string): void {
  if (!memory.pods.ended(uid)) return;
  changes.areRulesNew = true;
  changes.pods.add(uid);
}

function refresh({ changes: pending, memory, rules }: PolicyState): void {
  const { areRulesNew, areNodesNew, pods } = pending;
  if (!areRulesNew && !areNodesNew && pods.size === 0) return;
  Object.assign(pending, { areRulesNew: false, areNodesNew: false, pods: new Set() });
  if (areRulesNew) syncMetadataClients({ rules, memory });
  for (const [family, policies] of memory.families) {
    const changes = policies.follow({ areRulesNew, areNodesNew, pods });
    if (changes.length > 0) rules.change(family, changes);
  }
}

/** Watches the store, collects changes, and sends the actor one message for them. */
function watchChanges(
  { view, memory, podPaths }: PolicyOptions,
  pending: PendingChanges,
  notify: () => void,
): readonly (() => void)[] {
  const noted = (): void => {
    if (!pending.isNotified) notify();
    pending.isNotified = true;
  };
  const addPods = (pods: readonly Stored<'Pod'>[]): void => {
    for (const { metadata } of pods) pending.pods.add(metadata.uid);
  };
  const changed = ({ kind, key, object, previous }: ObjectChange): void => {
    if (kind === 'Pod') {
      // After a gap in updates, the same name may belong to a different pod.
      const uids = new Set([previous, object].flatMap((pod) => pod?.metadata.uid ?? []));
      const isHere = [object, previous].some((pod) => nodeOf(pod) === memory.node);
      if (!isHere && !hasSets(memory)) return;
      if (uids.size === 1 && sameValue(seenOfPod(object), seenOfPod(previous))) return;
      for (const uid of uids) pending.pods.add(uid);
      pending.areRulesNew ||= isHere;
    } else if (kind === 'Namespace') {
      if (sameValue(seenOfNamespace(object), seenOfNamespace(previous))) return;
      pending.areRulesNew = true;
      addPods(view.list('Pod', key.name));
    } else if (kind === 'Node') {
      if (sameValue(seenOfNode(object), seenOfNode(previous))) return;
      pending.areNodesNew = true;
    } else pending.areRulesNew = true;
    noted();
  };
  return [
    view.watch(['NetworkPolicy', CLUSTER_POLICY, 'Namespace', 'Pod', 'Node'], changed),
    podPaths.onChange((nodes) => {
      if (!hasSets(memory)) return;
      for (const node of nodes) addPods(view.podsOnNode(node));
      noted();
    }),
  ];
}

const hasSets = ({ families }: PolicyMemory): boolean =>
  [...families.values()].some((policies) => policies.hasSets());

type Change = ObjectChange['object'];

const nodeOf = (pod: Change): string | undefined =>
  (pod as Stored<'Pod'> | undefined)?.spec?.nodeName;

/** The fields of a pod that rules depend on. */
const seenOfPod = (object: Change): unknown => {
  const pod = object as Stored<'Pod'> | undefined;
  return pod && [pod.metadata.labels, nodeOf(pod), addressesOfPod(pod)];
};

const seenOfNamespace = (object: Change): unknown => [
  object?.metadata.labels,
  mayReachMetadata(object),
];

const seenOfNode = (object: Change): unknown => [
  object?.metadata.labels,
  (object as Stored<'Node'> | undefined)?.status?.addresses,
  (object as Stored<'Node'> | undefined)?.spec?.podCIDRs,
];
