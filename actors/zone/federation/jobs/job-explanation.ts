// Explains job assignments: where a Job runs, and what the loss of a zone means for it. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { KindId, KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { isConditionTrue } from '../../../kinds/meta/conditions.ts';
import { charterOf, ownZone } from '../../../objects/federation/charter.ts';
import { isZoneLost } from '../../../objects/federation/failover-records.ts';
import { assignmentOf } from '../../../objects/federation/job-assignments.ts';
import { runningZone } from '../../../objects/federation/run-once-zones.ts';
import { isQuorum } from '../../../objects/federation/quorum.ts';

type Records = Pick<StoreView, 'get'>;

/** The summary of `skein why` for a Job of another zone; undefined for a Job that this zone runs. */
export function explainRemoteJob(records: Records, job: Stored<'Job'>): string | undefined {
  const zone = runningZone(records, 'Job', job);
  if (zone === undefined || zone === ownZone(records)) return undefined;
  const { namespace, name } = job.metadata;
  const end = ['Complete', 'Failed'].find((type) => isConditionTrue(job.status?.conditions, type));
  if (end !== undefined)
    return `Job ${name} has ${end === 'Complete' ? 'completed' : 'failed'} in zone ${zone}.`;
  if (isZoneLost(records, zone)) {
    return (
      `Job ${name} waits for zone ${zone}, which is unreachable or has no quorum. It may still run there, so no other ` +
      `zone starts it. If that zone is down, or a second run does no harm, delete the Job and create it again.`
    );
  }
  if (job.spec?.suspend === true) return `Job ${name} is suspended in zone ${zone}.`;
  const { state = 'started' } = assignmentOf(records, 'Job', job) ?? {};
  const where =
    state === 'started'
      ? `runs in zone ${zone}`
      : `has no pod on a node of zone ${zone} yet, and moves if it fits in another zone`;
  return `Job ${name} ${where}. For its pods: skein why job/${name} -n ${namespace} --zone ${zone}`;
}

export interface AssignedLoss {
  readonly why: string;
  readonly remedy: string;
  /** Set if the workload does not stay in the zone when that is evacuated. */
  readonly isMovable?: true;
}

/** What the loss of a zone does to a workload with an assignment; undefined if it has none. */
export function lossOfAssigned(
  records: Records,
  kind: KindId,
  workload: KubernetesObject,
  zone: string,
): AssignedLoss | 'nothing' | undefined {
  const assigned = assignmentOf(records, kind, workload);
  if (assigned === undefined) return undefined;
  if (kind === 'Job') {
    if (assigned.zone !== zone) return 'nothing';
    const why = 'it is assigned to that zone, and never runs in two';
    const remedy = 'delete it and create it again if the zone is lost';
    return { why, remedy, ...(assigned.state !== 'started' && { isMovable: true }) };
  }
  const charter = charterOf(records)!;
  if (isQuorum(charter, new Set(Object.keys(charter.zones).filter((one) => one !== zone))))
    return 'nothing';
  const why = 'each run needs a majority of the voting zones';
  const remedy = 'add a witness: skein token create --new-zone NAME --witness';
  return { why, remedy, isMovable: true };
}
