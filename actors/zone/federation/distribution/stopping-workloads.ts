// Lists the workloads of spread namespaces that stop with a zone, why each does not fail over, and what to change.
// Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { KubernetesObject } from '../../../kinds/kinds.ts';
import { charterOf } from '../../../objects/federation/charter.ts';
import { isZoneLost } from '../../../objects/federation/failover-records.ts';
import { failoverCommand, movableWorkloads } from '../../../objects/federation/writer-status.ts';
import { automaticFailoverOf, primaryOf } from '../../../objects/federation/primary-record.ts';
import { runningZone } from '../../../objects/federation/run-once-zones.ts';
import { distributionOf } from '../../../objects/federation/zone-records.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { hasFinished, RUN_ONCE_KINDS, type RunOnceKind } from './run-once-status.ts';
import { lossOfAssigned } from '../jobs/job-explanation.ts';

type Records = Pick<StoreView, 'get'>;

export interface StoppingWorkload {
  readonly kind: RunOnceKind | 'Deployment';
  readonly namespace: string;
  readonly name: string;
  readonly why: string;
  readonly remedy: string;
  /** Set if an evacuation moves it, although it would stop if the zone were lost now. */
  readonly isMovable?: true;
}

const USE_DEPLOYMENT = 'run it as a Deployment';
const REMEDIES: Readonly<Record<RunOnceKind, string>> = {
  StatefulSet:
    'use the storage class geo-replicated, or back up its volumes outside the zone; without data, run it as a Deployment',
  Job: 'create it again if the zone is lost',
  CronJob: 'let it follow the home zone: skein spread NAMESPACE --jobs anywhere',
  ReplicaSet: USE_DEPLOYMENT,
  ReplicationController: USE_DEPLOYMENT,
};

function runOnceIn(view: ObjectView, records: Records, zone: string, namespace: string) {
  return RUN_ONCE_KINDS.flatMap((kind) =>
    (view.list(kind, namespace) as readonly KubernetesObject[]).flatMap(
      (workload): StoppingWorkload[] => {
        const { spec } = workload as { readonly spec?: { readonly replicas?: number } };
        const isIdle = spec?.replicas === 0 || hasFinished(workload as object);
        const { name = '' } = workload.metadata ?? {};
        const loss = lossOfAssigned(records, kind, workload, zone);
        if (isIdle || loss === 'nothing') return [];
        if (loss !== undefined) return [{ kind, namespace, name, ...loss }];
        if (runningZone(records, kind, workload) !== zone) return [];
        const why = 'it runs only in the zone that started it';
        return [{ kind, namespace, name, why, remedy: REMEDIES[kind] }];
      },
    ),
  );
}

function deploymentsIn(view: ObjectView, records: Records, zone: string, namespace: string) {
  return view.list('Deployment', namespace).flatMap(({ metadata }): StoppingWorkload[] => {
    const { name } = metadata;
    const { copies = {}, claims } =
      distributionOf(records, { resource: 'deployments', namespace, name }) ?? {};
    if ((copies[zone] ?? 0) === 0) return [];
    const about = { kind: 'Deployment', namespace, name } as const;
    if (claims !== undefined) {
      const why = `the data of its claim ${Object.keys(claims).join(', ')} is in that zone`;
      return [{ ...about, why, remedy: 'back up its volumes outside the zone' }];
    }
    if (Object.keys(copies).length > 1) return [];
    const remedy = `add a zone with skein spread ${namespace} --over ZONES`;
    return [{ ...about, why: 'its namespace has no other zone', remedy }];
  });
}

/** Workloads with a standby stop only if their failover is not automatic, or has not happened. */
function withStandbys(
  view: ObjectView,
  records: Records,
  [zone, namespace]: readonly [string, string],
  stopping: readonly StoppingWorkload[],
): readonly StoppingWorkload[] {
  const movable = movableWorkloads(view, records, zone, namespace);
  const { standby = '' } = primaryOf(records, namespace) ?? {};
  const automatic = automaticFailoverOf(primaryOf(records, namespace));
  const isLost = isZoneLost(records, zone);
  return stopping.flatMap((workload) => {
    if (!movable.some(({ kind, name }) => kind === workload.kind && name === workload.name))
      return workload;
    if (automatic !== undefined && !isLost && !isZoneLost(records, standby)) return [];
    const remedy = isLost
      ? failoverCommand(namespace, standby)
      : `skein spread ${namespace} --single-writers move`;
    return {
      ...workload,
      why: `its standby in ${standby} does not take over by itself`,
      remedy,
      isMovable: true,
    };
  });
}

/** Covers the namespaces that this zone has. */
export const stoppingWith = (
  view: ObjectView,
  records: Records,
  zone: string,
): readonly StoppingWorkload[] =>
  Object.keys(charterOf(records)?.namespaces ?? {}).flatMap((namespace) =>
    withStandbys(
      view,
      records,
      [zone, namespace],
      [
        ...runOnceIn(view, records, zone, namespace),
        ...deploymentsIn(view, records, zone, namespace),
      ],
    ),
  );
