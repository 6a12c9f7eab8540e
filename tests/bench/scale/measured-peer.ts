// The program that `large-state.ts` forks: a whole peer that reports its longest event-loop pause on request.
//
// A pause is the main thread's CPU time between two timers, so other work on the machine does not count.

import { readFileSync } from 'node:fs';
import { hostPeer } from '../../../actors/peer/host/host.ts';
import { createStreamLogger, createSystemClock } from '../../../runtime/index.ts';
import { openLoneZone, untilItLeads } from '../../consensus/lone-zone.ts';
import { preload } from './large-zone.ts';
import type { ZoneSize } from './large-zone.ts';

export interface PeerTask {
  readonly dataDirectory: string;
  readonly meshPort: number;
  readonly apiPort: number;
  /** If set, the program writes this zone into the Raft log of the stopped peer, and ends. */
  readonly preloads?: ZoneSize;
  /** Whether the preloaded Nodes count as lost, since they have no peers. */
  readonly losesNodes: boolean;
}

/** The figures since the previous report. The first report is sent when the peer is ready. */
export interface PeerReport {
  readonly longestPauseMs: number;
  /** Of the main thread. */
  readonly cpuMs: number;
  /** Since the start of the process. */
  readonly peakResidentMb: number;
}

const SAMPLE_INTERVAL_MS = 5;
/** Longer pauses are logged with their monotonic time, so that they can be found in a CPU profile. */
const LOGGED_PAUSE_MS = 60;
const LEADING_TIMEOUT_MS = 120_000;

const task = JSON.parse(process.argv[2]!) as PeerTask;
const log = createStreamLogger({ stream: process.stderr, clock: createSystemClock() });

const threadCpuMs = (): number =>
  Number(readFileSync('/proc/thread-self/schedstat', 'utf8').split(' ')[0]) / 1e6;
const monotonicUs = (): number => Number(process.hrtime.bigint() / 1_000n);

function watchPauses(): () => PeerReport {
  let [sampledMs, sampledUs, reportedMs, longestMs] = [threadCpuMs(), monotonicUs(), 0, 0];
  const sample = (): void => {
    const [nowMs, nowUs] = [threadCpuMs(), monotonicUs()];
    const pauseMs = Math.round(nowMs - sampledMs);
    if (pauseMs > LOGGED_PAUSE_MS) log.info('pause', { pauseMs, fromUs: sampledUs, toUs: nowUs });
    [sampledMs, sampledUs, longestMs] = [nowMs, nowUs, Math.max(longestMs, pauseMs)];
  };
  setInterval(sample, SAMPLE_INTERVAL_MS);
  return () => {
    sample();
    const report = {
      longestPauseMs: longestMs,
      cpuMs: Math.round(sampledMs - reportedMs),
      peakResidentMb: Math.round(process.resourceUsage().maxRSS / 1_024),
    };
    [reportedMs, longestMs] = [sampledMs, 0];
    return report;
  };
}

if (task.preloads === undefined) {
  const report = watchPauses();
  const peer = await hostPeer({
    name: 'measured',
    dataDirectory: task.dataDirectory,
    meshListen: { host: '127.0.0.1', port: task.meshPort },
    apiListen: { host: '127.0.0.1', port: task.apiPort },
    kubeletPort: 'none',
    drivers: ['process'],
    labels: {},
    taints: [{ key: 'bench', value: 'measured', effect: 'NoSchedule' }],
    sparesForeignNodes: !task.losesNodes,
    log,
  });
  process.on('message', () => process.send!(report()));
  process.on('disconnect', () => void peer.stop().finally(() => process.exit(0)));
  process.send!(report());
} else {
  const zone = await openLoneZone(`${task.dataDirectory}/log`);
  await untilItLeads(zone, LEADING_TIMEOUT_MS);
  await preload(zone.store, task.preloads, Date.now());
  await zone.close();
  process.exit(0);
}
