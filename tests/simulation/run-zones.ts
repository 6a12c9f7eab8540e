// What `npm run simulate -- --zones N` does: whole peers in several zones, seed by seed.

import { formatLines } from './report.ts';
import { runZones, type ZonesRun } from './zones/zone-scenario.ts';

/** How many log lines a failed run prints. */
const LINES_SHOWN = 60;

export interface ZonesFlags {
  readonly seed: number;
  readonly count: number;
  readonly zones: number;
  readonly peers: number;
  readonly minutes: number;
  readonly isVerbose: boolean;
}

function formatRun(seed: number, run: ZonesRun): string {
  const storm = Object.entries(run.faults).map(([kind, count]) => `${count} ${kind}`);
  const healed =
    run.healedMs === undefined ? 'not healed' : `healed in ${Math.round(run.healedMs / 1_000)} s`;
  return `seed ${seed}: ${storm.join(', ')}; ${run.acknowledged} writes acknowledged, ${run.refused} refused; ${healed}`;
}

/** Whether nothing was wrong. */
export async function runZonesSeeds(flags: ZonesFlags): Promise<boolean> {
  const { seed: first, count, zones, peers, minutes, isVerbose } = flags;
  let isRight = true;
  for (let seed = first; seed < first + count; seed++) {
    const run = await runZones({ seed, zones, peers, minutes });
    if (isVerbose) console.log(formatLines(run.lines));
    else if (run.wrongs.length > 0) console.log(formatLines(run.lines.slice(-LINES_SHOWN)));
    console.log(formatRun(seed, run));
    for (const { check, sentence, atMs } of run.wrongs) {
      console.log(`  ${check}: ${sentence} (at ${Math.round(atMs / 1_000)} s)`);
    }
    if (run.wrongs.length > 0) isRight = false;
  }
  return isRight;
}
