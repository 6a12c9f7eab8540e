// Finds the paths at which the two servers' responses to a scenario differ.

import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../../runtime/index.ts';
import type { Facts } from './facts.ts';
import { isWrite, type Question, type Scenario } from './question.ts';
import { haveOneInCommon } from './refused-places.ts';

export interface Difference {
  readonly scenario: string;
  readonly question: Question;
  /** As in `object.spec.ports[0].port`; `order of object.spec.ports`; `causes.spec.replicas`. Answers of different codes differ as a whole, at `answer`. */
  readonly at: string;
  readonly kubernetes: unknown;
  readonly skein: unknown;
}

export interface Comparison {
  readonly differences: readonly Difference[];
  /** The number of responses that were compared. */
  readonly compared: number;
}

/** Stops once one server has accepted what the other rejected, because their objects differ from then on. */
export function compareAnswers(
  { name, questions }: Scenario,
  kubernetes: readonly Facts[],
  skein: readonly Facts[],
): Comparison {
  const differences: Difference[] = [];
  for (const [i, question] of questions.entries()) {
    const [theirs, ours] = [kubernetes[i]!, skein[i]!];
    const found =
      theirs.code === ours.code
        ? kindOf(theirs) === kindOf(ours)
          ? placesOf(theirs, agreeingWith(theirs, ours), '')
          : [{ at: 'object', kubernetes: theirs.object, skein: ours.object }]
        : [{ at: 'answer', kubernetes: inShort(theirs), skein: inShort(ours) }];
    differences.push(...found.map((place) => ({ scenario: name, question, ...place })));
    const partWays = theirs.code < 300 !== ours.code < 300 && isWrite(question);
    if (partWays) return { differences, compared: i + 1 };
  }
  return { differences, compared: questions.length };
}

/** Objects of different kinds differ as a whole. */
const kindOf = ({ object }: Facts): unknown => (isObject(object) ? object['kind'] : undefined);

/** The outcome of a request and its reason, without the object. */
const inShort = ({ object: _object, ...rest }: Facts): unknown => rest;

/** Uses the real server's invalid fields if both servers reject the same field. */
const agreeingWith = (theirs: Facts, ours: Facts): Facts =>
  haveOneInCommon(theirs.causes, ours.causes) ? { ...ours, causes: theirs.causes! } : ours;

type Place = Pick<Difference, 'at' | 'kubernetes' | 'skein'>;

function placesOf(kubernetes: unknown, skein: unknown, at: string): readonly Place[] {
  if (isObject(kubernetes) && isObject(skein)) {
    const names = new Set([...Object.keys(kubernetes), ...Object.keys(skein)]);
    return [...names].flatMap((name) =>
      placesOf(kubernetes[name], skein[name], at === '' ? name : `${at}.${name}`),
    );
  }
  if (Array.isArray(kubernetes) && Array.isArray(skein) && kubernetes.length === skein.length) {
    if (areReordered(kubernetes, skein)) return [{ at: `order of ${at}`, kubernetes, skein }];
    return kubernetes.flatMap((one, i) => placesOf(one, skein[i], `${at}[${i}]`));
  }
  return isDeepStrictEqual(kubernetes, skein) ? [] : [{ at, kubernetes, skein }];
}

const areReordered = (left: readonly unknown[], right: readonly unknown[]): boolean =>
  !isDeepStrictEqual(left, right) &&
  left.every((one) => right.some((other) => isDeepStrictEqual(one, other)));
