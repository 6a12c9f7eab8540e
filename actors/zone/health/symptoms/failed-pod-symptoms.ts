// Symptoms of a workload whose pods were evicted, or rejected by their nodes.

import type { Stored } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { isPodActive } from '../../../kinds/pod/pod-status.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import {
  failureBackoffMs,
  replacementWaitsMs,
} from '../../../objects/replication/failure-backoff.ts';
import { failureOf, readinessSinceMs } from './pod-symptoms.ts';
import { createdMs, MINUTE_MS, subjectText, type Observations, type Problem } from './symptom.ts';

const EVICTION_TTL_MS = 60 * MINUTE_MS;

type Pod = Stored<'Pod'>;

const isEvicted = ({ status }: Pod): boolean => status?.reason === 'Evicted';

/** Whether the controller of this failed pod waits before it creates a replacement. */
function isInBackoff(pod: Pod, pods: readonly Pod[], { view, nowMs }: Observations): boolean {
  const { kind, uid = '' } = controllerOf(pod) ?? {};
  if (kind === 'DaemonSet') return failureBackoffMs(pod, nowMs) > 0;
  if (kind !== 'ReplicaSet' && kind !== 'ReplicationController') return false;
  const replicas = view.getByUid(kind, uid)?.spec?.replicas ?? 0;
  const siblings = pods.filter((one) => controllerOf(one)?.uid === uid);
  return (
    siblings.filter(isPodActive).length < replicas &&
    replacementWaitsMs(siblings, replicas, nowMs).length > 0
  );
}

/** Pods fail again and again, and no pod is there to show a symptom until the backoff ends. */
export function backoffProblem(
  owner: Subject,
  pods: readonly Pod[],
  seen: Observations,
): Problem | undefined {
  const [pod] = pods
    .filter(({ status }) => status?.phase === 'Failed')
    .sort((a, b) => createdMs(b) - createdMs(a));
  if (pod === undefined || !isInBackoff(pod, pods, seen)) return undefined;
  return {
    rule: isEvicted(pod) ? 'evicted' : 'too-few-pods',
    impact: 'outage',
    title: `${subjectText(owner)} waits to replace pods that keep failing`,
    ...failureOf(owner, pod, seen),
    sinceMs: readinessSinceMs(pod),
    afterMs: isEvicted(pod) ? 0 : MINUTE_MS,
  };
}

/** A pod of the current template that was evicted lately, and replaced. */
export function evictionProblem(
  owner: Subject,
  pods: readonly Pod[],
  seen: Observations,
): Problem | undefined {
  const current = new Set(pods.filter(isPodActive).map((pod) => controllerOf(pod)?.uid));
  const pod = pods.find(
    (one) =>
      isEvicted(one) &&
      current.has(controllerOf(one)?.uid) &&
      seen.nowMs < readinessSinceMs(one) + EVICTION_TTL_MS,
  );
  if (pod === undefined) return undefined;
  const sinceMs = readinessSinceMs(pod);
  return {
    rule: 'evicted',
    impact: 'risk',
    title: `${subjectText(owner)} had a pod evicted from ${pod.spec?.nodeName ?? ''}`,
    ...failureOf(owner, pod, seen),
    causes: [{ kind: 'Node', namespace: '', name: pod.spec?.nodeName ?? '' }],
    sinceMs,
    afterMs: 0,
    untilMs: sinceMs + EVICTION_TTL_MS,
  };
}
