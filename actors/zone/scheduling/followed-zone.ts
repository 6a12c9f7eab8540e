// Keeps the scheduler's queues, counts and view of the nodes up to date: loads them in steps, and follows each change.

import { prefixEnd, watchAlways, type Store, type WatchEvent } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { parseWorkKey, workKey } from '../duties/controller.ts';
import { allocationKey, ALLOCATIONS_PREFIX } from '../../objects/scheduling/allocation.ts';
import type { ObjectChange, Objects, ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isPodActive } from '../../kinds/pod/pod-status.ts';
import { runtimeHandlerOf } from '../../objects/containers/runtime-handler.ts';
import { createPodCounts, trackedPods } from './affinity/pod-counts.ts';
import { createHoldings, type Holdings } from './batch/dominant-share.ts';
import { createJobQueue } from './batch/job-queue.ts';
import { createClusterReader, type ClusterReader } from './cluster-reader.ts';
import { sameTraits } from './cluster-view.ts';
import { isPending, pendingPod, type PendingPod } from './demand.ts';
import { objectKey } from '../../objects/store/object-keys.ts';
import { createPodQueue } from './pod-queue.ts';
import { addPod, jobChanged, type SchedulerQueues } from './queues.ts';

/** How many objects one step loads. */
const LOADED_PER_STEP = 100;

/** Pending pods may be waiting for a change to an object of these storage kinds. Such changes are rare. */
const STORAGE_KINDS = [
  'PersistentVolumeClaim',
  'PersistentVolume',
  'StorageClass',
  'CSINode',
  'CSIStorageCapacity',
] as const;
const DEVICE_KINDS = ['DeviceClass', 'DeviceTaintRule', 'ResourceClaim', 'ResourceSlice'] as const;

export interface FollowedDependencies {
  readonly objects: Objects;
  readonly store: Pick<Store, 'view' | 'watch'>;
  readonly mesh: Pick<Mesh, 'member' | 'memberNamed'>;
}

export interface FollowedZone {
  readonly lines: SchedulerQueues;
  readonly holdings: Holdings;
  readonly reader: ClusterReader;
  /** Loads some more objects. Returns true once all are loaded; nothing may be decided before. */
  readonly load: () => boolean;
  readonly unsubscribe: () => void;
}

/** Whether the pod waits for other pods to leave its nominated node. */
const isNominated = (pod: Stored<'Pod'>): boolean =>
  (pod.spec?.nodeName ?? '') === '' &&
  isPodActive(pod) &&
  (pod.status?.nominatedNodeName ?? '') !== '';

function noteNominated(nominated: Set<string>, { key, object }: ObjectChange<'Pod'>): void {
  const at = workKey(key.namespace, key.name);
  if (object !== undefined && isNominated(object)) nominated.add(at);
  else nominated.delete(at);
}

function pendingPodAt(view: ObjectView, key: string): readonly PendingPod[] {
  const { namespace, name } = parseWorkKey(key);
  const pod = view.get('Pod', namespace, name);
  return pod === undefined ? [] : [pendingPod(pod, runtimeHandlerOf(pod, view))];
}

function podChanged(
  { objects, store }: FollowedDependencies,
  lines: SchedulerQueues,
  change: ObjectChange<'Pod'>,
): 'stir' | 'quiet' {
  const { object, previous } = change;
  const key = workKey(change.key.namespace, change.key.name);
  if (object !== undefined && isPending(object)) {
    // A changed condition is no reason to try again; a new spec is.
    const isRelevant =
      previous === undefined ||
      !isPending(previous) ||
      JSON.stringify(previous.spec) !== JSON.stringify(object.spec);
    if (isRelevant) addPod(lines, objects.view, object);
    return 'quiet';
  }
  lines.others.remove(key);
  lines.jobs.remove(key);
  const node = previous?.spec?.nodeName ?? '';
  if (previous === undefined || node === '') return 'quiet';
  const isHolding = object?.spec?.nodeName !== undefined && isPodActive(object);
  if (isPodActive(previous)) return isHolding ? 'quiet' : 'stir';
  // A pod that had ended has usually released its resources before. If not, its deletion changed the node's record.
  const record = store.view.get(allocationKey(node));
  const isReleased = record === undefined || record.modRevision >= objects.view.revision();
  return object === undefined && isReleased ? 'stir' : 'quiet';
}

const hasShrunk = ({ type, kv, previous }: WatchEvent): boolean =>
  type === 'delete' || kv.value.length < (previous?.value.length ?? 0);

function effectOf(
  args: FollowedDependencies,
  lines: SchedulerQueues,
  change: ObjectChange,
): 'stir' | 'quiet' {
  if (change.kind === 'Pod') return podChanged(args, lines, change as ObjectChange<'Pod'>);
  if (change.kind === 'Node') return nodeChanged(change as ObjectChange<'Node'>);
  if (change.kind === 'Job') return jobChanged(lines, change as ObjectChange<'Job'>);
  if (change.kind === 'Namespace') return 'quiet';
  return 'stir';
}

function nodeChanged({ object, previous }: ObjectChange<'Node'>): 'stir' | 'quiet' {
  if (object === undefined) return 'quiet';
  return previous !== undefined && sameTraits(object, previous) ? 'quiet' : 'stir';
}

const creationOf = (kind: 'Node' | 'Pod', object: Stored<'Node' | 'Pod'>): ObjectChange => ({
  kind,
  key: objectKey(kind, object),
  object,
  previous: undefined,
});

/**
 * The Nodes, the pods that wait, and the running pods that influence others, each as if it had just been created. A pod
 * may be repeated.
 */
function* initialChanges(view: ObjectView): Generator<ObjectChange> {
  for (const { name } of view.keys('Node')) yield creationOf('Node', view.get('Node', '', name)!);
  for (const pod of trackedPods(view)) yield creationOf('Pod', pod);
  for (const pod of view.podsMarked('unplaced')) yield creationOf('Pod', pod);
}

/** `wake` is called when a pod may have become schedulable. */
export function followZone(args: FollowedDependencies, wake: () => void): FollowedZone {
  const { view } = args.objects;
  const lines: SchedulerQueues = { jobs: createJobQueue(), others: createPodQueue() };
  const { jobs, others } = lines;
  const podCounts = createPodCounts(view, []);
  const holdings = createHoldings([]);
  /** The keys of waiting pods that have a nominated node. */
  const nominated = new Set<string>();
  const sources = {
    objects: view,
    records: args.store.view,
    mesh: args.mesh,
    podCounts,
    nominated: () => [...nominated].flatMap((key) => pendingPodAt(view, key)),
  };
  const reader = createClusterReader(sources, []);
  const follow = (change: ObjectChange): void => {
    const affectsCounts = podCounts.follow(change);
    reader.follow(change);
    if (change.kind === 'Pod') {
      noteNominated(nominated, change as ObjectChange<'Pod'>);
      holdings.follow(change as ObjectChange<'Pod'>);
    }
    const effect = effectOf(args, lines, change);
    const isRelevant = effect === 'stir' || affectsCounts;
    if (effect === 'stir') others.stir();
    else if (affectsCounts) others.stir('company');
    if (isRelevant) jobs.stir();
    const isEager = others.eager() + jobs.eager() > 0;
    if (isEager || (isRelevant && others.resting() + jobs.size() > 0)) wake();
  };
  const stops = [
    view.watch(['Node', 'Pod', 'Namespace', 'Job', ...STORAGE_KINDS, ...DEVICE_KINDS], follow),
    watchAlways(args.store, ALLOCATIONS_PREFIX, prefixEnd(ALLOCATIONS_PREFIX), {
      events: (events) => {
        for (const { kv } of events) reader.followRecord(kv.key.slice(ALLOCATIONS_PREFIX.length));
        // A node releases the resources of some pods only after they are gone, and no object changes then.
        if (others.resting() + jobs.size() === 0 || !events.some(hasShrunk)) return;
        others.stir();
        jobs.stir();
        wake();
      },
      // Waiting pods are still retried after their maximum wait.
      skipped: () => reader.followRecord(),
    }),
  ];
  const initial = initialChanges(view);
  const load = (): boolean => {
    for (let left = LOADED_PER_STEP; left > 0; left--) {
      const next = initial.next();
      if (next.done === true) return true;
      follow(next.value);
    }
    return false;
  };
  return { lines, holdings, reader, load, unsubscribe: () => stops.forEach((stop) => stop()) };
}
