// One seeded run: a cluster starts, goes through a storm of faults under load, heals, and is checked.
//
//   boot --> storm and load --> heal --> converge --> quiet --> verdict

import { shuffled } from '../../runtime/index.ts';
import { leaseKeys } from '../../actors/kinds/pod/single-writer.ts';
import { CHANGE_TIMEOUT_MS } from '../../actors/peer/port-timeouts.ts';
import { call, type ApiAnswer, type ApiCall } from './api-client.ts';
import {
  createJudge,
  judgePartition,
  judgeStarts,
  judgeStates,
  judgeWrites,
  watchLines,
  type Judge,
} from './checkers.ts';
import { createCluster, type Cluster } from './cluster.ts';
import { unmet } from './convergence.ts';
import { faultKinds, startStorm } from './faults.ts';
import type { ContainerWeather, FaultKind, Storm } from './faults.ts';
import { checkHarm } from './harm-checker.ts';
import { createHistory, type History } from './history.ts';
import { watchLeadership, type Leadership } from './leadership.ts';
import { noFaults } from './simulated-container-driver.ts';
import { checkSlices, setFullPeers } from './slice-checker.ts';
import { createWriters, disturbWriters, judgeWriters } from './single-writers.ts';
import {
  checkDatabaseClaims,
  createComposeDatabase,
  createDeployment,
  createLocalWriter,
} from './steady-workloads.ts';
import { judgeWatcher, startWatcher, type ApiWatcher } from './watching.ts';
import { labelOf, startWorkload, type Workload } from './workload.ts';
import { DUTY_PREFIX } from '../../actors/zone/duties/duty.ts';
import type { LogLine } from '../runtime/simulator/ring-logger.ts';

/** How long a new or healed zone may hand duties over: a minute of stability, and then one duty every two seconds. */
export const SPREADING_MS = 240_000;

/** Times are virtual, ms. */
const bootMs = 30_000;
/** A healed zone converges within this time. The restart backoff of crashed containers is the longest part. */
const convergeMs = 240_000;
/** Containers of the storm crash within this of their start. */
const crashWithinMs = 20_000;
const ADAPTER_FAULT_CHANCE = 0.06;
const quietMs = 15_000;
const watchedPath = '/api/v1/namespaces/default/pods';
const idleMs = 30_000;

export interface ScenarioOptions {
  readonly seed: string | number;
  /** Default 10. */
  readonly peers?: number;
  /** So many of them are witnesses; default none. */
  readonly witnesses?: number;
  /** The number of full peers, if the others are to be light peers. */
  readonly fullPeers?: number | undefined;
  /** How long the storm lasts; default 1. */
  readonly minutes?: number;
  /** The faults that can happen. By default the seed picks a subset. */
  readonly faults?: readonly FaultKind[];
  /** Whether the adapters misbehave during the storm, too. Default: false. */
  readonly hasAdapterFaults?: boolean;
}

export interface Report {
  readonly seed: string;
  readonly peers: number;
  readonly witnesses: number;
  readonly fullPeers: number | undefined;
  readonly minutes: number;
  readonly hasAdapterFaults: boolean;
  /** The violations found; empty if Skein behaved correctly. */
  readonly wrongs: readonly string[];
  readonly digest: string;
  readonly faults: Readonly<Record<string, number>>;
  readonly writes: {
    readonly acknowledged: number;
    readonly refused: number;
    readonly unknown: number;
  };
  readonly revisions: number;
  readonly terms: number;
  /** From healing until all was as desired; undefined when it never was. */
  readonly convergedMs: number | undefined;
  readonly virtualMs: number;
  readonly steps: number;
  readonly lines: readonly LogLine[];
}

interface Run {
  readonly cluster: Cluster;
  readonly judge: Judge;
  readonly history: History;
  readonly leadership: Leadership;
}

/** Rejects only when the simulator itself is at fault, or an event of the world threw. */
export async function runScenario(options: ScenarioOptions): Promise<Report> {
  const {
    seed,
    peers = 10,
    witnesses = 0,
    minutes = 1,
    fullPeers,
    hasAdapterFaults = false,
  } = options;
  const nodes = peers - witnesses;
  const weather: ContainerWeather = { ...noFaults };
  const cluster = createCluster({ seed, size: peers, witnesses, containerFaults: weather });
  const { simulation, adapters } = cluster;
  const judge = createJudge(() => cluster);
  const history = createHistory(judge.wrong);
  cluster.onUp((member, { store }) => history.follow(member.name, store));
  const leadership = watchLeadership(cluster, judge.wrong);
  watchLines(cluster, judge.wrong);
  judgeWriters(cluster, judge.wrong);
  const judgeHarm = checkHarm(cluster, judge.wrong);
  checkSlices(cluster, judge.wrong);
  checkDatabaseClaims(cluster, judge.wrong);
  const run: Run = { cluster, judge, history, leadership };

  const random = simulation.random.fork('scenario');
  const kinds = options.faults ?? shuffled(random, faultKinds).slice(0, 2 + random.integer(6));
  const deployments = Math.max(1, Math.floor(nodes / 2));
  let workload: Workload | undefined;
  let storm: Storm | undefined;
  let convergedMs: number | undefined;
  if (await boot(run, deployments, kinds)) {
    if (fullPeers !== undefined) await must(cluster, judge, setFullPeers(fullPeers));
    workload = startWorkload({
      cluster,
      random: random.fork('workload'),
      deployments,
      services: 3,
      // Three pods fit on a peer; a third of the room stays free for rollouts.
      maxReplicas: Math.floor((nodes * 2) / deployments),
      wrong: judge.wrong,
    });
    const watchers = [1, 2, 3].map((i) =>
      startWatcher(cluster, random.fork(`watcher ${i}`), watchedPath, judge.wrong),
    );
    const stopDisturbing = disturbWriters(cluster, random.fork('writers'));
    Object.assign(weather, { crashChance: 0.2, crashWithinMs, hangChance: 0.2 });
    if (hasAdapterFaults) {
      adapters.setChance(ADAPTER_FAULT_CHANCE);
      Object.assign(weather, { startErrorChance: 0.1, zeroChance: 0.3 });
    }
    storm = startStorm({
      cluster,
      random: random.fork('storm'),
      kinds,
      pauseMs: [500, 8_000],
      onPartition: (groups, lastsMs, isInPlace) =>
        judgePartition(cluster, groups, lastsMs, isInPlace, judge.wrong),
    });
    await simulation.run({ untilMs: simulation.nowMs() + minutes * 60_000 });
    storm.heal();
    adapters.setChance(0);
    Object.assign(weather, noFaults, { startErrorChance: 0, zeroChance: 0 });
    workload.stop();
    stopDisturbing();
    // A call that was never answered is repeated only after its timeout, and the container that it starts may crash.
    const pendingMs = hasAdapterFaults ? CHANGE_TIMEOUT_MS + crashWithinMs + quietMs : 0;
    convergedMs = await settle(run, workload, watchers, pendingMs);
    judgeHarm();
  }
  return {
    seed: String(seed),
    peers,
    witnesses,
    fullPeers,
    minutes,
    hasAdapterFaults,
    wrongs: judge.wrongs,
    digest: simulation.digest(),
    faults: { ...storm?.counts(), ...adapters.counts() },
    writes: countFates(workload),
    revisions: history.newest(),
    terms: leadership.terms(),
    convergedMs,
    virtualMs: simulation.nowMs(),
    steps: simulation.steps(),
    lines: cluster.log.lines(),
  };
}

/** All peers, the namespace, and a Service for each Deployment to come. */
async function boot(
  { cluster, judge }: Run,
  deployments: number,
  kinds: readonly FaultKind[],
): Promise<boolean> {
  const { simulation } = cluster;
  const members = cluster.members();
  const nodes = members.filter(({ isWitness }) => !isWitness).length;
  for (const member of members) cluster.start(member);
  const isUp = await simulation.run({
    until: () =>
      cluster.up().length === members.length &&
      cluster.up()[0]!.life.peer.objects.view.list('Node').length === nodes,
    limitMs: bootMs,
  });
  if (!isUp) {
    judge.wrong(
      `only ${cluster
        .up()
        .map(({ name }) => name)
        .join(', ')} came up`,
    );
    return false;
  }
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default' } };
  await must(cluster, judge, { method: 'POST', path: '/api/v1/namespaces', body: namespace });
  await must(cluster, judge, createWriters);
  await must(cluster, judge, createDeployment('steady', nodes));
  // A machine that leaves takes its local volumes with it.
  const databases = kinds.includes('leave') ? [] : [createLocalWriter, ...createComposeDatabase];
  for (const creation of databases) await must(cluster, judge, creation);
  for (let i = 1; i <= deployments; i++) {
    await must(cluster, judge, {
      method: 'POST',
      path: '/api/v1/namespaces/default/services',
      body: {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: `front-d${i}` },
        spec: { selector: { app: labelOf(`d${i}`) }, ports: [{ port: 80, targetPort: 8080 }] },
      },
    });
  }
  return true;
}

async function must(cluster: Cluster, judge: Judge, asked: ApiCall): Promise<void> {
  let answer: ApiAnswer | undefined;
  void call(cluster, cluster.up()[0]!, asked).then((given) => (answer = given));
  await cluster.simulation.run({ until: () => answer !== undefined, limitMs: idleMs });
  if (answer?.status !== 201) {
    judge.wrong(`${asked.method} ${asked.path} gives ${answer?.status}: ${answer?.body?.message}`);
  }
}

/**
 * Waits for convergence, then checks that nothing changes any more. Returns the time to converge. Calls from the storm
 * may still time out for `pendingMs`.
 */
async function settle(
  run: Run,
  workload: Workload,
  watchers: readonly ApiWatcher[],
  pendingMs: number,
): Promise<number | undefined> {
  const { cluster, judge, history, leadership } = run;
  const { simulation } = cluster;
  await simulation.run({ until: workload.isIdle, limitMs: idleMs });
  const healedMs = simulation.nowMs();
  const limitMs = convergeMs + pendingMs;
  let checkAtMs = 0;
  let left: readonly string[] = [];
  let desiredAtMs: number | undefined;
  const isConverged = await simulation.run({
    until: () => {
      if (simulation.nowMs() < checkAtMs) return false;
      checkAtMs = simulation.nowMs() + 250;
      left = unmet(cluster, leadership.duties());
      if (left.length > 0) desiredAtMs = undefined;
      else desiredAtMs ??= simulation.nowMs();
      // What started in the storm may still crash by itself.
      return left.length === 0 && simulation.nowMs() > healedMs + crashWithinMs;
    },
    limitMs,
  });
  const tookMs = (desiredAtMs ?? simulation.nowMs()) - healedMs;
  if (!isConverged) {
    for (const what of left) judge.wrong(`not healed after ${limitMs / 1_000} s: ${what}`);
  }
  judgeWrites(history, workload, judge.wrong);
  judgeStates(cluster, workload, judge.wrong);
  judgeStarts(cluster, judge.wrong);
  if (!isConverged) return undefined;
  const { store } = cluster.up()[0]!.life.peer;
  const written = new Set<string>();
  const stop = store.watch('\0', '\uffff', store.view.revision(), {
    events: (_revision, events) =>
      events.forEach(({ type, kv }) => written.add(`${type} ${kv.key}`)),
    ended: () => undefined,
  });
  // Duties may still be spreading over the healed zone. The zone is idle once that has ended.
  const spreadByMs = simulation.nowMs() + SPREADING_MS;
  const isHandover = (write: string): boolean => write.includes(` ${DUTY_PREFIX}`);
  let mayBeTimeout: boolean;
  do {
    written.clear();
    mayBeTimeout = simulation.nowMs() < healedMs + pendingMs;
    await simulation.run({ untilMs: simulation.nowMs() + quietMs });
  } while (
    (mayBeTimeout && written.size > 0) ||
    ([...written].some(isHandover) && simulation.nowMs() < spreadByMs)
  );
  stop();
  // A lease that no single writer needs any more expires up to minutes later.
  const isExpiry = (write: string): boolean =>
    leaseKeys('').some((prefix) => write.startsWith(`delete ${prefix}`));
  const writes = [...written].filter((write) => !isExpiry(write));
  if (writes.length > 0)
    judge.wrong(`an idle zone wrote in ${quietMs / 1_000} s: ${writes.join(', ')}`);
  for (const watcher of watchers) judgeWatcher(cluster, watcher, judge.wrong);
  for (const what of unmet(cluster, leadership.duties())) judge.wrong(`no longer: ${what}`);
  return tookMs;
}

function countFates(workload: Workload | undefined): Report['writes'] {
  const fates = (workload?.written() ?? []).map(({ fate }) => fate);
  const count = (which: string): number => fates.filter((fate) => fate === which).length;
  return {
    acknowledged: count('acknowledged'),
    refused: count('refused'),
    unknown: count('unknown'),
  };
}
