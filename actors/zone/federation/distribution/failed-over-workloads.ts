// Lists the replicas that fail over to this zone from an unreachable zone, and how many of their pods fit here.

import type { StoreView } from '../../../../consensus/index.ts';
import { podRequests } from '../../../kinds/pod/pod-requests.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { absencesOf } from '../../../objects/federation/failover-records.ts';
import { charterOf, spreadOf } from '../../../objects/federation/charter.ts';
import { divideReplicas } from '../../../objects/federation/local-replicas.ts';
import { failoverOrder } from '../../../objects/federation/failover-order.ts';
import { countsOf, distributionOf } from '../../../objects/federation/zone-records.ts';
import { freeMillis } from './free-capacity.ts';
import type { FailedOverWorkload } from './staged-failover.ts';

type Records = Pick<StoreView, 'get'>;

export interface FailoverLoad {
  readonly workloads: readonly FailedOverWorkload[];
  /** How many of these pods fit in a tenth of this zone's free capacity. */
  readonly tenth: number;
}

export function failedOverFrom(view: ObjectView, records: Records, zone: string): FailoverLoad {
  let milliCpus = 0;
  let pods = 0;
  const workloads = Object.keys(charterOf(records)?.namespaces ?? {}).flatMap((namespace) => {
    const self = spreadOf(records, namespace)?.self;
    if (self === undefined) return [];
    return view.list('Deployment', namespace).flatMap((deployment): FailedOverWorkload[] => {
      const { name } = deployment.metadata;
      const shared = { resource: 'deployments', namespace, name } as const;
      const distribution = distributionOf(records, shared);
      if (distribution === undefined) return [];
      const absences = new Map(absencesOf(records, Object.keys(distribution.copies)));
      const replicasAt = (failedOver: number): number =>
        divideReplicas(
          distribution,
          self,
          absences.set(zone, { state: 'silent', covered: failedOver }),
        ).get(self) ?? 0;
      const own = replicasAt(0);
      const replicas = replicasAt(1) - own;
      if (replicas === 0) return [];
      const { cpuMillis } = podRequests({ ...deployment.spec?.template });
      milliCpus += replicas * cpuMillis;
      pods += replicas;
      const ready = (countsOf(records, self, shared)?.ready ?? 0) - own;
      const order = failoverOrder(view, deployment);
      return [{ order, copies: replicas, ready: Math.max(0, Math.min(replicas, ready)) }];
    });
  });
  const each = Math.max(1, milliCpus / Math.max(1, pods));
  return { workloads, tenth: Math.floor(freeMillis(view, records) / 10 / each) };
}
