// Implements `npm run simulate -- --charter`: many runs of the charter protocol, with all its rules or without one.

import { plantedBugs } from './charter/planted-bugs.ts';
import { runCharter } from './charter/scenario.ts';

export interface CharterRunOptions {
  /** The first seed, and how many. */
  readonly seed: number;
  readonly seeds: number;
  /** The rule that is left out. */
  readonly without: string | undefined;
}

/** Whether nothing was wrong. */
export function runCharterSeeds({ seed, seeds, without }: CharterRunOptions): boolean {
  const bug = plantedBugs.find(({ rule }) => rule === without);
  if (without !== undefined && bug === undefined) {
    const rules = plantedBugs.map(({ rule }) => rule).join(', ');
    console.log(`no rule is named ${without}: there are ${rules}`);
    return false;
  }
  const sum = { changes: 0, moves: 0, recoveries: 0 };
  let wrong = 0;
  for (let at = seed; at < seed + seeds; at++) {
    const report = runCharter(at, bug);
    sum.changes += report.changes;
    sum.moves += report.moves;
    sum.recoveries += report.recoveries;
    if (report.wrongs.length === 0) continue;
    wrong += 1;
    console.log(`seed ${at}: ${report.wrongs[0]}`);
  }
  console.log(
    `${seeds} seeds, ${sum.changes} charters, ${sum.moves} homes moved, ${sum.recoveries} new epochs: ${wrong} seeds wrong`,
  );
  return wrong === 0;
}
