// Quorums of voting zones. Pure.

import type { Charter } from '../../../objects/federation/charter.ts';

export type Electorate = Pick<Charter, 'voters' | 'votersBefore'>;

const isMost = (voters: readonly string[], said: ReadonlySet<string>): boolean =>
  voters.filter((zone) => said.has(zone)).length * 2 > voters.length;

/** While the voters change, a quorum is a majority of both the old and the new voters (joint consensus). */
export const isQuorum = (
  { voters, votersBefore }: Electorate,
  said: ReadonlySet<string>,
): boolean => isMost(voters, said) && (votersBefore === undefined || isMost(votersBefore, said));

/**
 * Who decides the successor of a decided charter. The old voters are not needed: they have agreed to the change, and the
 * only possible successor is the same charter without them (see `nextCharter`).
 */
export const electorateAfter = ({ voters }: Charter): Electorate => ({ voters });
