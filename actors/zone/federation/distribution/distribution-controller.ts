// The controller that distributes replicas over zones, for each Deployment whose namespace has its home zone here.

import { prefixEnd, watchAlways, type Store, type StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { PLACEMENT_NAME } from '../../../kinds/skein/placement.ts';
import { isActive } from '../../../kinds/skein/placement-confirmation.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { absencesOf } from '../../../objects/federation/failover-records.ts';
import {
  charterKey,
  charterOf,
  spreadOf,
  type Spread,
} from '../../../objects/federation/charter.ts';
import { templateClaims } from '../../../objects/federation/template-claims.ts';
import { OFFER_REPLICAS_LIMIT } from '../../../objects/federation/capacity-offers.ts';
import { watchClaimRecords } from '../../../objects/federation/volume-reports.ts';
import {
  distributionKey,
  distributionOf,
  distributionPrefix,
  distributionRecords,
  failoverStatesPrefix,
  spreadNameOf,
} from '../../../objects/federation/zone-records.ts';
import type { SpreadName, ReplicaDistribution } from '../../../objects/federation/zone-records.ts';
import { zonesPrefix } from '../../../objects/federation/record-prefixes.ts';
import type { Controller, Moment, Note, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';
import { waitsAfter, withoutFailedGrowth } from './growth-waits.ts';
import { offerRequestFor, type OfferCache } from './offer-cache.ts';
import type { PriceWatch } from './price-watch.ts';
import { afterMove, bestMove, mayMove, type ReplicaMove } from './zone-rebalancing.ts';
import { confinedTo, decidePinned, firstZone, pinCompares, pinOf, type Pin } from './pinning.ts';
import { decideDistribution, isUnsettled } from './replica-distribution.ts';
import type { DistributionRequest } from './replica-distribution.ts';

export const DISTRIBUTION_DUTY = 'zone-shares';

/** The minimum number of zones with a replica, unless the namespace's Placement says otherwise. */
const AT_LEAST = 2;
/** Replicas that are not ready after this time may not fit in their zone. */
const STUCK_MS = 30_000;
/** How often zones are asked for new offers while replicas wait for capacity or budget, or are rebalanced. */
const OFFER_RETRY_MS = 60_000;

type Records = Pick<StoreView, 'get' | 'range' | 'revision'>;

/** The hourly cost of all replicas in a namespace, at the prices of their distributions. */
function spentIn(records: Records, namespace: string): number {
  return [...distributionRecords.list(records, `${namespace}/`).values()]
    .flatMap(({ copies, prices = {} }) =>
      Object.entries(copies).map(([zone, count]) => count * (prices[zone] ?? 0)),
    )
    .reduce((sum, cost) => sum + cost, 0);
}

function requestFor(
  view: ObjectView,
  records: Records,
  { self, among: all, leaving = [] }: Spread,
  { metadata, spec }: Stored<'Deployment'>,
): DistributionRequest {
  const { namespace } = metadata;
  const among = all.filter((zone) => !leaving.includes(zone));
  const placement = view.get('Placement', namespace, PLACEMENT_NAME)?.spec ?? {};
  const { prefer = 'cheapest', atLeast = AT_LEAST, budgetPerHour } = placement;
  const listed = (zone: string): number => placement.zones?.indexOf(zone) ?? 0;
  const zones = among.toSorted(
    (a, b) =>
      (prefer === 'order' ? listed(a) - listed(b) : 0) || Number(b === self) - Number(a === self),
  );
  const absences = absencesOf(records, among);
  const isOpen = (zone: string): boolean =>
    !['silent', 'drained'].includes(absences.get(zone)?.state ?? '');
  const { replicas = 1 } = spec ?? {};
  // Ask for extra replicas, so that the offer still shows how many fit after the failover reserve is subtracted.
  const asked = Math.min(OFFER_REPLICAS_LIMIT, Math.max(1, Math.ceil(replicas * 1.2)));
  return {
    replicas,
    atLeast,
    zones,
    market: { prefer, zones: zones.filter(isOpen), offers: undefined, asked },
    money: budgetPerHour === undefined ? Infinity : budgetPerHour - spentIn(records, namespace),
  };
}

/** Whether some replicas have been unready for too long. */
function isStuck({ spec, status }: Stored<'Deployment'>, nowMs: number): boolean {
  const progress = status?.conditions?.find(({ type }) => type === 'Progressing');
  const movedMs = Date.parse(progress?.lastUpdateTime ?? '');
  return (status?.availableReplicas ?? 0) < (spec?.replicas ?? 1) && movedMs + STUCK_MS <= nowMs;
}

const unpaidNote = (about: Stored<'Deployment'>, unpaid: number): Note => ({
  kind: 'Deployment',
  about,
  type: 'Warning',
  reason: 'BudgetReached',
  message: `${unpaid} replicas are not running: they would exceed budgetPerHour of the namespace's Placement`,
});

const moveNote = (about: Stored<'Deployment'>, { from, to }: ReplicaMove): Note => ({
  kind: 'Deployment',
  about,
  type: 'Normal',
  reason: 'Rebalanced',
  message: `Moving one replica from zone ${from} to zone ${to}`,
});

interface Market {
  readonly offerCache: OfferCache;
  readonly prices: PriceWatch;
  /** By work key: the version of the prices that the distribution is known to have. */
  readonly priced: Map<string, string>;
}

function decide(
  view: ObjectView,
  records: Records,
  deployment: Stored<'Deployment'>,
  before: Pick<ReplicaDistribution, 'copies'>,
  offered: DistributionRequest,
  pin: Pin | undefined,
) {
  if (pin === undefined) return decideDistribution(before, offered);
  const zones = pin.zones.length > 0 ? pin.zones : [firstZone(view, records, deployment, offered)];
  return decidePinned(before, offered, { ...pin, zones });
}

function reconcile(
  view: ObjectView,
  records: Records,
  market: Market,
  key: string,
  { nowMs }: Moment,
): Plan {
  const shared: SpreadName = { resource: 'deployments', ...parseWorkKey(key) };
  const { namespace, name } = shared;
  const spread = spreadOf(records, namespace);
  if (spread?.isHome === false) return NO_PLAN;
  const known = distributionOf(records, shared);
  const deployment = view.get('Deployment', namespace, name);
  if (deployment === undefined || spread === undefined) {
    market.priced.delete(key);
    return known === undefined
      ? NO_PLAN
      : {
          writes: [],
          also: { compare: [], success: [{ type: 'delete', key: distributionKey(shared) }] },
        };
  }
  const { spec, status, metadata } = deployment;
  // Replicas that ran before the namespace was shared stay in this zone.
  const here = Math.min(spec?.replicas ?? 1, status?.replicas ?? 0);
  const unpinned = requestFor(view, records, spread, deployment);
  const pin = pinOf(view, records, deployment);
  const request =
    pin === undefined || pin.zones.length === 0 ? unpinned : confinedTo(unpinned, pin.zones);
  const isWaiting = (status?.availableReplicas ?? 0) < request.replicas;
  const isRebalanced = isActive(view.get('Placement', namespace, PLACEMENT_NAME), 'rebalance');
  const requeueAfterMs = isWaiting || isRebalanced ? OFFER_RETRY_MS : undefined;
  const isNew =
    known === undefined || !sameValue(known.claims, pin?.claims) || isUnsettled(known, request);
  const isMovable = !isNew && isRebalanced && mayMove(view, records, deployment, known, nowMs);
  const prices = market.prices.version();
  const isDue =
    isNew || isMovable || known.waits !== undefined || prices !== (market.priced.get(key) ?? '');
  if (!isDue && !isStuck(deployment, nowMs)) return { writes: [], requeueAfterMs };
  const { asked, zones } = request.market;
  const offers = market.offerCache.read(offerRequestFor(deployment, asked), zones, prices);
  if (offers === undefined) return NO_PLAN;
  const offered = {
    ...request,
    market: { ...request.market, offers: withoutFailedGrowth(offers, known?.waits, nowMs) },
  };
  const move = isMovable ? bestMove(known.copies, offered) : undefined;
  const before = known ?? { copies: { [spread.self]: here } };
  const moved = move === undefined ? before : { ...before, copies: afterMove(before.copies, move) };
  const { unpaid, ...division } = decide(view, records, deployment, moved, offered, pin);
  const movedMs = move === undefined ? known?.movedMs : nowMs;
  const waits = waitsAfter(known?.waits, division.copies, offers, nowMs);
  const distributionFor = (generation: number): string =>
    JSON.stringify({ generation, ...division, movedMs, waits });
  if (known !== undefined && distributionFor(known.generation) === JSON.stringify(known)) {
    if (offers.size < zones.length) return { writes: [], requeueAfterMs: OFFER_RETRY_MS };
    market.priced.set(key, prices);
    return { writes: [], requeueAfterMs };
  }
  const value = distributionFor(metadata.generation ?? 0);
  return {
    writes: [],
    also: {
      compare: pin === undefined && move === undefined ? [] : pinCompares(records, namespace),
      success: [{ type: 'put', key: distributionKey(shared), value }],
    },
    notes: [
      ...(unpaid > 0 ? [unpaidNote(deployment, unpaid)] : []),
      ...(move === undefined ? [] : [moveNote(deployment, move)]),
    ],
    requeueAfterMs: OFFER_RETRY_MS,
  };
}

/** The Deployments of spread namespaces, and deleted Deployments that still have a distribution record. */
function allKeys(view: ObjectView, records: StoreView): readonly string[] {
  const namespaces = Object.keys(charterOf(records)?.namespaces ?? {});
  const { kvs } = records.range(distributionPrefix, prefixEnd(distributionPrefix));
  return [
    ...namespaces.flatMap((namespace) => keysIn(view, namespace)),
    ...kvs.flatMap(({ key }) => {
      const about = spreadNameOf(key);
      return about === undefined ? [] : [workKey(about.namespace, about.name)];
    }),
  ];
}

const keysIn = (view: ObjectView, namespace: string): readonly string[] =>
  view.list('Deployment', namespace).map(({ metadata }) => workKey(namespace, metadata.name));

const keysWithClaims = (view: ObjectView, namespace: string): readonly string[] =>
  view
    .list('Deployment', namespace)
    .filter((deployment) => templateClaims(deployment).length > 0)
    .map(({ metadata }) => workKey(namespace, metadata.name));

export const distributionController = (
  store: Pick<Store, 'view' | 'watch'>,
  offerCache: OfferCache,
  prices: PriceWatch,
  priced = new Map<string, string>(),
): Controller => ({
  name: DISTRIBUTION_DUTY,
  writes: {},
  kinds: ['Deployment', 'Placement', 'PersistentVolumeClaim'],
  keysOf: ({ kind, key }, view) => {
    if (kind === 'PersistentVolumeClaim') return keysWithClaims(view, key.namespace);
    return kind === 'Placement' ? keysIn(view, key.namespace) : [workKey(key.namespace, key.name)];
  },
  watchRecords: (view, concerned) => {
    const all = (): void => concerned(allKeys(view, store.view));
    const stopRecords = watchAlways(store, zonesPrefix, prefixEnd(zonesPrefix), {
      events: (events) => {
        const isConcerned = events.some(
          ({ kv }) => kv.key === charterKey || kv.key.startsWith(failoverStatesPrefix),
        );
        if (isConcerned) all();
      },
      skipped: all,
    });
    const stopOffers = offerCache.onOffers(({ namespace, name }) =>
      concerned([workKey(namespace, name)]),
    );
    const stopClaims = watchClaimRecords(store, (namespace) => {
      if (namespace !== undefined) concerned(keysWithClaims(view, namespace));
    });
    const stopPrices = prices.watch(all);
    return () => {
      stopPrices();
      stopClaims();
      stopRecords();
      stopOffers();
    };
  },
  allKeys: (view) => allKeys(view, store.view),
  reconcile: (view, key, moment) =>
    reconcile(view, store.view, { offerCache, prices, priced }, key, moment),
});
