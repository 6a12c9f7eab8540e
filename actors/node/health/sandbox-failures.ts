// Finds nodes whose container engine keeps failing to create pod sandboxes, from Events. Pure.

import { parseTimestamp, qualifiedName } from '../../kinds/meta/meta.ts';
import type { ObjectView } from '../../objects/objects.ts';

export interface SandboxFailure {
  readonly node: string;
  /** NAMESPACE/NAME of a pod that still waits. */
  readonly pod: string;
  readonly why: string;
}

const REASON = 'FailedCreatePodSandBox';
/** A single failure is normal while a node starts. */
const MIN_FAILURES = 3;

/**
 * At most one failure per node. If a container has started on the node since the first failure, only the pod is at
 * fault.
 */
export function sandboxFailures(
  view: Pick<ObjectView, 'list' | 'listContaining'>,
): readonly SandboxFailure[] {
  const events = view
    .listContaining('Event', [REASON])
    .filter(({ reason, count = 1 }) => reason === REASON && count >= MIN_FAILURES);
  if (events.length === 0) return [];
  const pods = new Map(view.list('Pod').map((pod) => [pod.metadata.uid, pod]));
  const lastStartMs = new Map<string, number>();
  for (const { spec, status } of pods.values()) {
    const node = spec?.nodeName ?? '';
    const { initContainerStatuses = [], containerStatuses = [] } = status ?? {};
    for (const { state } of [...initContainerStatuses, ...containerStatuses]) {
      const startMs = parseTimestamp((state?.running ?? state?.terminated)?.startedAt) ?? 0;
      lastStartMs.set(node, Math.max(lastStartMs.get(node) ?? 0, startMs));
    }
  }
  const failures = new Map<string, SandboxFailure>();
  for (const { involvedObject, firstTimestamp, message: why = '' } of events) {
    const pod = pods.get(involvedObject.uid ?? '');
    const node = pod?.spec?.nodeName ?? '';
    const hasStartedSince = (lastStartMs.get(node) ?? 0) >= (parseTimestamp(firstTimestamp) ?? 0);
    if (pod?.status?.phase !== 'Pending' || hasStartedSince) continue;
    failures.set(node, { node, pod: qualifiedName(pod), why });
  }
  return [...failures.values()];
}
