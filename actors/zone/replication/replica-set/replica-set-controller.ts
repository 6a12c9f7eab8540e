// The controllers of ReplicaSets and ReplicationControllers: adopt, create and delete pods until their number is right.

import type { ReplicaSet, ReplicaSetStatus } from 'kubernetes-types/apps/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { Controller, Moment, Note, Plan } from '../../duties/controller.ts';
import {
  keysSelecting,
  NO_PLAN,
  parseWorkKey,
  workKey,
  workKeys,
} from '../../duties/controller.ts';
import { burstSize, takeBurst } from '../../duties/plan-size.ts';
import {
  controllerOf,
  generatedName,
  randomNameSuffix,
  timestamp,
} from '../../../kinds/meta/meta.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { matchesLabels, selectorOf } from '../../../kinds/values/label-selectors.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { candidatesOf, claim } from '../ownership.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import {
  isPodLive,
  isPodTerminal,
  isPodTerminating,
  isSuperseded,
} from '../../../kinds/pod/pod-status.ts';
import { hasSurgeMark } from '../../../kinds/pod/surge-mark.ts';
import { isSingleWriter } from '../../../kinds/pod/single-writer.ts';
import { replacementWaitsMs } from '../../../objects/replication/failure-backoff.ts';
import { createPods, RETRY_MS } from '../pod-creation.ts';
import { podDeletion } from '../../../objects/containers/pod-deletion.ts';
import { findOverQuota } from '../../../objects/pod-admission/quota.ts';
import { podsNote } from '../pod-events.ts';
import { deletionOrder } from './deletion-order.ts';
import { asReplacements, redundantPods, unpairPods } from './replacements.ts';
import {
  hasCreationFailure,
  podAvailability,
  replicaSetStatus,
  isSetCompleted,
} from './replica-set-status.ts';
import { podLimitOf, type PodLimit } from './lone-writer-limit.ts';
import { recreatesPods } from '../../../kinds/apps/lone-writer.ts';
import { lastingHostname } from './lasting-hostname.ts';
import { COMPLETED_BEFORE } from '../../../kinds/pod/pod-completion.ts';

/** The most pods that one transaction creates or deletes; the rest follows with the next one. */
export const BURST_LIMIT = 100;
/** Changes of Nodes cause no reconciliation. */
const NODE_CHECK_INTERVAL_MS = 1_000;

/** The two kinds differ only in their selector, so a ReplicationController is read as a ReplicaSet. */
type SetKind = 'ReplicaSet' | 'ReplicationController';

interface Read {
  readonly kind: SetKind;
  readonly set: ReplicaSet;
  /** The same object with another status. */
  readonly withStatus: (status: ReplicaSetStatus) => Stored<SetKind>;
}

function read(view: ObjectView, kind: SetKind, namespace: string, name: string): Read | undefined {
  const object = view.get(kind, namespace, name);
  if (object === undefined) return undefined;
  const withStatus = (status: ReplicaSetStatus): Stored<SetKind> => ({ ...object, status });
  if (kind === 'ReplicaSet') return { kind, set: object as ReplicaSet, withStatus };
  const { spec, status, metadata } = object as Stored<'ReplicationController'>;
  const matchLabels = spec?.selector ?? {};
  const set: ReplicaSet = {
    metadata,
    spec: { ...spec, selector: { matchLabels } },
    ...(status === undefined ? {} : { status }),
  };
  return { kind, set, withStatus };
}

/** Makes a pod from the set's template. */
function newPod(view: ObjectView, { kind, set }: Read, moment: Moment): Stored<'Pod'> {
  const template = set.spec?.template;
  const hostname = lastingHostname(view, set);
  const annotations = { ...template?.metadata?.annotations, [COMPLETED_BEFORE]: 'true' };
  const base = set.metadata?.name ?? '';
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...template?.metadata,
      ...(isSetCompleted(set) && { annotations }),
      name: generatedName(`${base}-`, randomNameSuffix(moment.random)),
      generateName: `${base}-`,
      namespace: set.metadata?.namespace ?? 'default',
      uid: randomUuid(moment.random),
      creationTimestamp: timestamp(moment.nowMs),
      ownerReferences: [controllerReference(kind, set)],
    },
    ...(template?.spec === undefined
      ? {}
      : { spec: { ...(hostname && { hostname }), ...template.spec } }),
  };
}

/**
 * Whether the replacement of a terminating pod waits for it because of the strategy Recreate, which usually protects a
 * local volume. Unlike a single writer, the pod is not awaited if its node is unreachable.
 */
function isAwaitedForRecreate(view: ObjectView, set: ReplicaSet, pod: Pod): boolean {
  const deployment = view.getByUid('Deployment', controllerOf(set)?.uid ?? '');
  return (
    deployment !== undefined &&
    recreatesPods(deployment) &&
    !isPodTerminal(pod) &&
    isNodeReady(view.get('Node', '', pod.spec?.nodeName ?? '') ?? {})
  );
}

interface Scaling {
  readonly pods: readonly Pod[];
  readonly writes: readonly ObjectWrite[];
  readonly notes: readonly Note[];
  /** Why the namespace did not admit all new pods. */
  readonly refusal?: string | undefined;
}

const failure = ({ kind, set: about }: Read, refusal: string): Note => ({
  kind,
  about,
  type: 'Warning',
  reason: 'FailedCreate',
  message: `Error creating: ${refusal}`,
});

/**
 * Decides about a returned pod and its replacement when the set has use for both. The replacement was admitted on the
 * original's share of the quota, so both stay only if both fit. Undefined if there is nothing to decide.
 */
function settlePairs(
  view: ObjectView,
  { kind, set }: Read,
  live: readonly Pod[],
  moment: Moment,
): Scaling | undefined {
  const active = live.filter((pod) => !isSuperseded(pod));
  const redundant = redundantPods(active);
  if (redundant.length === 0) return undefined;
  const excess = findOverQuota(view, set.metadata?.namespace ?? '', redundant);
  if (excess !== undefined) {
    return {
      pods: active.filter((pod) => pod !== excess),
      writes: [podDeletion(excess, moment.nowMs)],
      notes: podsNote(kind, set, 'SuccessfulDelete', 'Deleted', [excess]),
    };
  }
  // If another node returns, the pairs still tell which pods are surplus.
  if (live.some(isSuperseded)) return undefined;
  // As ordinary pods, both survive a quota that is lowered later.
  const unpaired = takeBurst(unpairPods(active), BURST_LIMIT, moment);
  const writes = unpaired.map((object) => ({ type: 'update', kind: 'Pod', object }) as const);
  return { pods: active, writes, notes: [] };
}

/**
 * Creates missing pods or deletes surplus pods; the returned `pods` remain or are created. `held` counts the
 * replacements that must wait: for single writers to stop, or for a backoff.
 */
function scale(
  view: ObjectView,
  found: Read,
  live: readonly Pod[],
  { held, limit }: { readonly held: number; readonly limit: PodLimit },
  moment: Moment,
): Scaling {
  const { kind, set } = found;
  const replicas = set.spec?.replicas ?? 1;
  const active = live.filter((pod) => !isSuperseded(pod));
  const superseded = live.filter(isSuperseded);
  const surge = Math.min(replicas, active.filter(hasSurgeMark).length);
  const missing = replicas + surge - active.length;
  const settled = missing >= 0 ? settlePairs(view, found, live, moment) : undefined;
  if (settled !== undefined) return settled;
  if (missing > 0) {
    const allowance = Math.min(
      Math.max(0, missing - held),
      limit.allowance,
      burstSize(set, BURST_LIMIT, moment),
    );
    const fresh = Array.from({ length: allowance }, () => newPod(view, found, moment));
    const wanted = asReplacements(fresh, superseded, active);
    const { pods: created, writes, refusal = limit.refusal } = createPods(view, wanted, moment);
    const notes = [
      ...podsNote(kind, set, 'SuccessfulCreate', 'Created', created),
      ...(refusal === undefined ? [] : [failure(found, refusal)]),
    ];
    return { pods: [...active, ...created], writes, notes, refusal };
  }
  // Sorting costs more than all the rest.
  const order =
    missing === 0
      ? []
      : new Set([
          ...redundantPods(active),
          ...deletionOrder(active, (name) => view.get('Node', '', name)),
        ]);
  // Superseded pods beyond the replicas would not stay even if their nodes returned.
  const surplus = [...[...order].slice(0, -missing), ...superseded.slice(replicas)];
  const gone = takeBurst(surplus, BURST_LIMIT, moment);
  const going = new Set(gone);
  return {
    pods: active.filter((pod) => !going.has(pod)),
    writes: gone.map((pod) => podDeletion(pod, moment.nowMs)),
    notes: podsNote(kind, set, 'SuccessfulDelete', 'Deleted', gone),
  };
}

/** Reconciles one ReplicaSet or ReplicationController. */
export function reconcileReplicas(
  view: ObjectView,
  kind: SetKind,
  key: string,
  moment: Moment,
): Plan {
  const { namespace, name } = parseWorkKey(key);
  const found = read(view, kind, namespace, name);
  if (found === undefined) return NO_PLAN;
  const { set } = found;
  // Validation refuses a set whose selector does not match its template. Without this check, such a set would create
  // and release pods endlessly.
  const selector = selectorOf(set.spec?.selector);
  if (!matchesLabels(selector, set.spec?.template?.metadata?.labels)) return NO_PLAN;
  const { owned, changed } = claim(
    set,
    controllerReference(kind, set),
    set.spec?.selector,
    candidatesOf(view, 'Pod', set).filter(isPodLive),
  );
  // Ownership is written first. Otherwise, after a lost race, the set would delete another owner's pod.
  if (changed.length > 0) {
    const first = takeBurst(changed, BURST_LIMIT, moment);
    return { writes: first.map((object) => ({ type: 'update', kind: 'Pod', object })) };
  }
  const isEnding = set.metadata?.deletionTimestamp !== undefined;
  const all = view.listOwnedBy('Pod', set.metadata?.uid ?? '');
  const backoffs = replacementWaitsMs(all, set.spec?.replicas ?? 1, moment.nowMs);
  const terminating = all.filter(isPodTerminating);
  const awaited = terminating.filter(
    (pod) => !isSingleWriter(pod) && isAwaitedForRecreate(view, set, pod),
  );
  const lingering = terminating.filter(isSingleWriter).length + awaited.length;
  const limit = podLimitOf(view, set);
  const scaling: Scaling = isEnding
    ? { pods: owned.filter((pod) => !isSuperseded(pod)), writes: [], notes: [] }
    : scale(view, found, owned, { held: lingering + backoffs.length, limit }, moment);
  const status = replicaSetStatus(set, scaling.pods, scaling.refusal, moment.nowMs);
  const writes = [...scaling.writes];
  if (!sameJson(status, set.status)) {
    writes.push({ type: 'update', kind, object: found.withStatus(status) });
  }
  const minReadySeconds = set.spec?.minReadySeconds ?? 0;
  const waits = scaling.pods
    .map((pod) => podAvailability(pod, minReadySeconds, moment.nowMs).inMs)
    .filter((inMs) => inMs !== undefined);
  waits.push(...backoffs);
  if (awaited.length > 0 || limit.awaitsOthers) waits.push(NODE_CHECK_INTERVAL_MS);
  if (scaling.refusal !== undefined) waits.push(RETRY_MS);
  const requeueAfterMs = waits.length === 0 ? undefined : Math.min(...waits);
  return { writes, requeueAfterMs, notes: scaling.notes };
}

function keysOfPod(kind: SetKind, change: ObjectChange, view: ObjectView): readonly string[] {
  const { namespace } = change.key;
  const keys = [change.object, change.previous].flatMap((pod) => {
    const owner = pod === undefined ? undefined : controllerOf(pod);
    if (owner === undefined) return keysSelecting(kind, namespace, [pod], view);
    return owner.kind === kind ? [workKey(namespace, owner.name)] : [];
  });
  return [...new Set(keys)];
}

const controllerFor = (name: string, kind: SetKind): Controller => ({
  name,
  writes: {
    Pod: ['create', 'update-metadata', 'delete'],
    [kind]: ['update-status'],
    ResourceQuota: ['update-status'],
  },
  ...(kind === 'ReplicationController' && { awaits: [kind] }),
  isPaced: true,
  kinds: [kind, 'Pod', 'ResourceQuota'],
  keysOf: (change, view) => {
    const { namespace, name: changed } = change.key;
    if (change.kind === 'Pod') return keysOfPod(kind, change, view);
    if (change.kind !== 'ResourceQuota') return [workKey(namespace, changed)];
    // Retry the sets whose pod creation failed: a quota frees a lost pod's usage shortly after the set has tried to
    // replace the pod.
    return view
      .list(kind, namespace)
      .filter(({ status }) => hasCreationFailure(status))
      .map(({ metadata }) => workKey(namespace, metadata.name));
  },
  allKeys: (view) => workKeys(view, kind),
  reconcile: (view, key, moment) => reconcileReplicas(view, kind, key, moment),
});

export const replicaSetController = controllerFor('replica-set', 'ReplicaSet');
export const replicationController = controllerFor(
  'replication-controller',
  'ReplicationController',
);
