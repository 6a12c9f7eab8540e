// Lists the workloads of spread namespaces that stop with a zone, why each does not fail over, and what to change.
// Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { KubernetesObject } from '../../../kinds/kinds.ts';
import { charterOf } from '../../../objects/federation/charter.ts';
import { isZoneLost } from '../../../objects/federation/failover-records.ts';
import {
  failoverOutlook,
  keepsMajority,
  movableWorkloads,
  obstacleRemedy,
} from '../../../objects/federation/writer-status.ts';
import { failsOverAutomatically, primaryOf } from '../../../objects/federation/primary-record.ts';
import { runningZone } from '../../../objects/federation/run-once-zones.ts';
import { distributionOf } from '../../../objects/federation/zone-records.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { hasFinished, RUN_ONCE_KINDS, type RunOnceKind } from './run-once-status.ts';
import { lossOfAssigned } from '../jobs/job-explanation.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { geoWorkloads } from '../../../objects/federation/writer-workloads.ts';
import { samplePods } from '../../../objects/replication/sample-pods.ts';
import { protectCommand } from '../../../objects/storage/survival-goal.ts';
import { claimNamesOf } from '../../../objects/storage/volume-claims.ts';

type Records = Pick<StoreView, 'get'>;

export interface StoppingWorkload {
  readonly kind: RunOnceKind | 'Deployment';
  readonly namespace: string;
  readonly name: string;
  readonly why: string;
  readonly remedy: string;
  /** Set if an evacuation moves it, although it would stop if the zone were lost now. */
  readonly isMovable?: true;
  /** Set if it will fail over once a transfer or a vote that is under way has ended. */
  readonly isTemporary?: true;
}

const USE_DEPLOYMENT = 'run it as a Deployment';
const REMEDIES: Readonly<Record<RunOnceKind, string>> = {
  StatefulSet: 'skein protect NAMESPACE --survive zone; without data, run it as a Deployment',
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
        return [
          { kind, namespace, name, why, remedy: REMEDIES[kind].replace('NAMESPACE', namespace) },
        ];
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
      return [{ ...about, why, remedy: protectCommand(namespace, 'zone') }];
    }
    if (Object.keys(copies).length > 1) return [];
    const remedy = `add a zone with skein spread ${namespace} --over ZONES`;
    return [{ ...about, why: 'its namespace has no other zone', remedy }];
  });
}

/** With automatic failover, writers in another zone stop when no majority can renew their leases. */
function withoutLeases(
  view: ObjectView,
  records: Records,
  zone: string,
  namespace: string,
): readonly StoppingWorkload[] {
  const primary = primaryOf(records, namespace);
  if (!failsOverAutomatically(primary) || primary.zone === zone || keepsMajority(records, zone))
    return [];
  return geoWorkloads(view, namespace, primary).map(({ kind, name }) => ({
    kind,
    namespace,
    name,
    why: 'the remaining zones have no majority of the votes, so they cannot renew its lease',
    remedy: 'bring the lost voting zones back, or run skein zones lost ZONE',
  }));
}

/** Workloads with a standby stop only if their failover is not automatic, or has not happened. */
function withStandbys(
  view: ObjectView,
  records: Records,
  [zone, namespace]: readonly [string, string],
  stopping: readonly StoppingWorkload[],
): readonly StoppingWorkload[] {
  const movable = movableWorkloads(view, records, zone, namespace);
  const primary = primaryOf(records, namespace);
  if (primary === undefined || movable.length === 0) return stopping;
  const { to, copied, obstacle } = failoverOutlook(view, records, namespace, primary);
  const isLost = isZoneLost(records, zone);
  const pods = samplePods(view, namespace);
  return stopping.flatMap((workload): readonly StoppingWorkload[] => {
    const isSame = (other: { readonly kind: string; readonly name: string } | undefined): boolean =>
      other?.kind === workload.kind && other.name === workload.name;
    if (!movable.some(isSame)) return [workload];
    const uncopied = pods
      .filter((pod) => isSame(controllerOf(pod)))
      .flatMap(claimNamesOf)
      .find((name) => !copied.includes(name));
    const stops = (
      why: string,
      remedy: string,
      isTemporary = false,
    ): readonly StoppingWorkload[] => [
      { ...workload, why, remedy, isMovable: true, ...(isTemporary && { isTemporary }) },
    ];
    const manual = `its standby in ${to} does not take over by itself`;
    if (isLost)
      return stops(
        to === undefined ? 'no other zone has its data' : manual,
        `skein zones lost ${zone}`,
      );
    if (obstacle?.reason === 'Replicated') return stops(manual, protectCommand(namespace, 'zone'));
    const remedy = obstacleRemedy(namespace, obstacle);
    if (obstacle !== undefined) return stops(obstacle.message, remedy, obstacle.isTemporary);
    if (uncopied !== undefined)
      return stops(`its claim ${uncopied} has not been transferred to ${to} yet`, remedy, true);
    return keepsMajority(records, zone)
      ? []
      : stops(
          'the remaining zones have no majority of the votes',
          'bring the lost voting zones back',
        );
  });
}

export const stoppingIn = (
  view: ObjectView,
  records: Records,
  zone: string,
  namespace: string,
): readonly StoppingWorkload[] => [
  ...withStandbys(
    view,
    records,
    [zone, namespace],
    [
      ...runOnceIn(view, records, zone, namespace),
      ...deploymentsIn(view, records, zone, namespace),
    ],
  ),
  ...withoutLeases(view, records, zone, namespace),
];

/** Covers the namespaces that this zone has. */
export const stoppingWith = (
  view: ObjectView,
  records: Records,
  zone: string,
): readonly StoppingWorkload[] =>
  Object.keys(charterOf(records)?.namespaces ?? {}).flatMap((namespace) =>
    stoppingIn(view, records, zone, namespace),
  );
