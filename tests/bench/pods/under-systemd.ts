// The part of runtimes.bench.ts that mocha runs inside the other kernel, whose changes of files are discarded.

import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { startMachineZone, type MachineZone } from '../../e2e/machine-zone.ts';
import { median } from '../consensus/contender.ts';
import { removePods, timePods } from './measured-zone.ts';

const PODS = 3;
const ROUNDS = 3;
const TICK_MS = 10;
const RUNC = '/usr/sbin/runc';

type Figures = Readonly<Record<string, number>>;

/** The CPU time of a process itself, and that of the children which it has waited for. */
function cpuMsOf(pid: number): readonly [own: number, children: number] {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ').map(Number);
  return [(fields[11]! + fields[12]!) * TICK_MS, (fields[13]! + fields[14]!) * TICK_MS];
}

async function measureStart(zone: MachineZone): Promise<Figures> {
  const read = (): Figures => {
    const [peerMs, peerChildrenMs] = cpuMsOf(zone.pidOf('peer-1'));
    return { peerMs, peerChildrenMs, systemdMs: cpuMsOf(1)[0] };
  };
  const before = read();
  const startMs = Math.round(await timePods(zone, PODS));
  const used = Object.entries(read()).map(([name, ms]) => [name, ms - before[name]!] as const);
  await removePods(zone);
  return { startMs, ...Object.fromEntries(used) };
}

it(`starts ${PODS} pods with each runtime in turn`, async function () {
  this.timeout(30 * 60_000);
  assert.match(readFileSync('/proc/cpuinfo', 'utf8'), /User Mode Linux/, 'this replaces runc');
  execSync('for file in node_modules/.cache/crun/*.deb; do dpkg-deb -x $file /; done');
  const programs = { runc: readFileSync(RUNC), crun: readFileSync('/usr/bin/crun') };
  const results: Record<string, Figures[]> = { runc: [], crun: [] };
  const zone = await startMachineZone(1);
  try {
    await timePods(zone, 1);
    await removePods(zone);
    for (let round = 0; round < ROUNDS; round++) {
      for (const [name, program] of Object.entries(programs)) {
        writeFileSync(RUNC, program);
        results[name]!.push(await measureStart(zone));
        console.log(name, JSON.stringify(results[name]!.at(-1)));
      }
    }
  } finally {
    await zone.end();
  }
  const mediansOf = (all: readonly Figures[]): Figures =>
    Object.fromEntries(
      Object.keys(all[0]!).map((key) => [key, median(all.map((one) => one[key]!))]),
    );
  const medians = Object.entries(results).map(([name, all]) => [name, mediansOf(all)] as const);
  console.log(JSON.stringify({ bench: 'runtimes', pods: PODS, ...Object.fromEntries(medians) }));
});
