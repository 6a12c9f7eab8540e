// `npm run simulate -- --seed N`, with more flags below: replays one seed and says what was seen.

import { parseArgs } from 'node:util';
import { faultKinds, type FaultKind } from './faults.ts';
import { runWithPlantedBug } from './owner/with-planted-bug.ts';
import { formatLines, formatReport } from './report.ts';
import { runCharterSeeds } from './run-charter.ts';
import { runMeshSeed } from './run-mesh.ts';
import { runOwner } from './run-owner.ts';
import { runZoneSeeds } from './run-zone.ts';
import { runZonesSeeds } from './run-zones.ts';
import { runScenario } from './scenario.ts';
import { zoneFaults } from './zone/plan.ts';

const { values, tokens } = parseArgs({
  tokens: true,
  options: {
    seed: { type: 'string' },
    zone: { type: 'boolean', default: false },
    observers: { type: 'boolean', default: false },
    mesh: { type: 'boolean', default: false },
    charter: { type: 'boolean', default: false },
    owner: { type: 'boolean', default: false },
    project: { type: 'boolean', default: false },
    installed: { type: 'boolean', default: false },
    replay: { type: 'string', multiple: true },
    shrink: { type: 'boolean', default: false },
    bail: { type: 'boolean', default: false },
    bug: { type: 'string' },
    log: { type: 'string' },
    seeds: { type: 'string', default: '1' },
    without: { type: 'string' },
    zones: { type: 'string' },
    wan: { type: 'boolean', default: false },
    scenario: { type: 'string' },
    count: { type: 'string', default: '1' },
    peers: { type: 'string', default: '10' },
    witnesses: { type: 'string', default: '0' },
    'full-peers': { type: 'string' },
    minutes: { type: 'string', default: '1' },
    adapters: { type: 'boolean', default: false },
    faults: { type: 'string' },
    verbose: { type: 'boolean', default: false },
  },
});
const named = values.faults?.split(',').filter((kind) => kind !== '');

if (values.charter) {
  const { seed = '1', seeds, without } = values;
  const isRight = runCharterSeeds({ seed: Number(seed), seeds: Number(seeds), without });
  process.exitCode = isRight ? 0 : 1;
} else if (values.owner && values.bug !== undefined) {
  const flags = tokens
    .filter((token) => token.kind === 'option')
    .filter(({ name }) => name !== 'bug')
    .map(({ name, value }) => (value === undefined ? `--${name}` : `--${name}=${value}`));
  const isRight = await runWithPlantedBug(values.bug, flags, (text) => process.stdout.write(text));
  process.exitCode = isRight ? 0 : 1;
} else if (values.owner) {
  const isRight = await runOwner({
    seed: Number(values.seed ?? 1),
    count: Number(values.count),
    isProject: values.project,
    isInstalled: values.installed,
    replays: values.replay ?? [],
    shrinks: values.shrink,
    stopsAtFailure: values.bail,
    isVerbose: values.verbose,
    logPattern: values.log,
  });
  process.exitCode = isRight ? 0 : 1;
} else if (values.seed === undefined) {
  console.error(`usage: npm run simulate -- --seed N [--count N] [--peers N] [--witnesses N] [--full-peers N] [--minutes M] [--verbose]
       [--adapters] [--faults ${faultKinds.join(',')}]
   or: npm run simulate -- --mesh --seed N [--peers N] [--wan] [--scenario NAME,NAME] [--verbose]
   or: npm run simulate -- --zones 3 --seed N [--count N] [--peers N] [--minutes M] [--verbose]
   or: npm run simulate -- --owner [--seed N] [--count N] [--replay SEQUENCE] [--shrink] [--bail] [--bug NAME]
       [--project] [--installed] [--verbose] [--log REGEX]
   or: npm run simulate -- --charter [--seed N] [--seeds N] [--without RULE]
   or: npm run simulate -- --zone --seed N [--count N] [--observers] [--verbose]
       [--faults ${zoneFaults.join(',')}]`);
  process.exitCode = 2;
} else if (values.mesh) {
  const { seed, peers, scenario, wan: isWan, verbose: isVerbose } = values;
  const flags = { seed, peers: Number(peers), scenarios: scenario?.split(','), isWan, isVerbose };
  process.exitCode = (await runMeshSeed(flags)) ? 0 : 1;
} else if (values.zones !== undefined) {
  const isRight = await runZonesSeeds({
    seed: Number(values.seed),
    count: Number(values.count),
    zones: Number(values.zones),
    peers: Number(values.peers),
    minutes: Number(values.minutes),
    isVerbose: values.verbose,
  });
  process.exitCode = isRight ? 0 : 1;
} else if (values.zone) {
  const { seed, count, observers: hasObservers, verbose: isVerbose } = values;
  const isRight = await runZoneSeeds({
    seed,
    count: Number(count),
    faults: named,
    hasObservers,
    isVerbose,
  });
  process.exitCode = isRight ? 0 : 1;
} else {
  const count = Number(values.count);
  for (let at = 0; at < count; at++) {
    const report = await runScenario({
      seed: count === 1 ? values.seed : Number(values.seed) + at,
      peers: Number(values.peers),
      witnesses: Number(values.witnesses),
      fullPeers: values['full-peers'] === undefined ? undefined : Number(values['full-peers']),
      minutes: Number(values.minutes),
      hasAdapterFaults: values.adapters,
      ...(named === undefined
        ? {}
        : { faults: faultKinds.filter((k: FaultKind) => named.includes(k)) }),
    });
    if (values.verbose) console.log(formatLines(report.lines));
    else if (report.wrongs.length > 0) console.log(formatLines(report.lines.slice(-60)));
    console.log(formatReport(report));
    if (report.wrongs.length > 0) process.exitCode = 1;
  }
}
