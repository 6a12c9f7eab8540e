// Surveys the machine that this peer runs on: an adapter over node:fs and node:net.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { open, readdir, statfs, unlink } from 'node:fs/promises';
import { connect } from 'node:net';
import { release } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createSingleFlight, orUndefined, runProgram } from '../../../runtime/index.ts';
import { unmountableTypes, VOLUME_PACKAGES } from '../../objects/storage/volume-packages.ts';
import { deniedPorts } from '../../objects/routing/firewall-denials.ts';
import {
  firewallChains,
  LIST_FIREWALL,
  splitListing,
} from '../../objects/routing/host-firewall.ts';
import {
  baseChains,
  blockingChain,
  closedPorts,
  firewallKind,
  refusesForwarding,
} from './firewall-rules.ts';
import { DENIED_PORTS_LIMIT, HOST_SYSCTLS, type MachineSurvey } from './machine-survey.ts';

const NETWORKS = '/etc/cni/net.d';
const NETWORK_PROGRAMS = ['/opt/cni/bin', '/usr/lib/cni', '/usr/libexec/cni'];
const CGROUPS = '/sys/fs/cgroup';
const APPARMOR_PROFILES = '/sys/kernel/security/apparmor/profiles';
/** The timeout for each program that the survey runs. */
const PROGRAM_TIMEOUT_MS = 900;
const SYNCS = 5;
/** No more syncs are measured after this total time. */
const SYNCS_MS = 500;
/** A measurement that takes longer is reported with this duration, so that a peer with a hanging disk still answers. */
const SYNC_TIMEOUT_MS = 2_000;

/** What a peer knows of its machine. */
export interface SurveyOptions {
  /** A directory on the disk of the Raft log. */
  readonly directory: string;
  /** Where container engines listen. */
  readonly sockets: readonly string[];
  /** The ports on which the peer listens, the mesh port first. */
  readonly ports: readonly number[];
  readonly memoryBytes: number;
}

/** Takes at most two seconds, and omits what cannot be read. `driver` names the driver, and is undefined at a witness. */
export async function surveyMachine(
  driver: string | undefined,
  { directory, sockets: usualSockets, ports, memoryBytes }: SurveyOptions,
): Promise<MachineSurvey> {
  const [sockets, syncMs, freeBytes, isTimeSet, firewall] = await Promise.all([
    Promise.all(
      usualSockets.filter(existsSync).map(async (path) => ({ path, answers: await answers(path) })),
    ),
    measureSyncInTime(directory),
    freeBytesOf(directory),
    askTimeService(),
    readFirewall(ports),
  ]);
  return {
    engines: driver === undefined ? [] : driver.split(','),
    sockets,
    memoryBytes,
    swapBytes: readSwapBytes(),
    ...(syncMs !== undefined && { syncMs }),
    ...(freeBytes !== undefined && { freeBytes }),
    ...(isTimeSet !== undefined && { isTimeSet }),
    ...firewall,
    ...(process.platform === 'linux' && (await readKernel())),
  };
}

/** The output of a program; undefined if it is missing or fails. */
async function outputOf(program: string, ...args: readonly string[]): Promise<string | undefined> {
  const output = await runProgram(program, args, { timeoutMs: PROGRAM_TIMEOUT_MS });
  return output.ok ? output.value : undefined;
}

async function freeBytesOf(directory: string): Promise<number | undefined> {
  try {
    const { bavail, bsize } = await statfs(directory);
    return bavail * bsize;
  } catch {
    return undefined;
  }
}

async function askTimeService(): Promise<boolean | undefined> {
  const output = await outputOf('timedatectl', 'show', '--property=NTPSynchronized', '--value');
  return output === undefined ? undefined : output.trim() === 'yes';
}

/** Only root may read the rules. */
async function readFirewall(
  ports: readonly number[],
): Promise<
  Pick<MachineSurvey, 'firewall' | 'closedPorts' | 'refusesForwarding' | 'blockingChain'>
> {
  const [ruleset = '', saved = '', listed = ''] = await Promise.all([
    outputOf('nft', 'list', 'ruleset'),
    outputOf('iptables-save'),
    outputOf('sh', '-c', `${LIST_FIREWALL}; true`),
  ]);
  const chains = baseChains(ruleset, saved);
  const closed = closedPorts(chains, ports);
  const blocking = blockingChain(chains);
  const kind = firewallKind(chains);
  const denied = firewallChains(splitListing(listed)).flatMap(deniedPorts);
  const isDenied = (port: number): boolean =>
    denied.some(
      (one) => one.isForAll && one.protocol === 'tcp' && one.first <= port && port <= one.last,
    );
  return {
    firewall: {
      ...(kind !== undefined && { kind }),
      ...(ports[0] !== undefined && { meshPort: ports[0] }),
      openPorts: ports.filter((port) => !closed.includes(port) && !isDenied(port)),
      denied: denied.slice(0, DENIED_PORTS_LIMIT),
    },
    ...(closed.length > 0 && { closedPorts: [...closed] }),
    ...(refusesForwarding(chains) && { refusesForwarding: true }),
    ...(blocking !== undefined && { blockingChain: blocking.slice(0, 256) }),
  };
}

/** The kernel accepts or refuses a connection to a Unix socket at once, so a timeout would only measure this process. */
function answers(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    const settle = (output: boolean) => () => {
      socket.destroy();
      resolve(output);
    };
    socket.once('connect', settle(true));
    socket.once('error', settle(false));
  });
}

/** Each hanging fsync occupies a thread of Node's small pool, so only one measurement runs at a time. */
const syncMeasurements = createSingleFlight<number | undefined>();

const measureSyncInTime = (directory: string): Promise<number | undefined> =>
  Promise.race([
    syncMeasurements(directory, () => measureSync(directory)),
    delay(SYNC_TIMEOUT_MS, SYNC_TIMEOUT_MS, { ref: false }),
  ]);

/** Measures the fsync latency of the directory's disk, with a separate file in that directory. */
async function measureSync(directory: string): Promise<number | undefined> {
  const path = join(directory, '.doctor');
  const tookMs: number[] = [];
  try {
    const file = await open(path, 'w', 0o600);
    try {
      const startMs = performance.now();
      while (tookMs.length < SYNCS && performance.now() - startMs < SYNCS_MS) {
        const beginMs = performance.now();
        await file.write('0'.repeat(512));
        await file.datasync();
        tookMs.push(performance.now() - beginMs);
      }
    } finally {
      await file.close();
      await unlink(path);
    }
  } catch {
    // A full disk is reported elsewhere.
    return undefined;
  }
  return tookMs.sort((a, b) => a - b)[Math.floor(tookMs.length / 2)];
}

const read = (path: string): string | undefined => {
  return orUndefined(() => readFileSync(path, 'latin1').trim());
};

function readSysctl(name: string): number | undefined {
  const value = Number.parseInt(read(`/proc/sys/${name.replaceAll('.', '/')}`) ?? '');
  return Number.isNaN(value) ? undefined : value;
}

const list = (path: string): readonly string[] => {
  return orUndefined(() => readdirSync(path)) ?? [];
};

/** Whether the module is loaded, built in, or available to load. */
const hasModule = (name: string): boolean =>
  existsSync(`/sys/module/${name}`) ||
  ['modules.builtin', 'modules.dep'].some(
    (file) => read(`/lib/modules/${release()}/${file}`)?.includes(`/${name}.ko`) === true,
  );

/** Reported for Ubuntu's kernels from 6.17 on. The parameter tells them from others. */
const stacksExecLabels = (): boolean =>
  release().localeCompare('6.17', 'en', { numeric: true }) > 0 &&
  readSysctl('kernel.apparmor_restrict_unprivileged_unconfined') !== undefined &&
  /^cri-containerd\.apparmor\.d \(enforce\)/m.test(read(APPARMOR_PROFILES) ?? '');

async function readKernel(): Promise<Partial<MachineSurvey>> {
  const filesystems = read('/proc/filesystems');
  const forwards = read('/proc/sys/net/ipv4/ip_forward');
  const ports = read('/proc/sys/net/ipv4/ip_local_port_range')?.split(/\s+/).map(Number);
  const most = /^Max open files\s+(\d+)/m.exec(read('/proc/self/limits') ?? '')?.[1];
  const programs = NETWORK_PROGRAMS.find((path) => list(path).length > 0);
  const unmountable = unmountableTypes(existsSync);
  const withoutModule = Object.entries(VOLUME_PACKAGES).flatMap(([type, { module }]) =>
    hasModule(module) ? [] : [type],
  );
  const hasWg = (process.env['PATH'] ?? '').split(':').some((path) => existsSync(join(path, 'wg')));
  const wireGuardLack = hasModule('wireguard') ? (hasWg ? undefined : 'tools') : 'module';
  const [used, size] = ['count', 'max'].map((name) =>
    readSysctl(`net.netfilter.nf_conntrack_${name}`),
  );
  const sysctls = HOST_SYSCTLS.flatMap((name) => {
    const value = readSysctl(name);
    return value === undefined ? [] : [[name, value] as const];
  });
  const unified = read(`${CGROUPS}/cgroup.controllers`);
  return {
    networks: {
      directory: NETWORKS,
      configurations: list(NETWORKS).filter((name) => /\.(conf|conflist|json)$/.test(name)).length,
      ...(programs !== undefined && { programs }),
    },
    // In cgroup v1 each controller has a hierarchy, and some share one: `cpu,cpuacct`.
    controllers:
      unified === undefined
        ? list(CGROUPS)
            .flatMap((name) => name.split(','))
            .slice(0, 32)
        : unified.split(' '),
    ...(filesystems !== undefined && { hasOverlay: /\boverlay$/m.test(filesystems) }),
    ...(/^runc /m.test(read(APPARMOR_PROFILES) ?? '') && { confinesRunc: true }),
    ...(stacksExecLabels() && { stacksExecLabels: true }),
    ...(wireGuardLack !== undefined && { wireGuardLack }),
    ...(unmountable.length > 0 && { unmountable }),
    ...(withoutModule.length > 0 && { withoutModule }),
    ...(used !== undefined && size !== undefined && { conntrack: { used, most: size } }),
    sysctls: Object.fromEntries(sysctls),
    ...(forwards !== undefined && { forwards: forwards === '1' }),
    ...(ports?.length === 2 && { outgoingPorts: [ports[0]!, ports[1]!] }),
    ...(most !== undefined && {
      openFiles: {
        used: (await readdir('/proc/self/fd').catch(() => [])).length,
        most: Number(most),
      },
    }),
  };
}

/** 0 on a machine without swap, and on other systems than Linux. */
export const readSwapBytes = (): number =>
  Number(/^SwapTotal:\s+(\d+) kB$/m.exec(read('/proc/meminfo') ?? '')?.[1] ?? 0) * 1_024;
