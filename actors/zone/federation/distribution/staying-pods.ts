// Lists the pods that no other zone takes over when this zone is drained, with the reasons. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import { RUNS_ONCE } from '../../../objects/federation/mirrored-kinds.ts';
import type { KindId, Stored } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { isPodActive } from '../../../kinds/pod/pod-status.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { claimNamesOf } from '../../../objects/storage/volume-claims.ts';
import { ownZone, spreadOf } from '../../../objects/federation/charter.ts';
import { movableWorkloads } from '../../../objects/federation/writer-status.ts';
import { replicatedClaim, primaryOf } from '../../../objects/federation/primary-record.ts';
import { assignmentOf } from '../../../objects/federation/job-assignments.ts';

export interface StayingPod {
  readonly namespace: string;
  readonly name: string;
  readonly why: string;
  /** Set if the pod belongs to a workload that all zones of its namespace know. */
  readonly isNamed?: true;
}

/** DaemonSet pods and system pods are left out: they belong to their machines. */
export const stayingPods = (
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
): readonly StayingPod[] =>
  view.list('Pod').flatMap((pod) => {
    const { namespace, name } = pod.metadata;
    const why = whyItStays(view, records, pod);
    const { kind = '' } = controllerOf(pod) ?? {};
    const isNamed = RUNS_ONCE.has(kind as KindId) && spreadOf(records, namespace) !== undefined;
    return why === undefined ? [] : [{ namespace, name, why, ...(isNamed && { isNamed }) }];
  });

function whyItStays(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  pod: Stored<'Pod'>,
): string | undefined {
  const { namespace } = pod.metadata;
  const owner = controllerOf(pod);
  const isOfMachine = owner?.kind === 'DaemonSet' || owner?.kind === 'Node';
  if (!isPodActive(pod) || isOfMachine || namespace.startsWith('kube-')) return undefined;
  if (spreadOf(records, namespace) === undefined) {
    return `its namespace exists only in this zone: skein spread ${namespace}`;
  }
  const primary = primaryOf(records, namespace);
  const isReplicated = claimNamesOf(pod).some((name) => replicatedClaim(primary, name));
  if (
    isReplicated &&
    movableWorkloads(view, records, ownZone(records) ?? '', namespace).length > 0
  ) {
    const isMoved = owner?.kind === 'StatefulSet' || owner?.kind === 'ReplicaSet';
    return isMoved ? undefined : 'it is deleted when its volume moves to another zone';
  }
  if (claimNamesOf(pod).length > 0)
    return `its volume is in this zone, on ${pod.spec?.nodeName ?? 'no node yet'}`;
  const job = owner?.kind === 'Job' ? view.get('Job', namespace, owner.name) : undefined;
  const assigned = job && assignmentOf(records, 'Job', job);
  if (assigned !== undefined)
    return assigned.state === 'started' ? 'its Job has started here, and finishes here' : undefined;
  const set =
    owner?.kind === 'ReplicaSet' ? view.get('ReplicaSet', namespace, owner.name) : undefined;
  const isSpread = set !== undefined && controllerOf(set)?.kind === 'Deployment';
  return isSpread
    ? undefined
    : 'it runs in one zone only: only Deployments have replicas in other zones';
}
