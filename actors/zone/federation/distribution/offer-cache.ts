// Requests capacity offers from zones and caches them, so that the distribution controller can read them.

import { requestFromZone, respondToZone, type FederationLinks } from '../../../../mesh/index.ts';
import { orUndefined, type Clock } from '../../../../runtime/index.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { ownZone } from '../../../objects/federation/charter.ts';
import { offer, offerRequest } from '../../../objects/federation/capacity-offers.ts';
import { zoneQuery, type ZoneQuery } from '../../../objects/federation/zone-queries.ts';
import type { Offer, OfferRequest } from '../../../objects/federation/capacity-offers.ts';

/** A zone that does not respond within this time gets no new replicas for now. */
const OFFER_TIMEOUT_MS = 3_000;
/** How long offers are cached. */
const OFFER_TTL_MS = 30_000;

export interface OfferDependencies {
  readonly records: Pick<StoreView, 'get'>;
  readonly federation: Pick<FederationLinks, 'open' | 'handle'>;
  readonly clock: Clock;
  /** This zone's offer. Throws for an invalid pod template. */
  readonly offerHere: (request: OfferRequest) => Offer;
}

export type Offers = ReadonlyMap<string, Offer>;

export interface OfferCache {
  /**
   * The offers of the zones that responded; undefined while requests are in flight. Offers from another version of the
   * prices are not reused.
   */
  readonly read: (
    request: OfferRequest,
    zones: readonly string[],
    prices: string,
  ) => Offers | undefined;
  /**
   * Calls the listener with the request once all zones have responded or timed out. Returns a function that
   * unsubscribes.
   */
  readonly onOffers: (listener: (request: OfferRequest) => void) => () => void;
}

/** The offers of the zones that respond in time. */
export async function requestOffers(
  deps: OfferDependencies,
  request: OfferRequest,
  zones: readonly string[],
): Promise<Offers> {
  const ask = async (zone: string): Promise<Offer | undefined> => {
    if (zone === ownZone(deps.records)) return answerHere(deps, request);
    const asked = { zone, service: 'offer', ask: request, answer: offer } as const;
    const answered = await requestFromZone(deps.federation, deps.clock, {
      ...asked,
      withinMs: OFFER_TIMEOUT_MS,
    });
    return answered.ok ? answered.value : undefined;
  };
  const responses = await Promise.all(zones.map(ask));
  return new Map(
    zones.flatMap((zone, at) => (responses[at] === undefined ? [] : [[zone, responses[at]]])),
  );
}

export const offerRequestFor = (
  { metadata, spec }: Stored<'Deployment'>,
  count: number,
): OfferRequest => ({
  namespace: metadata.namespace,
  name: metadata.name,
  template: { ...spec?.template },
  count,
});

export function createOfferCache(deps: OfferDependencies): OfferCache {
  const { clock } = deps;
  const pages = new Map<string, { offers?: Offers }>();
  const listeners = new Set<(request: OfferRequest) => void>();

  return {
    read: (request, zones, prices) => {
      const title = JSON.stringify([request, zones, prices]);
      const known = pages.get(title);
      if (known !== undefined) return known.offers;
      const page: { offers?: Offers } = {};
      pages.set(title, page);
      void requestOffers(deps, request, zones).then((offers) => {
        page.offers = offers;
        clock.setTimer(OFFER_TTL_MS, () => pages.delete(title));
        listeners.forEach((listener) => listener(request));
      });
      return undefined;
    },
    onOffers: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}

function answerHere(
  { offerHere }: Pick<OfferDependencies, 'offerHere'>,
  request: OfferRequest,
): Offer | undefined {
  return orUndefined(() => offerHere(request));
}

/**
 * Answers offer requests from any federated zone, because a new home zone may ask before this zone has learned of the
 * change. Zone queries use the same service. Returns a function that stops answering.
 */
export const answerOffers = (
  deps: Pick<OfferDependencies, 'federation' | 'offerHere'> & {
    readonly answerQuery?: (from: string, query: ZoneQuery) => Promise<unknown>;
  },
): (() => void) =>
  deps.federation.handle('offer', (from, header, stream) => {
    const respond = (response: unknown): void => {
      if (response === undefined) stream.destroy();
      else respondToZone(stream, response);
    };
    const query = zoneQuery.safeParse(header).data;
    if (query !== undefined && deps.answerQuery !== undefined) {
      // The other zone may give up before the answer is ready.
      stream.on('error', () => undefined);
      deps.answerQuery(from, query).then(respond, () => respond(undefined));
      return;
    }
    const request = offerRequest.safeParse(header).data;
    respond(request && answerHere(deps, request));
  });
