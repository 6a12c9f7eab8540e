// Quorums of voting zones. Pure.

import type { Charter } from './charter.ts';

export type Electorate = Pick<Charter, 'voters' | 'votersBefore'>;

const isMost = (voters: readonly string[], agreeing: ReadonlySet<string>): boolean =>
  voters.filter((zone) => agreeing.has(zone)).length * 2 > voters.length;

/** While the voters change, a quorum is a majority of both the old and the new voters (joint consensus). */
export const isQuorum = (
  { voters, votersBefore }: Electorate,
  agreeing: ReadonlySet<string>,
): boolean =>
  isMost(voters, agreeing) && (votersBefore === undefined || isMost(votersBefore, agreeing));

/**
 * The zones that vote on the successor of a decided charter. The old voters are not needed: they have agreed to the
 * change, and the only possible successor is the same charter without them (see `nextCharter`).
 */
export const electorateAfter = ({ voters }: Charter): Electorate => ({ voters });
