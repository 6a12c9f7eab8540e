// The program that `forked-peer.ts` forks: a whole peer that reports its longest event-loop pause on request.
//
// A pause is the main thread's CPU time between two timers, so other work on the machine does not count.

import { readFileSync } from 'node:fs';
import type { HostedPeer, HostOptions } from '../../../actors/peer/host/host-options.ts';
import type { PeerParts } from '../../../actors/resources/peer-parts.ts';
import { peerKey, type PeerRecord } from '../../../actors/zone/pki/records.ts';
import type { Store } from '../../../consensus/index.ts';
import { loadIdentity, type Identity } from '../../../mesh/index.ts';
import {
  createStreamLogger,
  createSystemClock,
  limitHeapGrowth,
  unwrap,
  type SkeinError,
} from '../../../runtime/index.ts';
import { openLoneZone, untilItLeads } from '../../consensus/lone-zone.ts';
import { joinMachines } from './joiners.ts';
import { nodeName, preload, type ZoneSize } from './large-zone.ts';
import { startStandIn } from './stand-in.ts';

export interface PeerTask {
  readonly name: string;
  /** The peer keeps its data in `directory`/`name`. */
  readonly directory: string;
  readonly join?: { readonly address: string; readonly token: string };
  /** How many stand-ins use this peer's connections. */
  readonly standIns?: number;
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

const SAMPLE_INTERVAL_MS = 10;
/** Longer pauses are logged with their monotonic time, so that they can be found in a CPU profile. */
const LOGGED_PAUSE_MS = 60;
const LEADING_TIMEOUT_MS = 120_000;

const task = JSON.parse(process.argv[2]!) as PeerTask;
const dataDirectory = `${task.directory}/${task.name}`;
const clock = createSystemClock();
const log = createStreamLogger({ stream: process.stderr, clock });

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

/** The bundled program, which is faster than its modules. */
const { scripts } = (await import(
  new URL('../../../program/scripts.js', import.meta.url).href
)) as {
  readonly scripts: { readonly exportsOf: (name: string) => { readonly host: () => unknown } };
};
const { hostPeer } = scripts.exportsOf('skein').host() as {
  readonly hostPeer: (options: HostOptions) => Promise<HostedPeer>;
};

/** A peer that is to be a light peer starts twice. */
const host = (): Promise<HostedPeer> =>
  hostPeer({
    name: task.name,
    dataDirectory,
    meshListen: { host: '127.0.0.1', port: task.meshPort },
    apiListen: { host: '127.0.0.1', port: task.apiPort },
    kubeletPort: 'none',
    drivers: ['process'],
    labels: {},
    taints: [{ key: 'bench', value: 'measured', effect: 'NoSchedule' }],
    sparesForeignNodes: !task.losesNodes,
    ...(task.join && { join: task.join }),
    log,
  }).catch((error: Error & Partial<SkeinError>) => {
    if (error.details?.['reason'] === 'restart') return host();
    throw error;
  });

const identityOf = (standIn: number): Promise<Identity> =>
  loadIdentity(`${task.directory}/${nodeName(standIn)}.json`);

/** The write guard accepts a Node's writes only from the member with its name. */
async function admitStandIns(store: Pick<Store, 'transact'>, count: number): Promise<void> {
  for (let index = 0; index < count; index++) {
    const { peer } = await identityOf(index);
    const record: PeerRecord = {
      peer,
      name: nodeName(index),
      zone: 'default',
      addresses: [],
      sealingKey: '',
      admittedAtMs: clock.wallMs(),
      rights: 'node',
    };
    const put = { type: 'put', key: peerKey(peer), value: JSON.stringify(record) } as const;
    unwrap(await store.transact({ compare: [], success: [put] }));
  }
}

if (task.preloads === undefined) {
  limitHeapGrowth();
  const report = watchPauses();
  const peer = await host();
  for (let index = 0; index < (task.standIns ?? 0); index++)
    await startStandIn({ ...peer.parts, index, identity: await identityOf(index), clock, log });
  const joiners = { ...task.join!, fullPeer: (peer.parts as PeerParts).fullPeer!, clock, log };
  process.on(
    'message',
    (joins: number) => void joinMachines(joiners, joins).then(() => process.send!(report())),
  );
  process.on('disconnect', () => void peer.stop().finally(() => process.exit(0)));
  process.send!(report());
} else {
  const zone = await openLoneZone(`${dataDirectory}/log`);
  await untilItLeads(zone, LEADING_TIMEOUT_MS);
  await preload(zone.store, task.preloads, clock.wallMs());
  await admitStandIns(zone.store, task.preloads.standIns ?? 0);
  await zone.close();
  process.exit(0);
}
