// Checks a namespace against a survival goal, by forecasting each loss that the goal covers.

import { isRemoved } from '../../zone/federation/distribution/zone-outages.ts';
import { createPace, type Clock } from '../../../runtime/index.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import type { FederationProblem } from '../../node/health/examination.ts';
import { charterOf, ownZone, spreadOf } from '../../objects/federation/charter.ts';
import { zoneRefusal } from '../../objects/federation/claim-zones.ts';
import { isZoneLost } from '../../objects/federation/failover-records.ts';
import { primaryOf, replicatedClaim } from '../../objects/federation/primary-record.ts';
import { protectedNamespaces } from '../../objects/images/standby-images.ts';
import { relatedClaims } from '../../objects/storage/claim-users.ts';
import { geoRefusal, isGeoVolume } from '../../objects/storage/geo-volumes.ts';
import {
  isReplicated,
  REPLICAS_MISSING_KEY,
  replicationAddress,
} from '../../objects/storage/replicated-volumes.ts';
import {
  conversionRefusal,
  goalOf,
  protectCommand,
  type SurvivalGoal,
} from '../../objects/storage/survival-goal.ts';
import { applicationClaims, machinesOf, volumeOf } from './claim-protection.ts';
import { gatherFacts, type ForecastDependencies, type ForecastFacts } from './forecast-facts.ts';
import {
  OUTCOMES,
  type ClaimForecast,
  type Explained,
  type Forecast,
  type Loss,
  type WorkloadForecast,
} from './forecast.ts';
import { forecastLoss } from './loss-forecast.ts';
import { isApplicationPod, keepsQuorum, NO_QUORUM } from './machine-loss.ts';

/** The most machines whose loss is forecast for one namespace: those with its volumes, then those with most of its pods. */
const MACHINES_LIMIT = 50;
/** The most machines that a message names. */
const NAMED_LIMIT = 3;

/** A reason why the goal is not met. */
export interface Gap extends Explained {
  readonly why: string;
}

export interface Survival {
  /** What the cluster lacks for the goal. */
  readonly prerequisites: readonly Gap[];
  /** What it would lack if a claim were added. */
  readonly forNewClaims: readonly Gap[];
  /** The claims in this zone that need the goal's class. Each group is used together, and moves together. */
  readonly conversions: readonly (readonly string[])[];
  /** The other zones that are still pulling the namespace's images. */
  readonly pullingZones?: readonly string[];
  /** For each workload and claim, the worst of all losses. */
  readonly workloads: readonly WorkloadForecast[];
  readonly claims: readonly ClaimForecast[];
  readonly gaps: readonly Gap[];
}

function conversionsOf(
  { view, records }: ForecastFacts,
  namespace: string,
  goal: SurvivalGoal,
): readonly (readonly string[])[] {
  const names = applicationClaims(view, namespace).flatMap((claim) => {
    const volume = volumeOf(view, claim);
    if (volume === undefined || zoneRefusal(view, records, claim) !== undefined) return [];
    // A standby in another zone also stands in for a lost machine.
    const isProtected =
      goal === 'zone'
        ? isGeoVolume(volume)
        : isReplicated(volume) ||
          machinesOf(view, volume).length === 0 ||
          replicatedClaim(primaryOf(records, namespace), claim.metadata.name) !== undefined;
    return isProtected || conversionRefusal(goal, claim) !== undefined ? [] : claim.metadata.name;
  });
  const groups = names.map((name) =>
    relatedClaims(view, namespace, [name], (other) => names.includes(other)).toSorted(),
  );
  return [...new Map(groups.map((group) => [group.join(), group])).values()];
}

function machinePrerequisites(
  facts: ForecastFacts,
  namespace: string,
  needsClass: boolean,
): readonly Gap[] {
  const { view, records, voters } = facts;
  const nodes = view.list('Node').filter(isNodeReady);
  const lacking = nodes.filter((node) => replicationAddress(node) === undefined);
  const reasonOf = ({ metadata }: (typeof nodes)[number]): string =>
    metadata.annotations?.[REPLICAS_MISSING_KEY] ?? 'it has not reported DRBD';
  const reasons = [...new Set(lacking.map(reasonOf))].slice(0, NAMED_LIMIT).map((reason) => {
    const names = lacking
      .filter((node) => reasonOf(node) === reason)
      .map(({ metadata }) => metadata.name);
    return `${names.slice(0, NAMED_LIMIT).join(', ')}${names.length > NAMED_LIMIT ? ' and others' : ''}: ${reason}`;
  });
  // Other zones take over from a zone without a quorum.
  const hasMargin =
    voters.every(({ name }) => keepsQuorum(facts, name)) ||
    (!needsClass && spreadOf(records, namespace) !== undefined);
  const alive = voters.filter(({ isAlive }) => isAlive).length;
  const isJoining = alive === voters.length && nodes.length >= 3;
  const isUnreported = lacking.some(
    ({ metadata }) => metadata.annotations?.[REPLICAS_MISSING_KEY] === undefined,
  );
  return [
    ...(hasMargin
      ? []
      : [
          {
            why: `this zone has ${alive} ${alive === 1 ? 'voter' : 'voters'} up, and loses its quorum with one machine`,
            remedy: isJoining
              ? 'wait until the machines that have joined vote too'
              : NO_QUORUM.remedy,
            ...(isJoining && { isTemporary: true }),
          },
        ]),
    ...(needsClass && nodes.length - lacking.length < 2
      ? [
          {
            why: `a replicated volume needs two machines with DRBD, and there ${nodes.length - lacking.length === 1 ? 'is one' : 'are none'}`,
            remedy: reasons.join('; ') || 'add a machine',
            ...(isUnreported && { isTemporary: true }),
          },
        ]
      : []),
  ];
}

function zonePrerequisites(
  { view, records, readinessOf }: ForecastFacts,
  namespace: string,
  needsClass: boolean,
): readonly Gap[] {
  const { zones = {}, voters = [] } = charterOf(records) ?? {};
  const self = ownZone(records) ?? '';
  const others = Object.keys(zones).filter(
    (zone) => zone !== self && zones[zone]!.isWitness !== true,
  );
  if (others.length === 0)
    return [
      {
        why: 'there is no other zone that runs pods',
        remedy: 'add one: skein token create --new-zone NAME',
      },
    ];
  const hasData =
    needsClass ||
    applicationClaims(view, namespace).length > 0 ||
    primaryOf(records, namespace) !== undefined;
  const up = voters.filter((zone) => !isZoneLost(records, zone));
  const lost = voters.find((zone) => !up.includes(zone));
  if (
    hasData &&
    lost === undefined &&
    voters.length < 3 &&
    Object.keys(zones).filter((zone) => !isZoneLost(records, zone)).length >= 3
  )
    return [
      {
        why: 'volumes fail over by the vote of three zones, and the newest do not vote yet',
        remedy: 'wait a minute',
        isTemporary: true,
      },
    ];
  if (hasData && up.length - 1 <= voters.length / 2)
    return [
      {
        why: `volumes fail over by the vote of three zones, and ${up.length === 1 ? 'one votes' : `${up.length} vote`}`,
        remedy:
          lost === undefined || voters.length < 3
            ? 'add a zone, which may be a witness: skein token create --new-zone NAME --witness'
            : `bring ${lost} back. If it will not return, run skein zones lost ${lost}, and add a zone`,
      },
    ];
  if (!needsClass) return [];
  const here = view.list('Node').map(geoRefusal);
  const there = others.map((zone) => ({ zone, lacks: readinessOf(zone, namespace)?.lacksBtrfs }));
  return [
    ...(here.includes(undefined)
      ? []
      : [{ why: 'no machine of this zone can hold geo-replicated volumes', remedy: here[0] }]),
    ...(there.every(({ lacks }) => lacks !== undefined)
      ? [
          {
            why: 'no other zone can hold a standby',
            remedy: `in ${there[0]!.zone}: ${there[0]!.lacks}`,
          },
        ]
      : []),
  ];
}

function lossesOf(
  { view, records }: ForecastFacts,
  namespace: string,
  goal: SurvivalGoal,
): readonly Loss[] {
  if (goal === 'zone') {
    const zones = spreadOf(records, namespace)?.among.filter((zone) => !isZoneLost(records, zone));
    return (zones ?? [ownZone(records) ?? 'this zone']).map((name) => ({ type: 'zone', name }));
  }
  const pods = new Map<string, number>();
  for (const { spec } of view.list('Pod', namespace).filter(isApplicationPod))
    pods.set(spec!.nodeName!, (pods.get(spec!.nodeName!) ?? 0) + 1);
  const withData = applicationClaims(view, namespace).flatMap((claim) =>
    machinesOf(view, volumeOf(view, claim)),
  );
  const machines = new Set([
    ...withData,
    ...[...pods].toSorted((a, b) => b[1] - a[1]).map(([name]) => name),
  ]);
  return [...machines].slice(0, MACHINES_LIMIT).map((name) => ({ type: 'machine', name }));
}

function gapsOf(
  { type, name: lost }: Loss,
  { workloads, claims }: Forecast,
): readonly (readonly [key: string, Gap])[] {
  const condition = `if ${type === 'zone' && lost !== 'this zone' ? 'zone ' : ''}${lost} is lost`;
  // A Job is created again, and has no users who wait.
  const lasting = workloads.filter(({ kind }) => kind !== 'Job');
  return [
    ...claims.flatMap(({ name, loses, why, remedy, isTemporary }) =>
      loses === 'all'
        ? [
            [
              `claim ${name}`,
              { why: `${condition}, claim ${name} loses its data: ${why}`, remedy, isTemporary },
            ] as const,
          ]
        : [],
    ),
    ...lasting.flatMap(
      ({
        kind,
        name,
        outcome,
        why,
        remedy,
        isTemporary,
        missingImages: [image] = [],
      }): (readonly [string, Gap])[] => {
        if (outcome === 'stops')
          return [
            [
              `${kind} ${name}`,
              { why: `${condition}, ${kind} ${name} stops: ${why}`, remedy, isTemporary },
            ],
          ];
        if (outcome !== 'restarts' || image === undefined) return [];
        const pulling = {
          remedy: 'the machines pull it by themselves; their logs say why a pull fails',
          isTemporary: true,
        };
        return [
          [
            `image ${image}`,
            {
              why: `${condition}, ${kind} ${name} depends on a registry for its image ${image}`,
              ...pulling,
            },
          ],
        ];
      },
    ),
  ];
}

const worstOf = <T>(
  all: readonly T[],
  keyOf: (one: T) => string,
  rankOf: (one: T) => number,
): readonly T[] => [
  ...new Map(
    all.toSorted((a, b) => rankOf(a) - rankOf(b)).map((one) => [keyOf(one), one]),
  ).values(),
];

export async function checkSurvival(
  facts: ForecastFacts,
  clock: Clock,
  namespace: string,
  goal: SurvivalGoal,
): Promise<Survival> {
  const pace = createPace(clock);
  const forecasts: (readonly [Loss, Forecast])[] = [];
  for (const loss of lossesOf(facts, namespace, goal)) {
    forecasts.push([loss, forecastLoss(facts, loss, [namespace])]);
    await pace.rest();
  }
  const conversions = conversionsOf(facts, namespace, goal);
  const spread = spreadOf(facts.records, namespace);
  const prerequisitesFor = (needsClass: boolean): readonly Gap[] =>
    (goal === 'zone' ? zonePrerequisites : machinePrerequisites)(facts, namespace, needsClass);
  return {
    prerequisites: prerequisitesFor(conversions.length > 0),
    forNewClaims: prerequisitesFor(true),
    conversions,
    pullingZones: (spread?.among ?? []).filter(
      (zone) => zone !== spread?.self && facts.readinessOf(zone, namespace)?.lacksImages === true,
    ),
    workloads: worstOf(
      forecasts.flatMap(([, { workloads }]) => workloads),
      ({ kind, name }) => `${kind}/${name}`,
      ({ outcome }) => OUTCOMES.indexOf(outcome),
    ),
    claims: worstOf(
      forecasts.flatMap(([, { claims }]) => claims),
      ({ name }) => name,
      ({ loses }) => ['nothing', 'recent', 'all'].indexOf(loses),
    ),
    gaps: [...new Map(forecasts.flatMap(([loss, forecast]) => gapsOf(loss, forecast))).values()],
  };
}

/** The doctor's findings about the namespaces whose goal is not met. */
export async function survivalFindings(
  deps: ForecastDependencies,
  maxAgeMs: number,
): Promise<readonly FederationProblem[]> {
  const {
    objects: { view },
    store,
    clock,
  } = deps;
  const goals = protectedNamespaces(view, store.view).flatMap((namespace) => {
    const goal = goalOf(view, namespace);
    return goal === undefined ? [] : { namespace, goal };
  });
  // A removed zone has one fault, which is that it was removed.
  if (goals.length === 0 || isRemoved(store.view, deps.federation.zones())) return [];
  const facts = await gatherFacts(
    deps,
    goals.map(({ namespace }) => namespace),
    maxAgeMs,
  );
  const findings: FederationProblem[] = [];
  for (const { namespace, goal } of goals) {
    const { prerequisites, gaps } = await checkSurvival(facts, clock, namespace, goal);
    const [first, ...more] = [...prerequisites, ...gaps];
    if (first === undefined) continue;
    const others =
      more.length === 0
        ? ''
        : ` (${protectCommand(namespace, goal)} --dry-run lists ${more.length} more)`;
    const sentence = `namespace ${namespace} would not survive the loss of a ${goal}: ${first.why}${others}`;
    findings.push({
      check: 'protection',
      severity: 'fault',
      about: namespace,
      sentence,
      remedy: first.remedy ?? protectCommand(namespace, goal),
    });
  }
  return findings;
}
