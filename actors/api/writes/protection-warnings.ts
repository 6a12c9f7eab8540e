// Warns of a write that breaks the survival goal of a namespace, or its automatic failover. Pure.

import type { PersistentVolumeClaim, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type { StoreView } from '../../../consensus/index.ts';
import type { KindId, KubernetesObject, Stored } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { charterOf } from '../../objects/federation/charter.ts';
import { failsOverAutomatically, primaryOf } from '../../objects/federation/primary-record.ts';
import {
  failoverObstacle,
  geoWorkloads,
  hasGeoClass,
} from '../../objects/federation/writer-workloads.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { allowsNode } from '../../objects/scheduling/allowed-nodes.ts';
import { isStandby } from '../../objects/storage/geo-volumes.ts';
import { nodesWithReplicas } from '../../objects/storage/replicated-volumes.ts';
import {
  expectedClassOf,
  goalOf,
  GOALS,
  protectCommand,
  SURVIVE,
  type SurvivalGoal,
} from '../../objects/storage/survival-goal.ts';
import { LOCAL_PROVISIONER, nodeOfLocalVolume } from '../../objects/storage/volume-claims.ts';

type Warnings = readonly string[];
type Records = Pick<StoreView, 'get'>;
type Workload = Stored<'Deployment'> | Stored<'StatefulSet'>;

function claimProblem(
  view: ObjectView,
  goal: SurvivalGoal,
  claim: PersistentVolumeClaim,
): Warnings {
  const className = expectedClassOf(view, claim);
  const isLocal =
    (view.get('StorageClass', '', className)?.provisioner ?? LOCAL_PROVISIONER) ===
    LOCAL_PROVISIONER;
  if (goal === 'zone' ? hasGeoClass(view, claim) : !isLocal) return [];
  const { namespace = '', name } = claim.metadata ?? {};
  return [
    `the claim ${name} has no copy outside its ${goal}; leave storageClassName out, or run ${protectCommand(namespace, goal)} once it has a volume`,
  ];
}

function placementProblem(
  view: ObjectView,
  goal: SurvivalGoal,
  spec: PodSpec | undefined,
): Warnings {
  const pod = { metadata: { namespace: '', name: '', uid: '' }, ...(spec && { spec }) };
  const named = spec?.nodeName ?? spec?.nodeSelector?.['kubernetes.io/hostname'];
  const allowed =
    named === undefined && goal === 'machine'
      ? view.list('Node').filter((node) => allowsNode(pod, node))
      : [];
  const only = named ?? (allowed.length === 1 ? allowed[0]!.metadata.name : undefined);
  return only === undefined ? [] : [`its pods can run only on ${only}`];
}

/** Only a change that turns automatic failover off counts. */
function failoverProblem(
  view: ObjectView,
  records: Records,
  kind: 'Deployment' | 'StatefulSet',
  workload: Workload,
): string | undefined {
  const { namespace, name } = workload.metadata;
  const primary = primaryOf(records, namespace);
  if (!failsOverAutomatically(primary) && goalOf(view, namespace) !== 'zone') return undefined;
  const list = ((asked: KindId, within?: string) =>
    asked === kind
      ? [workload]
      : asked === 'StorageClass'
        ? view.list(asked, within)
        : []) as ObjectView['list'];
  // A claim that is applied after its workload gets the default class.
  const get = ((asked: KindId, within: string, named: string) =>
    view.get(asked, within, named) ??
    (asked === 'PersistentVolumeClaim' && kind === 'Deployment'
      ? { metadata: { namespace: within, name: named } }
      : undefined)) as ObjectView['get'];
  const own = geoWorkloads({ get, list }, namespace, primary).filter((one) => one.name === name);
  return own.length === 0 ? undefined : failoverObstacle(own, charterOf(records)?.voters ?? []);
}

function goalProblems(
  view: ObjectView,
  goal: SurvivalGoal,
  kind: KindId,
  next: KubernetesObject,
  isNew: boolean,
): Warnings {
  const { namespace } = next.metadata ?? {};
  switch (kind) {
    case 'PersistentVolumeClaim':
      return isNew ? claimProblem(view, goal, next as PersistentVolumeClaim) : [];
    case 'Deployment':
      return placementProblem(view, goal, (next as Workload).spec?.template.spec);
    case 'StatefulSet': {
      const {
        template,
        volumeClaimTemplates = [],
        replicas = 1,
      } = (next as Stored<'StatefulSet'>).spec ?? {};
      const lastClaim = (one: PersistentVolumeClaim): PersistentVolumeClaim => {
        const name = `${one.metadata?.name}-${next.metadata?.name}-${Math.max(0, replicas - 1)}`;
        return (
          view.get('PersistentVolumeClaim', namespace!, name) ?? {
            ...one,
            metadata: { ...one.metadata, namespace: namespace!, name },
          }
        );
      };
      return [
        ...placementProblem(view, goal, template?.spec),
        ...volumeClaimTemplates.flatMap((one) => claimProblem(view, goal, lastClaim(one))),
      ];
    }
    case 'Pod':
      return isNew &&
        controllerOf(next) === undefined &&
        (next as Stored<'Pod'>).spec?.restartPolicy === 'Always'
        ? ['nothing replaces a pod without a controller']
        : [];
    case 'Placement': {
      const { zones, singleWriters, jobs } = (next as Stored<'Placement'>).spec ?? {};
      const isEnough = zones?.length !== 1 && singleWriters === 'move' && jobs === 'anywhere';
      return goal === 'machine' || isEnough
        ? []
        : ['its Placement needs several zones, singleWriters: move and jobs: anywhere'];
    }
    default:
      return [];
  }
}

/** A cordoned machine cannot take over with its replica or its standby. */
function cordonWarnings(
  view: ObjectView,
  next: Stored<'Node'>,
  old: Stored<'Node'> | undefined,
): Warnings {
  if (next.spec?.unschedulable !== true || old?.spec?.unschedulable === true) return [];
  const { name } = next.metadata;
  const namespaces = view.list('PersistentVolume').flatMap((volume) => {
    const hasStandby = isStandby(volume) && nodeOfLocalVolume(volume) === name;
    const namespace = volume.spec?.claimRef?.namespace ?? '';
    return hasStandby ||
      (nodesWithReplicas(volume).includes(name) && goalOf(view, namespace) !== undefined)
      ? namespace
      : [];
  });
  return [...new Set(namespaces)].map(
    (namespace) =>
      `${name} has a replica of the data of namespace ${namespace}, whose pods cannot fail over to it while it is cordoned`,
  );
}

/** `old` is undefined for a new object. */
export function protectionWarnings(
  view: ObjectView,
  records: Records,
  kind: KindId,
  next: KubernetesObject,
  old: KubernetesObject | undefined,
): Warnings {
  const { namespace = '', annotations } = next.metadata ?? {};
  if (kind === 'Node')
    return cordonWarnings(view, next as Stored<'Node'>, old as Stored<'Node'> | undefined);
  if (kind === 'Namespace') {
    const given = annotations?.[SURVIVE];
    return given === undefined || GOALS.some((goal) => goal === given)
      ? []
      : [`${SURVIVE}: "${given}" has no effect; use ${GOALS.join(' or ')}`];
  }
  const goal = goalOf(view, namespace);
  const manual =
    kind === 'Deployment' || kind === 'StatefulSet'
      ? failoverProblem(view, records, kind, next as Workload)
      : undefined;
  return [
    ...(goal === undefined ? [] : goalProblems(view, goal, kind, next, old === undefined)).map(
      (why) => `namespace ${namespace} must survive the loss of a ${goal}, but ${why}`,
    ),
    ...(manual === undefined
      ? []
      : [`the volumes of namespace ${namespace} cannot fail over automatically: ${manual}`]),
  ];
}
