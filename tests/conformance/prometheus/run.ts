// Checks Skein's PromQL against Prometheus' test cases, which stay in Go's module cache.
//
//   npm run conformance -- promql [-- functions.test]      only those scripts

import { scriptsOf } from './scripts.ts';
import { judged } from './judgement.ts';

const asked = process.argv.slice(2);
const scripts = await scriptsOf();
if (scripts === undefined)
  throw new Error('Go is needed to fetch the cases: install it, or put them into its cache');
let [passed, all, meant] = [0, 0, 0];
for (const { name, text } of scripts) {
  if (asked.length > 0 && !asked.includes(name)) continue;
  const results = await judged(name, text);
  const wrong = results.filter(({ problem }) => problem !== undefined);
  all += results.length;
  passed += results.length - wrong.length;
  meant += wrong.filter(({ reason }) => reason !== undefined).length;
  process.stdout.write(`${name}: ${results.length - wrong.length} of ${results.length}\n`);
  for (const { place, text: question, problem, reason } of wrong) {
    process.stdout.write(`  ${place} ${question}\n    ${reason ?? `WRONG: ${problem}`}\n`);
  }
}
process.stdout.write(
  `${passed} of ${all} pass, ${meant} are not meant to, ${all - passed - meant} are wrong\n`,
);
process.exitCode = passed + meant === all ? 0 : 1;
