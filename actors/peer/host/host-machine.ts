// What a peer reads from its machine: an adapter over node:os, node:fs and node:net.

import { existsSync, lstatSync, readFileSync } from 'node:fs';
import { open, rmdir } from 'node:fs/promises';
import { createServer } from 'node:net';
import { arch, hostname, platform, release } from 'node:os';
import { dirname } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import type { ZoneMemory } from '../../../consensus/index.ts';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import { memoryLimit, readNodeCapacity } from '../../node/containers/node-status/node-capacity.ts';
import type { Machine } from '../../node/containers/node-status/node-object.ts';
import type { DnsConfig } from '../../node/containers/driver/pod-config.ts';
import { parseResolvConf } from '../../node/containers/manifest/pod-dns.ts';
import type { MachineResolvers } from '../../node/routing/dns/upstream-servers.ts';
import { DEFAULT_SOCKETS } from '../../node/containers/cri/default-sockets.ts';
import type { MachineSurvey } from '../../node/health/machine-survey.ts';
import { surveyMachine } from '../../node/health/node-machine-survey.ts';
import { INGRESS_PORTS } from '../../resources/health/probe/probe-steps.ts';
import { addressText, type HostOptions, type ListenAddress } from './host-options.ts';

/** Linux answers on all of 127.0.0.0/8. Other systems only have 127.0.0.1. */
export const hasLoopbackRange = (): boolean => platform() === 'linux';

const architectures: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' };

export const machinePlatform = (): string => `${platform()}/${architectures[arch()] ?? arch()}`;

/** `directory` lies on the disk that pods write to. */
export function readMachine(directory: string): Machine {
  return {
    ...readNodeCapacity(directory),
    operatingSystem: platform(),
    architecture: architectures[arch()] ?? arch(),
    kernelVersion: release(),
    bootId: textOf('/proc/sys/kernel/random/boot_id'),
    osImage: /^PRETTY_NAME="?([^"\n]*)"?$/m.exec(textOf('/etc/os-release'))?.[1] ?? platform(),
    machineId: textOf('/etc/machine-id'),
  };
}

const mebibyte = 1 << 20;
/** The part of the machine's memory that may be used for the heap, so that enough is left for everything else. */
const HEAP_PART = 0.75;
/** The memory that a peer needs without any data of its zone. */
const OWN_BYTES = 96 * mebibyte;

/** The part of V8's heap limit that may be its young generation. */
const YOUNG_BYTES = 48 * mebibyte;

/**
 * V8's limit includes the young generation, which holds no lasting data. On a large machine, Node reserves 192 MiB
 * for that, however small `--max-old-space-size` is.
 */
function heapLimit(): number {
  const flags = [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ');
  const [, given] = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1) ?? [];
  const oldBytes = Number(given) * mebibyte || Infinity;
  return Math.min(getHeapStatistics().heap_size_limit, oldBytes + YOUNG_BYTES);
}

/**
 * The memory that this process may use for its zone's Raft log and state. V8 has its own heap limit, which by default
 * is a fraction of the machine's memory.
 */
export function readZoneMemory(): ZoneMemory {
  const allBytes = memoryLimit();
  const heapBytes = heapLimit();
  const couldBytes = allBytes * HEAP_PART;
  const bytes = Math.max(0, Math.min(heapBytes, couldBytes) - OWN_BYTES);
  const remedy =
    heapBytes < couldBytes
      ? `start it with NODE_OPTIONS=--max-old-space-size=${Math.floor(couldBytes / mebibyte)}, or give this machine more memory`
      : "give this machine, or this peer's cgroup, more memory";
  return { bytes, remedy };
}

/** Surveys this machine for the doctor. The peer's data directory may not exist yet. */
export function surveyHost(
  driver: string | undefined,
  { dataDirectory, criSocket, meshListen, apiListen }: HostOptions,
): Promise<MachineSurvey> {
  let directory = dataDirectory;
  while (!existsSync(directory)) directory = dirname(directory);
  return surveyMachine(driver, {
    directory,
    sockets: criSocket === undefined ? DEFAULT_SOCKETS : [criSocket],
    ports: [meshListen.port, apiListen.port, ...(driver?.includes('cri') ? INGRESS_PORTS : [])],
    memoryBytes: memoryLimit(),
  });
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    // These files exist only on Linux, and not on every distribution. Elsewhere the field of the Node stays empty.
    return '';
  }
}

/**
 * The working directories of pods. A peer that runs as root runs its pods as other users, who cannot enter the private
 * data directory. So their working directories lie elsewhere, in a place that contains nothing secret.
 */
export const podWorkDirectory = (peerId: string, pods: string): string =>
  process.getuid?.() === 0 ? `/var/tmp/skein/${peerId}` : `${pods}/work`;

/** Removes a directory if it is empty. A directory that still contains pods stays. */
export async function removeIfEmpty(directory: string): Promise<void> {
  try {
    await rmdir(directory);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOTEMPTY' && code !== 'ENOENT') throw error;
  }
}

/** The machine's name as a DNS label. */
export function hostLabel(): string {
  const label = hostname()
    .toLowerCase()
    .replace(/\..*$/, '')
    .replace(/[^a-z0-9-]/g, '-')
    .replace(/^-+|-+$/g, '')
    .slice(0, 63);
  return label === '' ? 'peer' : label;
}

/**
 * Checks that the wanted port is free, or chooses a free one for port 0. A kernel without IPv6 gets the wildcard of
 * IPv4. Throws `unavailable` with a message that names the address, the reason and the flag.
 */
export async function usableListen(
  { host, port }: ListenAddress,
  flag: string,
): Promise<ListenAddress> {
  const server = createServer();
  try {
    return await new Promise<ListenAddress>((resolve, reject) => {
      server.once('error', reject);
      server.listen({ host, port, exclusive: true }, () => {
        const address = server.address();
        resolve({
          host,
          port: typeof address === 'object' && address !== null ? address.port : port,
        });
      });
    });
  } catch (error) {
    const failure = error as NodeJS.ErrnoException;
    const lacksIpv6 =
      host === '::' && ['EAFNOSUPPORT', 'EADDRNOTAVAIL'].includes(failure.code ?? '');
    if (lacksIpv6) return await usableListen({ host: '0.0.0.0', port }, flag);
    throw portError(failure, host === '::' ? `port ${port}` : addressText({ host, port }), flag);
  } finally {
    await new Promise<void>((closed) => {
      server.close(() => closed());
    });
  }
}

function portError(error: NodeJS.ErrnoException, at: string, flag: string): SkeinError {
  const reasons: Readonly<Record<string, string>> = {
    EADDRINUSE: 'another program uses this port; stop it',
    EACCES: 'permission denied; ports below 1024 need root',
    EADDRNOTAVAIL: 'this machine has no such address',
  };
  const reason = reasons[error.code ?? ''] ?? error.message;
  return new SkeinError(
    'unavailable',
    `cannot listen on ${at}: ${reason}, or choose another with ${flag} HOST:PORT`,
    {},
    error,
  );
}

/**
 * A peer listens on this port of its node address while it runs, so that peers of other clusters on the machine see
 * that the address is taken.
 */
const CLAIM_PORT = 7469;

/**
 * Whether a kubelet is set up on this machine. Its socket for device plugins has this path in every distribution, where
 * a peer has only a link.
 */
export function hasKubelet(): boolean {
  try {
    return !lstatSync('/var/lib/kubelet/device-plugins/kubelet.sock').isSymbolicLink();
  } catch {
    // The path is missing, or only root may read it.
    return false;
  }
}

/** Claims an address of this machine until the returned function is called. Undefined if another peer has it. */
export async function claimAddress(nodeAddress: string): Promise<(() => void) | undefined> {
  const server = createServer((socket) => socket.destroy());
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined));
    server.listen({ host: nodeAddress, port: CLAIM_PORT, exclusive: true }, () => {
      server.unref();
      resolve(() => server.close());
    });
  });
}

/**
 * Pods cannot reach a stub resolver on the machine's loopback. If systemd-resolved runs one, the second file lists the
 * real servers.
 */
const RESOLV_CONFS = ['/etc/resolv.conf', '/run/systemd/resolve/resolv.conf'] as const;

/** The DNS servers that this machine uses now, including those on loopback. */
export function machineResolvers(): MachineResolvers {
  const [used, behind] = RESOLV_CONFS.map((path) => parseResolvConf(textOf(path)).servers);
  return { used: used!, behind: behind! };
}

/** The machine's DNS configuration with servers that its pods can reach too. Without servers if none are known. */
export function readMachineDns(): DnsConfig {
  for (const path of RESOLV_CONFS) {
    if (!existsSync(path)) continue;
    const dns = parseResolvConf(readFileSync(path, 'utf8'));
    if (dns.servers.some((server) => !/^(127\.|::1$)/.test(server))) return dns;
  }
  return { servers: [], searches: [], options: [] };
}

/** The size limit for a price file. */
const PRICE_BYTES = 32;

/** The price of this machine from a file that holds nothing else. */
export async function readPrice(path: string): Promise<Result<string>> {
  try {
    const file = await open(path);
    try {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(PRICE_BYTES), 0, PRICE_BYTES, 0);
      const price = buffer.toString('utf8', 0, bytesRead).trim();
      if (/^\d{1,9}(\.\d{1,9})?$/.test(price)) return ok(price);
      const why = `${path} begins with ${JSON.stringify(price)}: write an amount such as 0.12 into it`;
      return failed(new SkeinError('invalid', why));
    } finally {
      await file.close();
    }
  } catch (error) {
    return failed(asSkeinError(error));
  }
}
