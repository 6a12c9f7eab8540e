// Runs the scheduler on a changed copy of the zone, to predict where pods would run. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import { createSeededRandom } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { podRequests } from '../../kinds/pod/pod-requests.ts';
import { isPodHolding } from '../../kinds/pod/pod-status.ts';
import { runtimeHandlerOf } from '../../objects/containers/runtime-handler.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type {
  Trial,
  TrialOutcome,
  TryPlacement,
} from '../../objects/scheduling/trial-placement.ts';
import { createPodCounts } from './affinity/pod-counts.ts';
import { createClusterReader } from './cluster-reader.ts';
import type { NodeUse } from './cluster-view.ts';
import { pendingPod } from './demand.ts';
import { rankOf } from './priority.ts';
import { explain } from './reasons.ts';
import { schedule } from './schedule.ts';

type Pod = Stored<'Pod'>;

/** Load comes from gossip, and decides only between nodes that fit. */
const NO_LOAD = { member: () => undefined, memberNamed: () => undefined };

function viewWithout(view: ObjectView, gone: readonly Pod[]): ObjectView {
  const uids = new Set(gone.map(({ metadata }) => metadata.uid));
  const left = <T>(objects: Iterable<T>): T[] =>
    [...objects].filter((one) => !uids.has((one as Pod).metadata.uid));
  return {
    ...view,
    list: (kind, namespace) => left(view.list(kind, namespace)),
    listOwnedBy: (kind, owner) => left(view.listOwnedBy(kind, owner)),
    listSelected: (kind, namespace, selector) => left(view.listSelected(kind, namespace, selector)),
    podsMarked: (mark, namespace) => left(view.podsMarked(mark, namespace)),
    podsOnNode: (node) => left(view.podsOnNode(node)),
  };
}

function useWithout(use: NodeUse, pod: Pod): NodeUse {
  const { cpuMillis, memoryBytes, storageBytes = 0, others = {}, hostPorts } = podRequests(pod);
  return {
    record: use.record,
    cpuMillis: use.cpuMillis - cpuMillis,
    memoryBytes: use.memoryBytes - memoryBytes,
    storageBytes: use.storageBytes - storageBytes,
    others: Object.fromEntries(
      Object.entries(use.others).map(([name, used]) => [name, used - (others[name] ?? 0)]),
    ),
    podCount: use.podCount - 1,
    hostPorts: new Set([...use.hostPorts].filter((port) => !hostPorts.includes(port))),
  };
}

/** A `nodeName` in a template binds its pods to that node. The scheduler has set it in the pods that exist. */
function unscheduled(pod: Pod): Pod {
  const { nodeName, ...spec } = pod.spec!;
  const isPinned = nodeName !== undefined && pod.status === undefined;
  const nodeSelector = {
    ...spec.nodeSelector,
    ...(isPinned && { 'kubernetes.io/hostname': nodeName }),
  };
  return { metadata: pod.metadata, spec: { ...spec, nodeSelector } };
}

function place(view: ObjectView, records: StoreView, trial: Trial): readonly TrialOutcome[] {
  const { pods, without = [], isUsable = () => true, claims = [] } = trial;
  const gone = [...pods, ...without].filter((pod) => pod.status !== undefined && isPodHolding(pod));
  const objects = viewWithout(view, gone);
  const nodes = view.list('Node').filter(({ metadata }) => isUsable(metadata.name));
  const sources = {
    objects,
    records,
    mesh: NO_LOAD,
    podCounts: createPodCounts(objects),
    nominated: () => [],
  };
  const zone = createClusterReader(sources, nodes).read(0);
  const standIns = new Map(
    claims.map((one) => [`${one.metadata.namespace}/${one.metadata.name}`, one]),
  );
  const changed: typeof zone = {
    ...zone,
    nodes: zone.nodes.map((node) => ({
      ...node,
      use: gone
        .filter(({ spec }) => spec?.nodeName === node.traits.name)
        .reduce(useWithout, node.use),
    })),
    storage: {
      ...zone.storage,
      claim: (namespace, name) =>
        standIns.get(`${namespace}/${name}`) ?? zone.storage.claim(namespace, name),
      zoneRefusal: (claim) =>
        claims.includes(claim) ? undefined : zone.storage.zoneRefusal(claim),
    },
  };
  const ordered = pods.toSorted((a, b) => rankOf(b) - rankOf(a));
  const pending = ordered.map((pod) => pendingPod(unscheduled(pod), runtimeHandlerOf(pod, view)));
  return schedule(changed, pending, createSeededRandom(0)).map((decision, index) => {
    const pod = ordered[index]!;
    if (decision.type === 'placed') return { pod, node: decision.node };
    const node = decision.rescue?.nodeState.node.traits.name;
    return node === undefined
      ? { pod, why: explain(decision.reasons).replace(/\.$/, '') }
      : { pod, node };
  });
}

export const trialPlacement =
  (view: ObjectView, records: StoreView): TryPlacement =>
  (trial) =>
    trial.pods.length === 0 ? [] : place(view, records, trial);
