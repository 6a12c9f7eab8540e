// The downtime of a StatefulSet's pod when its peer is killed: three real peers, and one pod that writes continuously.
//
// node dist/tests/bench/writers.bench.js [kills]

import { isReady, nodeOf, untilPods } from '../e2e/cluster.ts';
import { createSmallZone } from '../e2e/small-zone.ts';
import { createWriterBook } from '../e2e/writer-journal.ts';
import { eventually } from '../until.ts';

const kills = Number(process.argv[2] ?? 5);
const names = ['ada', 'bob', 'cyd'] as const;
const zone = createSmallZone();
const book = createWriterBook();
const awayMs: number[] = [];
try {
  for (const name of names) await zone.start(name);
  await eventually(
    () => zone.status('ada'),
    ({ voters }) => voters.length === names.length,
  );
  await book.open(zone, 'ada', 'none');
  while (awayMs.length < kills) {
    const pods = await untilPods(zone.at('ada'), (all) => all.length === 1 && isReady(all[0]!));
    const victim = nodeOf(pods[0]!);
    awayMs.push(Math.round(await book.judgeLoss(victim, () => zone.kill(victim))));
    await zone.start(victim);
  }
  const sorted = awayMs.toSorted((a, b) => a - b);
  const medianMs = sorted[Math.floor(kills / 2)];
  console.log(JSON.stringify({ bench: 'writers', kills, medianMs, maxMs: sorted.at(-1) }));
} finally {
  await zone.end();
  book.remove();
}
