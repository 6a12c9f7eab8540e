// Reads a pod's status: is it finished, is it being deleted, does it still hold resources.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { findCondition, isConditionTrue } from '../meta/conditions.ts';
import { parseTimestamp } from '../meta/meta.ts';
import { podLevelResources } from './pod-requests.ts';

/** Whether the pod has finished, as Succeeded or Failed. */
export const isPodTerminal = ({ status }: Readonly<Pod>): boolean =>
  status?.phase === 'Succeeded' || status?.phase === 'Failed';

/** Whether the pod's deletion was requested. */
export const isPodTerminating = ({ metadata }: Readonly<Pod>): boolean =>
  metadata?.deletionTimestamp !== undefined;

/** The reason of the Ready condition that the zone writes for the pods of a lost node. */
export const NODE_NOT_READY = 'NodeNotReady';

/** The condition of a pod on an unreachable node that is being replaced, but is kept in case the node returns. */
export const SUPERSEDED = 'skein.dev/Superseded';

export const isSuperseded = ({ status }: Readonly<Pod>): boolean =>
  isConditionTrue(status?.conditions, SUPERSEDED);

/** Whether the pod has not finished and is not being deleted. */
export const isPodLive = (pod: Readonly<Pod>): boolean =>
  !isPodTerminal(pod) && !isPodTerminating(pod);

/** Whether the pod counts towards the replicas of its owner. */
export const isPodActive = (pod: Readonly<Pod>): boolean => isPodLive(pod) && !isSuperseded(pod);

/** Whether the pod holds resources of its node: it is bound and has not finished. */
export const isPodHolding = (pod: Readonly<Pod>): boolean =>
  (pod.spec?.nodeName ?? '') !== '' && !isPodTerminal(pod);

/** Whether the pod's Ready condition is True. */
export const isPodReady = ({ status }: Readonly<Pod>): boolean =>
  isConditionTrue(status?.conditions, 'Ready');

/** Whether the pod has been ready for at least `minReadySeconds` at `nowMs`. */
export function isPodAvailable(
  pod: Readonly<Pod>,
  minReadySeconds: number,
  nowMs: number,
): boolean {
  if (!isPodReady(pod)) return false;
  if (minReadySeconds === 0) return true;
  const since = parseTimestamp(findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime);
  return since !== undefined && since + minReadySeconds * 1_000 <= nowMs;
}

/**
 * The pod's QoS class, which decides how the node treats it when memory is short. Pod-level requests and limits take
 * precedence.
 */
export function qosClassOf({ spec }: Readonly<Pod>): 'Guaranteed' | 'Burstable' | 'BestEffort' {
  const whole = podLevelResources(spec);
  const containers =
    whole === undefined
      ? [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]
      : [{ resources: whole }];
  const asks = containers.flatMap(({ resources }) => [
    ...Object.entries(resources?.requests ?? {}),
    ...Object.entries(resources?.limits ?? {}),
  ]);
  const counted = asks.filter(([name, amount]) => COUNTED.includes(name) && amount !== '0');
  if (counted.length === 0) return 'BestEffort';
  const guaranteed = containers.every(({ resources }) =>
    COUNTED.every((name) => {
      const limit = resources?.limits?.[name];
      return limit !== undefined && (resources?.requests?.[name] ?? limit) === limit;
    }),
  );
  return guaranteed ? 'Guaranteed' : 'Burstable';
}

const COUNTED = ['cpu', 'memory'];
