// Benchmarks the Kubernetes API of one Skein peer against a current kube-apiserver with one etcd, with the same
// requests in turn.
//
//   node dist/tests/bench/api.bench.js [--rounds 5] [--only create,patch] [--definitions | --beside PROGRAM]
//
// --definitions leaves Kubernetes out, and compares a peer that holds many custom kinds with one that holds none.
// --beside leaves Kubernetes out, and compares with another build, such as `dist/program/skein.js` of a release.

import { mkdtemp, rm } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isInOwnNetwork } from '../conformance/kubernetes/own-network.ts';
import { KUBERNETES_VERSION } from '../upstream/built-programs.ts';
import { prepareApiserver } from '../upstream/kube-apiserver.ts';
import { startKubernetes, startSkein, type ApiServer } from './api/api-server.ts';
import { bringKinds, customObjects, definitions } from './api/brought-kinds.ts';
import {
  create,
  fill,
  get,
  list,
  listProtobuf,
  listed,
  makeNamespace,
  openWatches,
  patch,
} from './api/loads.ts';
import type { Rate, Watches } from './api/loads.ts';
import { measureHold } from './api/loop-hold.ts';
import { median } from './consensus/contender.ts';
import { residentMb } from './mesh/idle.ts';

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    definitions: { type: 'boolean', default: false },
    beside: { type: 'string' },
    only: { type: 'string' },
  },
});
const rounds = Number(options.rounds);
const say = (line: string): void => void process.stderr.write(`${line}\n`);

/** Returns milliseconds, or a rate with its CPU cost. */
type Measure = (server: ApiServer, round: string) => Promise<number | Rate>;

const isRate = (figure: number | Rate): figure is Rate => typeof figure === 'object';

/** Two servers, keyed by the prefix of their figures' names. */
type Pair = Readonly<Record<string, ApiServer>>;

/** Summarises several rounds, including how far the first server is ahead of the second. */
function compare(names: readonly string[], found: readonly (readonly (number | Rate)[])[]) {
  const named = (unit: string, both: readonly number[]) =>
    Object.fromEntries(both.map((figure, at) => [`${names[at]}${unit}`, figure]));
  if (found[0]!.some(isRate)) {
    const medians = (of: keyof Rate): number[] =>
      found.map((all) => median(all.filter(isRate).map((rate) => rate[of])));
    const rates = medians('perSecond');
    const ahead = rates[0]! / rates[1]!;
    return { ...named('PerSecond', rates), ...named('CpuMs', medians('cpuMs')), ahead };
  }
  const times = found.map((all) => median(all.filter((one) => typeof one === 'number')));
  return { ...named('Ms', times), ahead: times[1]! / times[0]! };
}

/** Prints the figures, and returns them as printed. */
function report(name: string, figures: Readonly<Record<string, number>>): object {
  const rounded = Object.entries(figures).map(
    ([figure, value]) => [figure, Number(value.toFixed(2))] as const,
  );
  console.log(`${name}: ${rounded.map(([figure, value]) => `${figure} ${value}`).join(', ')}`);
  return Object.fromEntries(rounded);
}

/** The memory of each server, including its store. */
const memoryOf = (pair: Pair): Record<string, number> =>
  Object.fromEntries(
    Object.entries(pair).map(([name, { pids }]) => [
      `${name}Mb`,
      pids.reduce((sum, pid) => sum + residentMb(pid), 0),
    ]),
  );

/** `more` goes into the last line. */
async function run(pair: Pair, more: object): Promise<void> {
  const servers = Object.values(pair);
  const loadBefore = loadavg()[0]!.toFixed(1);
  const watches = new Map<ApiServer, Watches>();
  for (const [name, server] of Object.entries(pair)) {
    await makeNamespace(server, 'made');
    await fill(server);
    watches.set(server, await openWatches(server));
    say(`${name}: filled and watched`);
  }
  const measures: Readonly<Record<string, Measure>> = {
    create,
    get,
    patch,
    list,
    listProtobuf,
    watch: (server) => watches.get(server)!.fanOut(),
  };
  // Memory is measured first, because the faster server holds more pods later.
  const result: Record<string, unknown> = { memory: report('memory', memoryOf(pair)) };
  for (const [name, measure] of Object.entries(measures)) {
    if (options.only?.split(',').includes(name) === false) continue;
    const found = new Map<ApiServer, (number | Rate)[]>(servers.map((server) => [server, []]));
    // The first round only warms up.
    for (let round = 0; round <= rounds; round++) {
      for (const server of round % 2 === 0 ? servers : servers.toReversed()) {
        const figure = await measure(server, `r${round}`);
        if (round > 0) found.get(server)!.push(figure);
      }
    }
    result[name] = report(name, compare(Object.keys(pair), [...found.values()]));
  }
  const load = { loadBefore, loadAfter: loadavg()[0]!.toFixed(1) };
  console.log(JSON.stringify({ bench: 'api', rounds, ...load, ...result, ...more }));
  for (const each of watches.values()) each.close();
}

/** Starts a server in its own directory. Both are removed at the end. */
type Start = (server: (directory: string) => Promise<ApiServer>) => Promise<ApiServer>;

async function besideKubernetes(start: Start): Promise<void> {
  // Measured before any server runs.
  const hold = await measureHold();
  const [usual, most] = [hold.medianMs.toFixed(1), hold.mostMs.toFixed(1)];
  console.log(
    `a list of ${listed} pods holds the event loop ${usual} ms (median), ${most} at most`,
  );
  const pair = { skein: await start(startSkein), kubernetes: await start(startKubernetes) };
  await run(pair, { kubernetes: KUBERNETES_VERSION, hold });
}

async function withAndWithoutKinds(start: Start): Promise<void> {
  const pair = { with: await start(startSkein), without: await start(startSkein) };
  await bringKinds(pair.with);
  await run(pair, { definitions, customObjects });
}

async function besideBuild(start: Start, program: string): Promise<void> {
  const skein = await start(startSkein);
  const beside = await start((directory) => startSkein(directory, program));
  await run({ skein, beside }, { beside: program });
}

if (!options.definitions && options.beside === undefined) await prepareApiserver();
if (isInOwnNetwork()) {
  const directory = await mkdtemp(join(tmpdir(), 'skein-api-bench-'));
  const servers: ApiServer[] = [];
  const start: Start = async (server) => {
    servers.push(await server(join(directory, `${servers.length}`)));
    return servers.at(-1)!;
  };
  try {
    if (options.beside !== undefined) await besideBuild(start, options.beside);
    else await (options.definitions ? withAndWithoutKinds : besideKubernetes)(start);
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
    await rm(directory, { recursive: true });
  }
}
