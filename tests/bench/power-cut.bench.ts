// What PostgreSQL on a replicated volume loses when the power of its machine is cut while it writes, and how long it is away.
//
//   node dist/tests/bench/power-cut.bench.js [--cuts 3]
//
// Two peers run on kernels of their own, with DRBD. After each cut the machine comes back and catches up, and the next cut
// hits the other one. Ends with code 1 if a row that was acknowledged is missing. Needs root on Debian.

import { loadavg } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../../actors/kinds/meta/conditions.ts';
import { REPLICATED } from '../../actors/objects/storage/replicated-volumes.ts';
import { kernelTrouble } from '../e2e/kernels/kernel-network.ts';
import { startKernelZone, THIRD_PEER, type KernelZone } from '../e2e/kernels/kernel-zone.ts';
import { insist } from '../e2e/small-zone.ts';
import { createCustomer, databaseManifest, POSTGRESQL } from './power-cut/database.ts';
import type { Customer } from './power-cut/database.ts';

const { values: options } = parseArgs({ options: { cuts: { type: 'string', default: '3' } } });
const cuts = Number(options.cuts);
if (!Number.isInteger(cuts) || cuts < 1) {
  throw new Error(`--cuts ${options.cuts} must be a whole number from 1 on`);
}

const CORE = '/api/v1/namespaces/default';
/** Written while the data is on two machines, before each cut. */
const ROWS_BEFORE = 100;
const LOOK_MS = 250;
/** Only ends a hang: kernels that are processes are slow. */
const CUT_LIMIT_MS = 10 * 60_000;

const ending = new AbortController();
const isOver = ending.signal;
// Kernels would outlive this program.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => ending.abort(signal));
setTimeout(() => ending.abort('it took too long'), (cuts + 1) * CUT_LIMIT_MS).unref();
const say = (line: string): void => void process.stderr.write(`${line}\n`);

interface Cut {
  readonly machine: string;
  /** From the cut until a commit on a new connection was acknowledged. */
  readonly answersAgainMs: number;
  /** Since the first row. */
  readonly acknowledged: number;
  readonly lost: readonly number[];
}

async function cutOnce(zone: KernelZone, customer: Customer): Promise<Cut> {
  const get = <T>(path: string): Promise<T | undefined> =>
    zone
      .at(THIRD_PEER)
      .json<T>({ path: `${CORE}/${path}` })
      .catch(() => undefined);
  const hasTwoCopies = async (): Promise<boolean> => {
    const claim = await get<PersistentVolumeClaim>('persistentvolumeclaims/data-db-0');
    return findCondition(claim?.status?.conditions, REPLICATED)?.status === 'True';
  };
  // The guarantee needs two connected replicas, and on a busy machine they may disconnect at any time.
  let machine: string | undefined;
  for (let from = customer.acknowledged.length; machine === undefined;) {
    await delay(LOOK_MS, undefined, { signal: isOver });
    await customer.write();
    const pod = await get<Pod>('pods/db-0');
    if (!(await hasTwoCopies())) from = customer.acknowledged.length;
    else if (customer.acknowledged.length >= from + ROWS_BEFORE) machine = pod?.spec?.nodeName;
  }
  const cutMs = performance.now();
  await zone.cutPower(machine);
  await customer.hangUp();
  const acknowledged = customer.acknowledged.length;
  await customer.write();
  const answersAgainMs = Math.round(performance.now() - cutMs);
  return { machine, answersAgainMs, acknowledged, lost: await customer.lost() };
}

async function measure(zone: KernelZone): Promise<readonly Cut[]> {
  await insist(() => zone.skein(THIRD_PEER, ['apply', '-f', '-'], databaseManifest()));
  say('three peers are ready, and PostgreSQL starts');
  const customer = createCustomer(zone.beside, await zone.nodeAddress(), isOver);
  const all: Cut[] = [];
  for (let at = 1; at <= cuts; at++) {
    const cut = await cutOnce(zone, customer);
    all.push(cut);
    const seconds = (cut.answersAgainMs / 1_000).toFixed(1);
    console.log(
      `cut ${at}, of machine ${cut.machine}: ${cut.lost.length} of ${cut.acknowledged} acknowledged rows lost, answers again after ${seconds} s`,
    );
    if (at < cuts) await zone.start(cut.machine);
  }
  return all;
}

const trouble = await kernelTrouble(POSTGRESQL);
if (trouble !== undefined) throw new Error(`no machines with kernels of their own: ${trouble}`);
const loadBefore = Number(loadavg()[0]!.toFixed(2));
const zone = await startKernelZone();
try {
  const all = await measure(zone);
  console.log(JSON.stringify({ bench: 'power-cut', loadBefore, cuts: all }));
  if (all.some(({ lost }) => lost.length > 0)) process.exitCode = 1;
} finally {
  ending.abort('it is done');
  await zone.end();
}
