// Requests capacity offers from zones and caches them, so that the distribution controller can read them.

import { requestFromZone, respondToZone } from '../../../../mesh/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import type { Clock } from '../../../../runtime/index.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import { ownZone } from '../../../objects/federation/charter.ts';
import { offer, offerRequest } from '../../../objects/federation/capacity-offers.ts';
import type { Offer, OfferRequest } from '../../../objects/federation/capacity-offers.ts';

/** A zone that does not respond within this time gets no new replicas for now. */
const OFFER_TIMEOUT_MS = 3_000;
/** How long offers are cached. */
const OFFER_TTL_MS = 30_000;

export interface OfferDependencies {
  readonly records: Pick<StoreView, 'get'>;
  readonly ties: Pick<FederationLinks, 'open' | 'handle'>;
  readonly clock: Clock;
  /** This zone's offer. Throws for an invalid pod template. */
  readonly offerHere: (question: OfferRequest) => Offer;
}

export type Offers = ReadonlyMap<string, Offer>;

export interface OfferCache {
  /** The offers of the zones that responded; undefined while requests are in flight. */
  readonly read: (question: OfferRequest, zones: readonly string[]) => Offers | undefined;
  /**
   * Calls the listener with the request once all zones have responded or timed out. Returns a function that
   * unsubscribes.
   */
  readonly onAnswers: (told: (question: OfferRequest) => void) => () => void;
}

export function createOfferCache(parts: OfferDependencies): OfferCache {
  const { records, clock } = parts;
  const pages = new Map<string, { offers?: Offers }>();
  const listeners = new Set<(question: OfferRequest) => void>();

  const ask = async (question: OfferRequest, zone: string): Promise<Offer | undefined> => {
    if (zone === ownZone(records)) return answerHere(parts, question);
    const asked = { zone, service: 'offer', ask: question, answer: offer } as const;
    const answered = await requestFromZone(parts.ties, clock, {
      ...asked,
      withinMs: OFFER_TIMEOUT_MS,
    });
    return answered.ok ? answered.value : undefined;
  };
  const askAll = async (question: OfferRequest, zones: readonly string[]): Promise<Offers> => {
    const answers = await Promise.all(zones.map((zone) => ask(question, zone)));
    return new Map(
      zones.flatMap((zone, at) => (answers[at] === undefined ? [] : [[zone, answers[at]]])),
    );
  };

  return {
    read: (question, zones) => {
      const title = JSON.stringify([question, zones]);
      const known = pages.get(title);
      if (known !== undefined) return known.offers;
      const page: { offers?: Offers } = {};
      pages.set(title, page);
      void askAll(question, zones).then((offers) => {
        page.offers = offers;
        clock.setTimer(OFFER_TTL_MS, () => pages.delete(title));
        listeners.forEach((told) => told(question));
      });
      return undefined;
    },
    onAnswers: (told) => {
      listeners.add(told);
      return () => void listeners.delete(told);
    },
  };
}

function answerHere(
  { offerHere }: Pick<OfferDependencies, 'offerHere'>,
  question: OfferRequest,
): Offer | undefined {
  try {
    return offerHere(question);
  } catch {
    return undefined;
  }
}

/**
 * Answers offer requests from any federated zone, because a home zone may ask before this zone has learned that it is
 * one. Returns a function that stops answering.
 */
export const answerOffers = (parts: Pick<OfferDependencies, 'ties' | 'offerHere'>): (() => void) =>
  parts.ties.handle('offer', (_from, header, stream) => {
    const question = offerRequest.safeParse(header);
    const answer = question.success ? answerHere(parts, question.data) : undefined;
    if (answer === undefined) stream.destroy();
    else respondToZone(stream, answer);
  });
