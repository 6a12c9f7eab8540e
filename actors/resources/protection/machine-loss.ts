// Forecasts what the loss of a machine would do, by placing its pods on the others. Pure.

import { isNodeReady } from '../../kinds/core/node-status.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { isPodActive, isPodReady, isSuperseded } from '../../kinds/pod/pod-status.ts';
import {
  isExemptFromLease,
  isMarkedSingleWriter,
  isSingleWriter,
  isUnfenced,
} from '../../kinds/pod/single-writer.ts';
import { charterOf, ownZone, spreadOf } from '../../objects/federation/charter.ts';
import { isZoneLost } from '../../objects/federation/failover-records.ts';
import { primaryOf, replicatedClaim } from '../../objects/federation/primary-record.ts';
import { failoverCommand, failoverTarget } from '../../objects/federation/writer-status.ts';
import { geoWorkloads } from '../../objects/federation/writer-workloads.ts';
import { imageObstacle } from '../../objects/images/image-supply.ts';
import { MOVE_LABEL } from '../../objects/storage/volume-moves.ts';
import { evictionPolicy } from '../../objects/replication/eviction-policy.ts';
import { asReplacement, type TrialOutcome } from '../../objects/scheduling/trial-placement.ts';
import { isReplicated, nodesWithReplicas } from '../../objects/storage/replicated-volumes.ts';
import { claimRemedy, goalOf } from '../../objects/storage/survival-goal.ts';
import { claimNamesOf } from '../../objects/storage/volume-claims.ts';
import { endsWrites, isForManyNodes } from '../../objects/storage/volume-holders.ts';
import { UNREACHABLE } from '../../zone/replication/node-lifecycle/node-health.ts';
import { lossHandling } from '../../zone/replication/node-lifecycle/node-silence.ts';
import { evictionDueMs } from '../../zone/replication/node-lifecycle/tolerance.ts';
import { tolerates } from '../../kinds/pod/tolerations.ts';
import { applicationClaims, machinesOf, volumeOf } from './claim-protection.ts';
import { imagesOnNone, type ForecastFacts } from './forecast-facts.ts';
import {
  OUTCOMES,
  type ClaimForecast,
  type Explained,
  type Forecast,
  type WorkloadForecast,
} from './forecast.ts';
import { standbyFate, zoneLoss } from './zone-loss.ts';

type Pod = Stored<'Pod'>;

/** From a power cut until the replacement of a stateless pod runs. */
const REPLACEMENT_SECONDS = 3;
/** The home zone checks once a minute for replicas that do not fit in their zone. */
const REDISTRIBUTION_SECONDS = 65;

export const NO_QUORUM: Explained = {
  why: 'the remaining machines have no quorum, so nothing is replaced',
  remedy: 'a zone needs three voters that are up; a small machine can join with --witness',
};

export const keepsQuorum = ({ voters }: Pick<ForecastFacts, 'voters'>, machine: string): boolean =>
  voters.filter(({ name, isAlive }) => isAlive && name !== machine).length > voters.length / 2;

/** The workload that users know: a Deployment instead of its ReplicaSet, or the pod itself. */
export function workloadOf(
  { view }: Pick<ForecastFacts, 'view'>,
  pod: Pod,
): Pick<WorkloadForecast, 'kind' | 'namespace' | 'name'> {
  const { namespace } = pod.metadata;
  const owner = controllerOf(pod);
  const set =
    owner?.kind === 'ReplicaSet' ? view.get('ReplicaSet', namespace, owner.name) : undefined;
  const { kind = 'Pod', name = pod.metadata.name } = (set && controllerOf(set)) ?? owner ?? {};
  return { kind, namespace, name };
}

/** The pods of DaemonSets and static pods belong to their machine. */
export const isApplicationPod = (pod: Pod): boolean =>
  isPodActive(pod) &&
  !isSuperseded(pod) &&
  (pod.spec?.nodeName ?? '') !== '' &&
  pod.metadata.labels?.[MOVE_LABEL] === undefined &&
  !['DaemonSet', 'Node'].includes(controllerOf(pod)?.kind ?? '');

function claimFate(
  facts: ForecastFacts,
  claim: Stored<'PersistentVolumeClaim'>,
  machine: string,
): readonly ClaimForecast[] {
  const { view, records } = facts;
  const { namespace, name } = claim.metadata;
  const volume = volumeOf(view, claim);
  const machines = machinesOf(view, volume);
  if (volume === undefined || !machines.includes(machine)) return [];
  const primary = primaryOf(records, namespace);
  if (replicatedClaim(primary, name) !== undefined)
    return primary!.zone === ownZone(records) ? [standbyFate(facts, namespace, name)] : [];
  const other = machines.find(
    (node) => node !== machine && isNodeReady(view.get('Node', '', node) ?? {}),
  );
  if (!isReplicated(volume)) {
    const remedy = claimRemedy(claim, goalOf(view, namespace) ?? 'machine');
    return [{ namespace, name, loses: 'all', why: `its data is only on ${machine}`, remedy }];
  }
  if (other !== undefined)
    return [{ namespace, name, loses: 'nothing', why: `${other} has a current replica` }];
  const behind = nodesWithReplicas(volume).find((node) => node !== machine) ?? '';
  const isTemporary = isNodeReady(view.get('Node', '', behind) ?? {});
  const remedy = isTemporary
    ? `wait until ${behind} has caught up`
    : `bring ${behind} back; after ten minutes, another machine gets its replica`;
  return [
    {
      namespace,
      name,
      loses: 'all',
      why: `its only current replica is on ${machine}`,
      remedy,
      isTemporary,
    },
  ];
}

/** Why a pod's volume cannot go to another machine by itself. */
function volumeObstacle(
  { view }: ForecastFacts,
  pod: Pod,
  claims: readonly ClaimForecast[],
): Explained | undefined {
  for (const name of claimNamesOf(pod)) {
    const fate = claims.find((one) => one.name === name);
    if (fate !== undefined && fate.loses !== 'nothing')
      return {
        why: `its claim ${name} is not available: ${fate.why}`,
        remedy: fate.remedy,
        isTemporary: fate.isTemporary,
      };
    const volume = volumeOf(view, view.get('PersistentVolumeClaim', pod.metadata.namespace, name));
    const { csi, iscsi } = volume?.spec ?? {};
    if (
      (csi ?? iscsi) === undefined ||
      isForManyNodes(volume!) ||
      endsWrites(view.get('CSIDriver', '', csi?.driver ?? ''))
    )
      continue;
    const remedy = csi
      ? `if the storage system fences a detached machine: skein annotate csidriver ${csi.driver} skein.dev/ends-writes=true`
      : `skein volumes move ${name} --class replicated`;
    return {
      why: `its claim ${name} waits until a person confirms that the machine is off`,
      remedy,
    };
  }
  return undefined;
}

/** The seconds until the pod's replacement runs, or why it gets none. */
function replacementDelay({ view, records }: ForecastFacts, pod: Pod): number | Explained {
  if (controllerOf(pod) === undefined)
    return { why: 'it has no controller that would replace it', remedy: 'run it as a Deployment' };
  if (isUnfenced(pod))
    return {
      why: 'nothing fences it, so its replacement waits until a person confirms that the machine is off',
      remedy: `skein describe pod ${pod.metadata.name} says why`,
    };
  const policy = evictionPolicy(records);
  const taint = { key: UNREACHABLE, effect: 'NoExecute', timeAdded: new Date(0).toISOString() };
  const { replacement, deleteAfterSeconds } = lossHandling(view, pod, policy, {
    kernelResponds: false,
  });
  const isTolerated = (pod.spec?.tolerations ?? []).some((one) => tolerates(one, taint));
  const waitSeconds = isTolerated
    ? evictionDueMs(pod, [taint], 0) / 1_000
    : replacement === 'none'
      ? deleteAfterSeconds
      : 0;
  if (waitSeconds === Infinity)
    return {
      why: 'it tolerates an unreachable machine without a time limit',
      remedy: `remove its toleration of ${UNREACHABLE}`,
    };
  return (
    REPLACEMENT_SECONDS + Math.max(waitSeconds, isSingleWriter(pod) ? policy.writerLeaseSeconds : 0)
  );
}

interface PodFate extends Explained {
  readonly pod: Pod;
  /** Set if it would be replaced, but no other machine of the zone could run it. */
  readonly lacksCapacity?: true;
  /** Set if it is replaced: on a machine of this zone, or in another zone. */
  readonly replacement?: { readonly node: string; readonly seconds: number };
}

/** The home zone gives the replicas that no longer fit in this zone to zones that have capacity. */
function redistributed(facts: ForecastFacts, fates: readonly PodFate[]): readonly PodFate[] {
  const { records, readinessOf } = facts;
  const about = workloadOf(facts, fates[0]!.pod);
  const { among = [], self, home } = spreadOf(records, about.namespace) ?? {};
  if (about.kind !== 'Deployment' || home === undefined || isZoneLost(records, home)) return fates;
  const slots = among
    .filter((zone) => zone !== self && charterOf(records)?.zones[zone]?.isDrained !== true)
    .flatMap((zone) =>
      Array<string>(
        Math.min(fates.length, readinessOf(zone, about.namespace)?.spareReplicas[about.name] ?? 0),
      ).fill(zone),
    );
  const unplaced = fates.filter(({ lacksCapacity }) => lacksCapacity === true);
  return fates.map((fate) => {
    const zone = slots[unplaced.indexOf(fate)];
    return zone === undefined
      ? fate
      : { pod: fate.pod, replacement: { node: zone, seconds: REDISTRIBUTION_SECONDS } };
  });
}

function summary(
  facts: ForecastFacts,
  machine: string,
  fates: readonly PodFate[],
): WorkloadForecast {
  const { view, records } = facts;
  const about = workloadOf(facts, fates[0]!.pod);
  const { kind, namespace, name } = about;
  const { readyReplicas = 0 } =
    (kind === 'Deployment' || kind === 'StatefulSet' || kind === 'ReplicaSet'
      ? view.get(kind, namespace, name)?.status
      : undefined) ?? {};
  const hasOthers = readyReplicas > fates.filter(({ pod }) => isPodReady(pod)).length;
  const replacements = fates.flatMap(({ replacement }) => replacement ?? []);
  const { why, remedy, isTemporary } =
    fates.find(({ replacement }) => replacement === undefined) ?? {};
  if (replacements.length === 0)
    return { ...about, outcome: hasOthers ? 'shrinks' : 'stops', why, remedy, isTemporary };
  const others = view
    .list('Node')
    .filter((node) => isNodeReady(node) && node.metadata.name !== machine);
  return {
    ...about,
    outcome: hasOthers ? (why === undefined ? 'continues' : 'shrinks') : 'restarts',
    why,
    remedy,
    to: [...new Set(replacements.map(({ node }) => node))],
    seconds: Math.min(...replacements.map(({ seconds }) => seconds)),
    missingImages: imagesOnNone(view, records, fates[0]!.pod, others),
  };
}

/** Without a quorum, single writers on all machines lose their leases. */
function podsAffected(facts: ForecastFacts, machine: string): readonly Pod[] {
  const own = facts.view.podsOnNode(machine);
  const leased = keepsQuorum(facts, machine)
    ? []
    : facts.view
        .list('Pod')
        .filter(
          (pod) =>
            pod.spec?.nodeName !== machine && isMarkedSingleWriter(pod) && !isExemptFromLease(pod),
        );
  return [...own, ...leased].filter(isApplicationPod);
}

function podFates(
  facts: ForecastFacts,
  machine: string,
  claims: readonly ClaimForecast[],
): readonly PodFate[] {
  const pods = podsAffected(facts, machine);
  const hasQuorum = keepsQuorum(facts, machine);
  const delays = new Map(
    pods.map((pod) => {
      const own = claims.filter(({ namespace }) => namespace === pod.metadata.namespace);
      return [
        pod,
        volumeObstacle(facts, pod, own) ?? (hasQuorum ? replacementDelay(facts, pod) : NO_QUORUM),
      ];
    }),
  );
  // Stateless pods are replaced first, and take the capacity first.
  const replaced = pods
    .filter((pod) => typeof delays.get(pod) === 'number')
    .toSorted((a, b) => Number(delays.get(a)) - Number(delays.get(b)));
  const placed = facts.tryPlacement({
    pods: replaced.map((pod) => asReplacement(facts.view, pod)),
    without: pods,
    isUsable: (node) => node !== machine,
  });
  const outcomes = new Map<string, TrialOutcome>(placed.map((one) => [one.pod.metadata.uid, one]));
  return pods.map((pod): PodFate => {
    const seconds = delays.get(pod)!;
    if (typeof seconds !== 'number') return { pod, ...seconds };
    const { node, why } = outcomes.get(pod.metadata.uid)!;
    if (node === undefined)
      return {
        pod,
        lacksCapacity: true,
        why: `no other machine could run it: ${why}`,
        remedy: 'add a machine that can, or relax its requests and selectors',
      };
    const obstacle = imageObstacle(facts, pod, { machines: [machine], fate: 'lost' });
    return { pod, ...(obstacle ?? { replacement: { node, seconds } }) };
  });
}

/** The workloads of a spread namespace that other zones take over although only this machine is lost. */
function takenOver(
  facts: ForecastFacts,
  machine: string,
  namespace: string,
  local: readonly WorkloadForecast[],
): readonly WorkloadForecast[] {
  const { view, records } = facts;
  const { self } = spreadOf(records, namespace) ?? {};
  if (self === undefined) return local;
  const ofZone = zoneLoss(facts, self, namespace).workloads;
  const primary = primaryOf(records, namespace);
  const machines = Object.values(primary?.zone === self ? primary.claims : {}).flatMap(({ id }) =>
    machinesOf(view, view.get('PersistentVolume', '', id)),
  );
  const writers =
    primary && machines.includes(machine) ? geoWorkloads(view, namespace, primary) : [];
  const hasQuorum = keepsQuorum(facts, machine);
  return local.map((one) => {
    const isSame = (other: { readonly kind: string; readonly name: string }): boolean =>
      other.kind === one.kind && other.name === one.name;
    const remote = ofZone.find(isSame) ?? one;
    if (!writers.some(isSame))
      return !hasQuorum && OUTCOMES.indexOf(remote.outcome) < OUTCOMES.indexOf(one.outcome)
        ? remote
        : one;
    const holder = machines.find((node) => node !== machine);
    if (holder === undefined || remote.outcome === 'stops' || !hasQuorum) return remote;
    const why = `${holder} has another volume of the namespace and keeps the writers' lease, so the standby does not take over by itself`;
    return {
      ...one,
      why,
      remedy: `${failoverCommand(namespace, failoverTarget(records, namespace, primary!) ?? 'ZONE')}; in advance, keep these volumes on one machine with skein volumes move`,
    };
  });
}

export function machineLoss(
  facts: ForecastFacts,
  machine: string,
  namespaces: readonly string[],
): Forecast {
  const { view } = facts;
  // The pods of all namespaces compete for the remaining capacity.
  const affected = new Set([
    ...namespaces,
    ...view.podsOnNode(machine).map(({ metadata }) => metadata.namespace),
  ]);
  const claims = [...affected]
    .flatMap((namespace) => applicationClaims(view, namespace))
    .flatMap((claim) => claimFate(facts, claim, machine));
  const byWorkload = Map.groupBy(podFates(facts, machine, claims), (fate) =>
    JSON.stringify(workloadOf(facts, fate.pod)),
  );
  const local = [...byWorkload.values()].map((fates) =>
    summary(facts, machine, redistributed(facts, fates)),
  );
  return {
    workloads: namespaces.flatMap((namespace) => {
      const own = local.filter((one) => one.namespace === namespace);
      return own.length === 0 ? [] : takenOver(facts, machine, namespace, own);
    }),
    claims: claims.filter(({ namespace }) => namespaces.includes(namespace)),
    keepsQuorum: keepsQuorum(facts, machine),
  };
}
