// Node admission, as in the kubelet: decides whether a pod can run on the node that it is bound to. Pure.
//
// If a scheduler bound the pod, its resources are reserved. If the manifest names the node itself, nobody has checked
// them yet.

import {
  insufficientResources,
  PORT_SHORTAGE,
  type FitFailure,
} from '../../objects/scheduling/allocation.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { hostPortsOf, isAnyTaken } from '../../kinds/pod/host-ports.ts';
import { podRequests } from '../../kinds/pod/pod-requests.ts';
import type { Ending } from './pod/pod-state.ts';

const WRONG_OS: Ending['failure'] = {
  reason: 'PodOSNotSupported',
  message: 'spec.os.name is windows, and Skein has no Windows nodes',
};

export interface AdmissionCandidate {
  readonly pod: Stored<'Pod'>;
  /**
   * The pods that already use resources of the node. Rarely called, since a scheduler has reserved capacity for most
   * pods.
   */
  readonly others: () => readonly Stored<'Pod'>[];
  /** Undefined while the zone does not have the Node yet. */
  readonly node: Stored<'Node'> | undefined;
  /** Whether a scheduler has reserved the resources. */
  readonly isPromised: boolean;
}

/** Why the node rejects the pod. Undefined if the pod can run. */
export function refusalOf({
  pod,
  others,
  node,
  isPromised,
}: AdmissionCandidate): Ending['failure'] {
  // A pod that has already started on this node is not checked again, since the peer's memory reservation may have
  // grown meanwhile.
  const hasStarted = pod.status?.startTime !== undefined;
  if (pod.spec?.os?.name === 'windows' && !hasStarted) return WRONG_OS;
  const wanted = hostPortsOf(pod.spec);
  const isTaken = (): boolean =>
    isAnyTaken(
      wanted,
      others().flatMap(({ spec }) => hostPortsOf(spec)),
    );
  const lacks = (): readonly FitFailure[] => {
    if (isPromised || hasStarted || node === undefined) return [];
    const held = others().map((other) => [other.metadata.uid, podRequests(other)] as const);
    return insufficientResources(node, Object.fromEntries(held), [podRequests(pod)]);
  };
  return wanted.length > 0 && isTaken() ? PORT_SHORTAGE : lacks()[0];
}
