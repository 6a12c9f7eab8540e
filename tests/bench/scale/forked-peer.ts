// Runs `measured-peer.ts` as a child process.

import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { ZoneSize } from './large-zone.ts';
import type { PeerReport, PeerTask } from './measured-peer.ts';

/** A peer is idle once it has used less than this share of a core for this many seconds in a row. */
const [IDLE_SHARE, IDLE_SECONDS] = [0.15, 3];
const POLL_INTERVAL_MS = 1_000;
const SETTLING_LIMIT_MS = 180_000;

export interface MeasuredPeer {
  readonly name: string;
  readonly pid: number;
  /** From the start of the process until the peer was ready. */
  readonly loading: PeerReport;
  readonly report: () => Promise<PeerReport>;
  /** Lets this many stand-ins join, through this peer, which must be a light peer. */
  readonly join: (machines: number) => Promise<unknown>;
  readonly stop: () => Promise<void>;
}

function forkPeer(task: PeerTask, flags: readonly string[] = []): ChildProcess {
  const log = openSync(`${task.directory}/${task.name}.log`, 'w');
  const child = fork(new URL('./measured-peer.js', import.meta.url), [JSON.stringify(task)], {
    execArgv: ['--max-old-space-size=4096', ...flags],
    stdio: ['ignore', log, log, 'ipc'],
  });
  closeSync(log);
  return child;
}

/** Resolves when the peer is ready. `nodeFlags` are for its Node.js, such as `--cpu-prof`. */
export async function startMeasuredPeer(
  task: PeerTask,
  nodeFlags?: readonly string[],
): Promise<MeasuredPeer> {
  const child = forkPeer(task, nodeFlags);
  const nextReport = (): Promise<PeerReport> =>
    new Promise((resolve, reject) => {
      const ended = (): void => reject(new Error(`the peer ended: see ${task.name}.log`));
      child.once('exit', ended).once('message', (report: PeerReport) => {
        child.off('exit', ended);
        resolve(report);
      });
    });
  return {
    name: task.name,
    pid: child.pid!,
    loading: await nextReport(),
    report: () => (child.send(0), nextReport()),
    join: (machines) => (child.send(machines), nextReport()),
    stop: async () => {
      if (!child.connected) return;
      child.disconnect();
      await once(child, 'exit');
    },
  };
}

/** Founds a zone, and writes a large zone into the Raft log of its stopped peer. */
export async function createZone(task: PeerTask, size: ZoneSize): Promise<void> {
  await (await startMeasuredPeer(task)).stop();
  const [code] = await once(forkPeer({ ...task, preloads: size }), 'exit');
  if (code !== 0) throw new Error(`the zone could not be preloaded: see ${task.name}.log`);
}

/** Resolves with the reports until the peer is idle, and with how long it stayed busy. */
export async function untilIdle(
  report: MeasuredPeer['report'],
): Promise<{ readonly reports: readonly PeerReport[]; readonly busyMs: number }> {
  const beganMs = performance.now();
  const reports = [await report()];
  let busyMs = 0;
  for (let idle = 0; idle < IDLE_SECONDS && busyMs < SETTLING_LIMIT_MS;) {
    await delay(POLL_INTERVAL_MS);
    reports.push(await report());
    idle = reports.at(-1)!.cpuMs < IDLE_SHARE * POLL_INTERVAL_MS ? idle + 1 : 0;
    if (idle === 0) busyMs = performance.now() - beganMs;
  }
  return { reports, busyMs };
}
