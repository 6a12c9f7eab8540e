// Runs storms and prints each result as JSON: node run-storm.js SEEDS EPISODES [EPISODE]
//
// SEEDS is a number or a range such as 1-20.

import { runGeoStorm, type Episode } from './geo-storm.ts';

const [seeds = '1', count = '5', episode] = process.argv.slice(2);
const [first = 1, last = first] = seeds.split('-').map(Number);
for (let seed = first; seed <= last; seed++) {
  const result = await runGeoStorm(
    seed,
    Number(count),
    episode === undefined ? undefined : [episode as Episode],
  );
  process.stdout.write(`${JSON.stringify({ seed, ...result })}\n`);
}
