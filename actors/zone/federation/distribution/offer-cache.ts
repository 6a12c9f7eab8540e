// Asks zones what they offer, and keeps the answers for a while, so that a decision can read them.

import { askZone, answerZone } from '../../../../mesh/index.ts';
import type { Ties } from '../../../../mesh/index.ts';
import type { Clock } from '../../../../runtime/index.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import { ownZone } from '../../../objects/federation/charter.ts';
import { offer, offerQuestion } from '../../../objects/federation/capacity-offers.ts';
import type { Offer, OfferQuestion } from '../../../objects/federation/capacity-offers.ts';

/** Who does not answer within this time gets no copies for now. */
const ANSWER_MS = 3_000;
/** Answers are good for this long. */
const GOOD_MS = 30_000;

export interface OfferParts {
  readonly records: Pick<StoreView, 'get'>;
  readonly ties: Pick<Ties, 'open' | 'handle'>;
  readonly clock: Clock;
  /** What this zone offers. Throws for a template that makes no sense. */
  readonly offerHere: (question: OfferQuestion) => Offer;
}

export type Offers = ReadonlyMap<string, Offer>;

export interface OfferBook {
  /** The offers of those zones that answered; undefined while they are asked. */
  readonly read: (question: OfferQuestion, zones: readonly string[]) => Offers | undefined;
  /** Reports the question when all zones have answered or are late. Returns a function that stops it. */
  readonly onAnswers: (told: (question: OfferQuestion) => void) => () => void;
}

export function createOfferBook(parts: OfferParts): OfferBook {
  const { records, clock } = parts;
  const pages = new Map<string, { offers?: Offers }>();
  const listeners = new Set<(question: OfferQuestion) => void>();

  const ask = async (question: OfferQuestion, zone: string): Promise<Offer | undefined> => {
    if (zone === ownZone(records)) return answerHere(parts, question);
    const asked = { zone, service: 'offer', ask: question, answer: offer } as const;
    const answered = await askZone(parts.ties, clock, { ...asked, withinMs: ANSWER_MS });
    return answered.ok ? answered.value : undefined;
  };
  const askAll = async (question: OfferQuestion, zones: readonly string[]): Promise<Offers> => {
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
        clock.setTimer(GOOD_MS, () => pages.delete(title));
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
  { offerHere }: Pick<OfferParts, 'offerHere'>,
  question: OfferQuestion,
): Offer | undefined {
  try {
    return offerHere(question);
  } catch {
    return undefined;
  }
}

/**
 * Answers any zone that is tied: a home may ask before this one has heard that it is one. Returns a function that ends
 * this.
 */
export const answerOffers = (parts: Pick<OfferParts, 'ties' | 'offerHere'>): (() => void) =>
  parts.ties.handle('offer', (_from, header, stream) => {
    const question = offerQuestion.safeParse(header);
    const answer = question.success ? answerHere(parts, question.data) : undefined;
    if (answer === undefined) stream.destroy();
    else answerZone(stream, answer);
  });
