// Forecasts what the loss of a zone would do to one namespace. Pure.

import { ownZone, spreadOf } from '../../objects/federation/charter.ts';
import { lacksData, primaryOf, replicatedClaim } from '../../objects/federation/primary-record.ts';
import { volumeReportsOf } from '../../objects/federation/volume-reports.ts';
import {
  failoverCommand,
  failoverOutlook,
  movableWorkloads,
  obstacleRemedy,
} from '../../objects/federation/writer-status.ts';
import { hasGeoClass } from '../../objects/federation/writer-workloads.ts';
import { distributionOf } from '../../objects/federation/zone-records.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { isRefused, restartObstacle, sourceProblem } from '../../objects/images/image-supply.ts';
import { belongsTo } from '../../objects/maintenance/workloads.ts';
import { samplePods } from '../../objects/replication/sample-pods.ts';
import { claimRemedy, protectCommand } from '../../objects/storage/survival-goal.ts';
import { stoppingIn } from '../../zone/federation/distribution/stopping-workloads.ts';
import { moveOf } from '../../zone/federation/distribution/zone-loss-forecast.ts';
import { applicationClaims, isApplicationClaimNamed } from './claim-protection.ts';
import type { ForecastFacts } from './forecast-facts.ts';
import type { ClaimForecast, Explained, Forecast, WorkloadForecast } from './forecast.ts';

/** A zone counts as lost after 30 s. A standby also waits for the leases of the old writers. */
const REPLICAS_SECONDS = 35;
const TAKEOVER_SECONDS = 45;

type Effects = Omit<Forecast, 'keepsQuorum'>;
type About = Pick<WorkloadForecast, 'kind' | 'namespace' | 'name'>;

interface Failover {
  readonly lost: string;
  readonly to: readonly string[];
  /** How long the workload is down; undefined if replicas in other zones serve meanwhile. */
  readonly seconds: number | undefined;
}

/** Why a zone that lacks these images could not pull them. Its pods have the same logins as those of this zone. */
function pullObstacle(
  { view, supplyOf }: ForecastFacts,
  about: About,
  missing: readonly string[],
): Explained | undefined {
  const pod = view
    .list('Pod', about.namespace)
    .find((one) => belongsTo(one, about) && supplyOf(one) !== undefined);
  if (pod === undefined) return undefined;
  const obstacles = supplyOf(pod)!.images.map((supply) =>
    missing.includes(supply.image) && (isRefused(supply) || supply.source === 'local')
      ? sourceProblem(about.namespace, supply)
      : restartObstacle(pod, supply),
  );
  return obstacles.find((obstacle) => obstacle !== undefined);
}

/** A workload whose pods fail over to other zones, as far as those can run them. */
function afterFailover(
  facts: ForecastFacts,
  about: About,
  { lost, to, seconds }: Failover,
): WorkloadForecast {
  const offers = to.map((zone) => ({
    zone,
    ...facts.readinessOf(zone, about.namespace)?.afterLossOf[lost]?.[`${about.kind}/${about.name}`],
  }));
  const unfit = offers.find(({ why }) => why !== undefined);
  const fit = offers.find(({ canRun }) => canRun !== false);
  const noImage = fit && pullObstacle(facts, about, fit.missingImages ?? []);
  if (noImage !== undefined)
    return { ...about, outcome: seconds === undefined ? 'shrinks' : 'stops', ...noImage };
  const problem =
    to.length === 0
      ? { why: 'no other zone of its namespace is open', remedy: 'skein zones shows their state' }
      : unfit && {
          why: `it could not run in ${unfit.zone}: ${unfit.why}`,
          remedy: `add a machine that can run it to ${unfit.zone}`,
        };
  if (seconds === undefined)
    return { ...about, outcome: problem === undefined ? 'continues' : 'shrinks', to, ...problem };
  return fit === undefined
    ? { ...about, outcome: 'stops', ...problem }
    : {
        ...about,
        outcome: 'restarts',
        to,
        seconds,
        missingImages: fit.missingImages ?? [],
        ...problem,
      };
}

function workloadsOf(
  facts: ForecastFacts,
  zone: string,
  namespace: string,
): readonly WorkloadForecast[] {
  const { view, records } = facts;
  const stopping = stoppingIn(view, records, zone, namespace);
  const survives = (about: About): boolean =>
    !stopping.some(({ kind, name }) => kind === about.kind && name === about.name);
  const standby = primaryOf(records, namespace)?.standby ?? '';
  const writers = movableWorkloads(view, records, zone, namespace)
    .filter(({ kind, name }) => view.get(kind, namespace, name)?.spec?.replicas !== 0)
    .map(({ kind, name }) => ({ kind, namespace, name }))
    .filter(survives);
  const stateless = view
    .list('Deployment', namespace)
    .flatMap(({ metadata: { name } }): WorkloadForecast[] => {
      const about = { kind: 'Deployment', namespace, name };
      const distribution = distributionOf(records, { resource: 'deployments', namespace, name });
      if (distribution === undefined || distribution.claims !== undefined || !survives(about))
        return [];
      const move = moveOf(records, distribution, zone);
      if (move === undefined) return [];
      const readyIn = (one: string): number | undefined =>
        facts.readinessOf(one, namespace)?.readyReplicas[name];
      const isServedElsewhere = spreadOf(records, namespace)!.among.some(
        (one) => one !== zone && (readyIn(one) ?? 0) > 0,
      );
      if (isServedElsewhere && readyIn(zone) === 0) return [];
      const isDown = move.isOnlyZone === true || (!isServedElsewhere && (readyIn(zone) ?? 0) > 0);
      const seconds = isDown ? REPLICAS_SECONDS : undefined;
      return [afterFailover(facts, about, { lost: zone, to: Object.keys(move.to), seconds })];
    });
  return [
    ...stopping.map((one): WorkloadForecast => ({ ...one, outcome: 'stops' })),
    ...writers.map((about) => ({
      ...afterFailover(facts, about, { lost: zone, to: [standby], seconds: TAKEOVER_SECONDS }),
      isMovable: true as const,
    })),
    ...stateless,
  ];
}

/** What a geo-replicated claim loses with its volume in the primary zone. */
export function standbyFate(
  { view, records }: Pick<ForecastFacts, 'view' | 'records'>,
  namespace: string,
  name: string,
): ClaimForecast {
  const { to, copied, obstacle } = failoverOutlook(
    view,
    records,
    namespace,
    primaryOf(records, namespace)!,
  );
  if (copied.includes(name))
    return {
      namespace,
      name,
      loses: 'recent',
      why: `${to} has a snapshot of it`,
      remedy: failoverCommand(namespace, to!),
    };
  const isTemporary = to !== undefined && (obstacle?.isTemporary ?? true);
  return {
    namespace,
    name,
    loses: 'all',
    why: obstacle?.message ?? `it has not been transferred to ${to} yet`,
    remedy: obstacleRemedy(namespace, obstacle),
    isTemporary,
  };
}

function claimsOf(facts: ForecastFacts, zone: string, namespace: string): readonly ClaimForecast[] {
  const { view, records } = facts;
  const primary = primaryOf(records, namespace);
  const replicated = Object.keys(primary?.zone === zone ? primary.claims : {}).filter(
    (name) => !lacksData(replicatedClaim(primary, name)),
  );
  const names =
    zone === (ownZone(records) ?? zone)
      ? applicationClaims(view, namespace).flatMap(({ metadata, status }) =>
          status?.phase === 'Bound' ? metadata.name : [],
        )
      : [...volumeReportsOf(records, zone, namespace)].flatMap(([name, { hasVolume }]) =>
          hasVolume && isApplicationClaimNamed(view, namespace, name) ? name : [],
        );
  const others = names.filter((name) => replicatedClaim(primary, name) === undefined);
  return [
    ...replicated.map((name) => standbyFate(facts, namespace, name)),
    ...others.map((name): ClaimForecast => {
      const claim = view.get('PersistentVolumeClaim', namespace, name);
      const isTemporary =
        claim !== undefined &&
        hasGeoClass(view, claim) &&
        spreadOf(records, namespace) !== undefined;
      return {
        namespace,
        name,
        loses: 'all',
        why: 'its data is only in that zone',
        remedy: claim ? claimRemedy(claim, 'zone') : protectCommand(namespace, 'zone'),
        isTemporary,
      };
    }),
  ];
}

/** A zone knows only its own namespaces, and those that are spread to it. */
export function zoneLoss(facts: ForecastFacts, zone: string, namespace: string): Effects {
  const { view, records } = facts;
  if (spreadOf(records, namespace) !== undefined)
    return {
      workloads: workloadsOf(facts, zone, namespace),
      claims: claimsOf(facts, zone, namespace),
    };
  if (zone !== (ownZone(records) ?? zone)) return { workloads: [], claims: [] };
  const owners = new Map(
    samplePods(view, namespace, true).map((pod) => [controllerOf(pod)!.uid, controllerOf(pod)!]),
  );
  const stop = {
    outcome: 'stops',
    why: 'its namespace exists only in that zone',
    remedy: protectCommand(namespace, 'zone'),
  } as const;
  return {
    workloads: [...owners.values()].map(({ kind, name }) => ({ kind, namespace, name, ...stop })),
    claims: claimsOf(facts, zone, namespace),
  };
}
