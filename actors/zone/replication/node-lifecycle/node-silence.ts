// How long a lost Node has been unreachable, as the leader records it, and how long each of its pods waits. Pure.
//
// The leader measures the duration on its monotonic clock, and only while it has a quorum. So neither a jump of a wall
// clock nor an outage of the whole zone brings a deletion forward.

import { controllerOf } from '../../../kinds/meta/meta.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { isSingleWriter, SINGLE_WRITER } from '../../../kinds/pod/single-writer.ts';
import type { EvictionPolicy } from '../../../objects/replication/eviction-policy.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { localVolumesOf } from '../../../objects/storage/local-claims.ts';
import type { Stored } from '../../../kinds/kinds.ts';

const KERNEL_RESPONDS = 'skein.dev/kernel-responds';
const SILENT_SECONDS = 'skein.dev/silent-seconds';

export interface Silence {
  /** Undefined until the leader has probed the machine. */
  readonly kernelResponds: boolean | undefined;
  /** The node has been unreachable for at least this long. The value advances only when a pod's wait is over. */
  readonly seconds: number;
}

export function silenceOf({ metadata }: Stored<'Node'>): Silence {
  const responds = metadata.annotations?.[KERNEL_RESPONDS];
  return {
    kernelResponds: responds === undefined ? undefined : responds === 'true',
    seconds: Number(metadata.annotations?.[SILENT_SECONDS]) || 0,
  };
}

export const withSilence = (
  node: Stored<'Node'>,
  { kernelResponds, seconds }: Silence,
): Stored<'Node'> => ({
  ...node,
  metadata: {
    ...node.metadata,
    annotations: {
      ...node.metadata.annotations,
      [KERNEL_RESPONDS]: String(kernelResponds),
      [SILENT_SECONDS]: String(seconds),
    },
  },
});

export function withoutSilence(node: Stored<'Node'>): Stored<'Node'> {
  if (node.metadata.annotations === undefined) return node;
  const { [KERNEL_RESPONDS]: _, [SILENT_SECONDS]: __, ...annotations } = node.metadata.annotations;
  return { ...node, metadata: { ...node.metadata, annotations } };
}

/** What happens to a pod on an unreachable node if the pod has no toleration for that. */
export interface LossHandling {
  /**
   * The step that lets the pod's replacement start. `supersede`: a condition is set, and the pod stays. `delete`: the
   * pod is deleted, because the replacement needs its name or its volume. `none`: nothing happens before
   * `deleteAfterSeconds`.
   */
  readonly replacement: 'supersede' | 'delete' | 'none';
  /** How long the node must be unreachable before the pod is deleted; Infinity for never. */
  readonly deleteAfterSeconds: number;
}

const REPLICA_OWNERS: ReadonlySet<string> = new Set(['ReplicaSet', 'ReplicationController']);

export function lossHandling(
  view: Pick<ObjectView, 'get'>,
  pod: Stored<'Pod'>,
  policy: EvictionPolicy,
  { kernelResponds = true }: Pick<Silence, 'kernelResponds'>,
): LossHandling {
  if (localVolumesOf(view, pod).length > 0) {
    return { replacement: 'none', deleteAfterSeconds: Infinity };
  }
  const minimum = kernelResponds ? policy.deleteRespondingAfterSeconds : 0;
  const after = (seconds: number, replacement: LossHandling['replacement']): LossHandling => ({
    replacement,
    deleteAfterSeconds: Math.max(seconds, minimum),
  });
  const owner = controllerOf(pod)?.kind;
  if (owner === undefined) return after(policy.deleteUnmanagedAfterSeconds, 'none');
  // A single writer is protected by its node's lease: it is deleted only after its containers have stopped.
  if (isSingleWriter(pod) && !isPodTerminal(pod)) {
    return { replacement: 'none', deleteAfterSeconds: 0 };
  }
  if (owner === 'Job') return after(policy.deleteJobAfterSeconds, 'none');
  if (isPodTerminal(pod)) return after(policy.deleteAfterSeconds, 'none');
  if (hasWaivedFencing(pod, owner)) return after(policy.deleteAfterSeconds, 'delete');
  return after(policy.deleteAfterSeconds, REPLICA_OWNERS.has(owner) ? 'supersede' : 'none');
}

/** Whether the pod would be a single writer, but its user opted out of fencing for a faster replacement. */
const hasWaivedFencing = ({ metadata, spec }: Stored<'Pod'>, owner: string): boolean =>
  metadata.annotations?.[SINGLE_WRITER] === 'false' &&
  (owner === 'StatefulSet' ||
    (spec?.volumes ?? []).some((one) => (one.persistentVolumeClaim ?? one.iscsi) !== undefined));
