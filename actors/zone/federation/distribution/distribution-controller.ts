// The controller that distributes replicas over zones, for each Deployment whose namespace has its home zone here.

import type { Store, StoreView } from '../../../../consensus/index.ts';
import { prefixEnd } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { PLACEMENT_NAME } from '../../../kinds/skein/placement.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { watchAlways } from '../../../objects/store/resumable-watch.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { absencesOf } from '../../../objects/federation/failover-records.ts';
import {
  charterKey,
  charterOf,
  sharingOf,
  zonesPrefix,
} from '../../../objects/federation/charter.ts';
import type { Sharing } from '../../../objects/federation/charter.ts';
import { templateClaims } from '../../../objects/federation/claim-zones.ts';
import { OFFER_REPLICAS_LIMIT } from '../../../objects/federation/capacity-offers.ts';
import type { OfferRequest } from '../../../objects/federation/capacity-offers.ts';
import { watchClaimRecords } from '../../../objects/federation/volume-reports.ts';
import {
  sharedNameOf,
  distributionKey,
  distributionOf,
  distributionPrefix,
  failoverStatesPrefix,
} from '../../../objects/federation/zone-records.ts';
import type { SharedName, ReplicaDistribution } from '../../../objects/federation/zone-records.ts';
import type { Controller, Moment, Note, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';
import type { OfferCache } from './offer-cache.ts';
import { confinedTo, decidePinned, firstZone, pinCompares, pinOf } from './pinning.ts';
import { decideDistribution, isUnsettled } from './replica-distribution.ts';
import type { DistributionRequest } from './replica-distribution.ts';

export const DISTRIBUTION_DUTY = 'zone-shares';

/** The minimum number of zones with a replica, unless the namespace's Placement says otherwise. */
const AT_LEAST = 2;
/** Replicas that are not ready after this time may not fit in their zone. */
const STUCK_MS = 30_000;
/** How often zones are asked for new offers while replicas wait for capacity or budget. */
const OFFER_RETRY_MS = 60_000;

type Records = Pick<StoreView, 'get' | 'range' | 'revision'>;

/** The hourly cost of all replicas in a namespace, at the prices that applied when they were distributed. */
function spentIn(records: Records, namespace: string): number {
  const prefix = `${distributionPrefix}${namespace}/`;
  return records
    .range(prefix, prefixEnd(prefix))
    .kvs.map(({ value }) => JSON.parse(value) as ReplicaDistribution)
    .flatMap(({ copies, prices = {} }) =>
      Object.entries(copies).map(([zone, count]) => count * (prices[zone] ?? 0)),
    )
    .reduce((sum, cost) => sum + cost, 0);
}

function requestFor(
  view: ObjectView,
  records: Records,
  { self, among: all, leaving = [] }: Sharing,
  { metadata, spec }: Stored<'Deployment'>,
): DistributionRequest {
  const { namespace = '' } = metadata ?? {};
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

function reconcile(
  view: ObjectView,
  records: Records,
  offerCache: OfferCache,
  key: string,
  { nowMs }: Moment,
): Plan {
  const shared: SharedName = { resource: 'deployments', ...parseWorkKey(key) };
  const { namespace, name } = shared;
  const sharing = sharingOf(records, namespace);
  if (sharing?.isHome === false) return NO_PLAN;
  const known = distributionOf(records, shared);
  const deployment = view.get('Deployment', namespace, name);
  if (deployment === undefined || sharing === undefined) {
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
  const unpinned = requestFor(view, records, sharing, deployment);
  const pin = pinOf(view, records, deployment);
  const request =
    pin === undefined || pin.zones.length === 0 ? unpinned : confinedTo(unpinned, pin.zones);
  const isWaiting = (status?.availableReplicas ?? 0) < request.replicas;
  const requeueAfterMs = isWaiting ? OFFER_RETRY_MS : undefined;
  const isNew =
    known === undefined || !sameValue(known.claims, pin?.claims) || isUnsettled(known, request);
  if (!isNew && !isStuck(deployment, nowMs)) return { writes: [], requeueAfterMs };
  const offerRequest = offerRequestFor(deployment, request.market.asked);
  const offers = offerCache.read(offerRequest, request.market.zones);
  if (offers === undefined) return NO_PLAN;
  const offered = { ...request, market: { ...request.market, offers } };
  const before = known ?? { copies: { [sharing.self]: here } };
  const { unpaid, ...division } =
    pin === undefined
      ? decideDistribution(before, offered)
      : decidePinned(
          before,
          offered,
          pin.zones.length > 0
            ? pin
            : { ...pin, zones: [firstZone(view, records, deployment, offered)] },
        );
  const distributionFor = (generation: number): string =>
    JSON.stringify({ generation, ...division } satisfies ReplicaDistribution);
  if (known !== undefined && distributionFor(known.generation) === JSON.stringify(known)) {
    return { writes: [], requeueAfterMs };
  }
  const value = distributionFor(metadata?.generation ?? 0);
  return {
    writes: [],
    also: {
      compare: pin === undefined ? [] : pinCompares(records, namespace),
      success: [{ type: 'put', key: distributionKey(shared), value }],
    },
    notes: unpaid > 0 ? [unpaidNote(deployment, unpaid)] : [],
    requeueAfterMs: OFFER_RETRY_MS,
  };
}

const offerRequestFor = (
  { metadata, spec }: Stored<'Deployment'>,
  count: number,
): OfferRequest => ({
  namespace: metadata?.namespace ?? '',
  name: metadata?.name ?? '',
  template: { ...spec?.template },
  count,
});

/** The Deployments of shared namespaces, and deleted Deployments that still have a distribution record. */
function allKeys(view: ObjectView, records: StoreView): readonly string[] {
  const namespaces = Object.keys(charterOf(records)?.namespaces ?? {});
  const { kvs } = records.range(distributionPrefix, prefixEnd(distributionPrefix));
  return [
    ...namespaces.flatMap((namespace) => keysIn(view, namespace)),
    ...kvs.flatMap(({ key }) => {
      const about = sharedNameOf(key);
      return about === undefined ? [] : [workKey(about.namespace, about.name)];
    }),
  ];
}

const keysIn = (view: ObjectView, namespace: string): readonly string[] =>
  view.list('Deployment', namespace).map(({ metadata }) => workKey(namespace, metadata?.name));

const keysWithClaims = (view: ObjectView, namespace: string): readonly string[] =>
  view
    .list('Deployment', namespace)
    .filter((deployment) => templateClaims(deployment).length > 0)
    .map(({ metadata }) => workKey(namespace, metadata?.name));

export const distributionController = (
  store: Pick<Store, 'view' | 'watch'>,
  offerCache: OfferCache,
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
    return () => {
      stopClaims();
      stopRecords();
      stopOffers();
    };
  },
  allKeys: (view) => allKeys(view, store.view),
  reconcile: (view, key, moment) => reconcile(view, store.view, offerCache, key, moment),
});
