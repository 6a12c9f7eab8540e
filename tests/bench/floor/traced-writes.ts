// Where the time of a durable write goes inside peers that serve one client, as the kernel sees it. Needs root.
//
//   handed to a thread --toThread--> pwrite begins --inKernel--> it returns --toLoop--> the event loop has it

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { missingPackages } from '../../debian-packages.ts';
import { median } from '../consensus/contender.ts';
import { measure } from '../consensus/round.ts';
import { startSkein } from '../consensus/skein-contender.ts';

const EVENTS = [
  'sched:sched_wakeup',
  'sched:sched_switch',
  'syscalls:sys_enter_pwrite64',
  'syscalls:sys_exit_pwrite64',
  'syscalls:sys_exit_epoll_pwait',
  'block:block_rq_issue',
];
const LINE = /^\s*(\d+)\/(\d+)\s+([\d.]+):\s+\w+:(\w+):(.*)$/gm;
const [WARM_MS, TRACE_MS] = [20_000, 3_000];

interface Write {
  readonly wokenUs: number;
  readonly beganUs: number;
  endedUs: number;
  receivedUs: number;
  /** The part of the system call in which its thread could have run, but had no core. */
  withoutCoreUs: number;
  /** The file's timestamp had changed, and was written too. */
  hasMetadata: boolean;
}

function writesIn(trace: string, peers: readonly string[]): readonly Write[] {
  const writes: Write[] = [];
  const wokenUs = new Map<string, number>();
  const runnableUs = new Map<string, number>();
  /** By thread while in the kernel, and by process after that. */
  const [inKernel, ended] = [new Map<string, Write>(), new Map<string, Write>()];
  for (const [, pid = '', thread = '', seconds, event, said = ''] of trace.matchAll(LINE)) {
    const us = Number(seconds) * 1e6;
    const write = inKernel.get(thread);
    if (event === 'sched_wakeup') {
      const woken = /pid=(\d+)/.exec(said)![1]!;
      wokenUs.set(woken, us);
      runnableUs.set(woken, us);
    } else if (event === 'sched_switch') {
      if (said.includes('prev_state=R')) runnableUs.set(thread, us);
      const next = /next_pid=(\d+)/.exec(said)![1]!;
      const resumed = inKernel.get(next);
      if (resumed !== undefined) resumed.withoutCoreUs += us - (runnableUs.get(next) ?? us);
      runnableUs.delete(next);
    } else if (event === 'sys_enter_pwrite64' && peers.includes(pid)) {
      const begun = {
        wokenUs: wokenUs.get(thread) ?? us,
        beganUs: us,
        endedUs: us,
        receivedUs: us,
      };
      inKernel.set(thread, { ...begun, withoutCoreUs: 0, hasMetadata: false });
    } else if (event === 'block_rq_issue' && write !== undefined) {
      write.hasMetadata ||= said.includes(' WSM ');
    } else if (event === 'sys_exit_pwrite64' && write !== undefined) {
      inKernel.delete(thread);
      ended.set(pid, { ...write, endedUs: us });
    } else if (event === 'sys_exit_epoll_pwait' && ended.has(thread)) {
      writes.push({ ...ended.get(thread)!, receivedUs: us });
      ended.delete(thread);
    }
  }
  return writes;
}

const perf = async (...words: string[]): Promise<string> =>
  (await promisify(execFile)('perf', words, { maxBuffer: Infinity })).stdout;

export async function traceWrites(directory: string): Promise<unknown> {
  const trouble = missingPackages([{ name: 'linux-perf', holds: '/usr/bin/perf' }]);
  if (trouble !== undefined) throw new Error(trouble);
  const file = join(directory, 'writes.perf');
  const skein = await startSkein(directory, 'replica');
  try {
    await measure(skein, { kind: 'put', clients: 1, forMs: WARM_MS });
    const recording = ['-a', '-m', '2048', '-e', EVENTS.join(), '-o', file];
    await Promise.all([
      perf('record', ...recording, '--', 'sleep', String(TRACE_MS / 1_000)),
      measure(skein, { kind: 'put', clients: 1, forMs: TRACE_MS + 1_000 }),
    ]);
  } finally {
    await skein.stop();
  }
  const trace = await perf('script', '-i', file, '-F', 'pid,tid,time,event,trace');
  const writes = writesIn(trace, [skein.clientPid, ...skein.memberPids].map(String));
  const middle = (of: (write: Write) => number): number => Math.round(median(writes.map(of)));
  const withMetadata = writes.filter(({ hasMetadata }) => hasMetadata);
  return {
    writes: writes.length,
    allUs: middle(({ wokenUs, receivedUs }) => receivedUs - wokenUs),
    toThreadUs: middle(({ wokenUs, beganUs }) => beganUs - wokenUs),
    inKernelUs: middle(({ beganUs, endedUs }) => endedUs - beganUs),
    ofThatWithoutCoreUs: middle(({ withoutCoreUs }) => withoutCoreUs),
    toLoopUs: middle(({ endedUs, receivedUs }) => receivedUs - endedUs),
    withMetadataPercent: Math.round((100 * withMetadata.length) / writes.length),
  };
}
