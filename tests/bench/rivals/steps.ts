// The steps that the comparison times, and the three machines on which they run.

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mountsBelow, processesOf } from '../../containerd/machine-traces.ts';
import { startMachines, type Machine } from '../../containerd/machine.ts';
import { containerCounter, hostProcessesOf, untilCounted } from './observer.ts';
import { runOn, type Orchestrator, type Workload } from './orchestrator.ts';

export const MACHINES = 3;
export const PODS = 30;
/** Between two steps, so that the old containers of one do not end during the next. */
export const PAUSE_MS = 10_000;

let serial = 0;
export const nextMark = (): string => String(process.pid * 1_000 + ++serial);

export async function secondsOf(action: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now();
  await action();
  return (performance.now() - beganMs) / 1_000;
}

function kill(pids: readonly number[]): void {
  for (const pid of pids) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // It has ended by itself.
    }
  }
}

/** The machine's mounts and namespaces stay until the round ends: removing them would take CPU from the survivors. */
export async function timePowerCut(victim: Machine, mark: string): Promise<number> {
  const count = containerCounter(mark);
  const pids = [...hostProcessesOf(victim), ...processesOf(victim.directory).map(({ pid }) => pid)];
  await victim.setPlugged(false);
  return secondsOf(async () => {
    kill(pids);
    await untilCounted(() => PODS - count(), 1);
    await untilCounted(count, PODS);
  });
}

export function timeDeploy(
  orchestrator: Orchestrator,
  machine: Machine,
  workload: Workload,
): Promise<number> {
  const count = containerCounter(workload.mark);
  return secondsOf(() =>
    Promise.all([orchestrator.deploy(machine, workload), untilCounted(count, workload.replicas)]),
  );
}

export async function onNewMachines<T>(
  orchestrator: Orchestrator,
  measure: (machines: readonly Machine[], disk: readonly string[]) => Promise<T>,
): Promise<T> {
  const machines = await startMachines(MACHINES, { hasPodNetwork: orchestrator.needsPodRoutes });
  const home = mkdtempSync(join(tmpdir(), 'skein-rivals-'));
  const disk = machines.map((_, index) => join(home, String(index + 1)));
  try {
    for (const directory of disk) mkdirSync(directory, { mode: 0o700 });
    // The orchestrators find their address by the default route. This gateway forwards nothing.
    for (const machine of machines)
      await runOn(machine, ['ip', 'route', 'add', 'default', 'via', '10.90.0.254']);
    return await measure(machines, disk);
  } finally {
    kill(machines.flatMap(hostProcessesOf));
    for (const machine of machines) await machine.close();
    await orchestrator.cleanUp();
    // Nomad mounts a tmpfs for each task.
    for (const point of mountsBelow(home).toReversed()) execFileSync('umount', ['--lazy', point]);
    rmSync(home, { recursive: true, force: true });
  }
}
