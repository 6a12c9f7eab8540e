// Parses machine metrics from /proc, under the names of Prometheus' node exporter. Pure.

import type { DirectorySize } from './directory-meter.ts';
import type { MetricFamily, Sample } from '../peer/metric-family.ts';

/** The texts of the files in /proc. Those that are missing are empty. */
export interface MachineTexts {
  readonly stat: string;
  readonly meminfo: string;
  readonly loadavg: string;
  readonly diskstats: string;
  readonly netDev: string;
  readonly vmstat: string;
}

/** The kernel's unit of CPU time is the same on all machines. */
const TICKS_A_SECOND = 100;
const SECTOR_BYTES = 512;
/** The most disks and network interfaces. */
const DEVICES_LIMIT = 64;

const MODES = ['user', 'nice', 'system', 'idle', 'iowait', 'irq', 'softirq', 'steal'];
/** The exported columns of /proc/diskstats, by zero-based index. The counters begin at the fourth column. */
const DISK_COLUMNS: readonly (readonly [number, string, string, number])[] = [
  [3, 'reads_completed_total', 'Reads.', 1],
  [5, 'read_bytes_total', 'Bytes read.', SECTOR_BYTES],
  [7, 'writes_completed_total', 'Writes.', 1],
  [9, 'written_bytes_total', 'Bytes written.', SECTOR_BYTES],
  [12, 'io_time_seconds_total', 'Time spent doing I/O.', 0.001],
];
const NETWORK_COLUMNS: readonly (readonly [number, string])[] = [
  [0, 'receive_bytes_total'],
  [1, 'receive_packets_total'],
  [2, 'receive_errs_total'],
  [3, 'receive_drop_total'],
  [8, 'transmit_bytes_total'],
  [9, 'transmit_packets_total'],
  [10, 'transmit_errs_total'],
  [11, 'transmit_drop_total'],
];
const MEMORY = [
  'MemTotal',
  'MemFree',
  'MemAvailable',
  'Buffers',
  'Cached',
  'SwapTotal',
  'SwapFree',
];
/** Whole disks, without partitions and loop devices. */
const DISK = /^(sd[a-z]+|vd[a-z]+|xvd[a-z]+|hd[a-z]+|nvme\d+n\d+|mmcblk\d+|drbd\d+|md\d+)$/;
/** The host ends of pods' interfaces, which come and go. */
const POD_INTERFACE = /^(veth|cali|lxc|tap)/;

const family = (
  type: MetricFamily['type'],
  name: string,
  help: string,
  samples: readonly Sample[],
): MetricFamily => ({ name: `node_${name}`, help, type, samples });

const wordsOf = (text: string): readonly (readonly string[])[] =>
  text
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([first]) => first !== '');

const valueIn = (text: string, name: string): number | undefined => {
  const [, value] = new RegExp(`^${name}:?\\s+(\\d+)`, 'm').exec(text) ?? [];
  return value === undefined ? undefined : Number(value);
};

/** A file system on a disk of this machine. */
export interface MountedDisk {
  readonly device: string;
  readonly mountpoint: string;
  readonly fstype: string;
}

/**
 * Each disk once, and always the root. Network file systems are left out, since a `statfs` on them may hang forever.
 */
export function mountedDisks(mounts: string): readonly MountedDisk[] {
  const disks = new Map<string, MountedDisk>();
  for (const [device = '', mountpoint = '', fstype = ''] of wordsOf(mounts)) {
    // A FUSE file system may hang too.
    const isDisk = (device.startsWith('/dev/') && device !== '/dev/fuse') || mountpoint === '/';
    if (isDisk && !disks.has(device)) disks.set(device, { device, mountpoint, fstype });
  }
  return [...disks.values()].slice(0, DEVICES_LIMIT);
}

/** The volume of a claim that a pod here uses. */
export interface UsedClaim {
  readonly namespace: string;
  readonly claim: string;
  readonly path: string;
  /** The size that the claim was granted, if it is known. */
  readonly claimedBytes?: number | undefined;
}

export interface MountedClaim extends UsedClaim {
  /** Of the file system that holds the volume. It differs from `path` if the volume is only a directory there. */
  readonly mountpoint: string;
}

/** The types of network file systems. */
const NETWORK_FILE_SYSTEMS = /^(nfs|cifs|smb|ceph|9p|fuse|glusterfs|afs)/;

/**
 * The claims on local disks, each with its disk's mount point. A `statfs` may hang forever on an unreachable server,
 * and so may a directory lookup on a stalled disk, but a mount's root is always in memory.
 */
export function claimsOnLocalDisks(
  mounts: string,
  claims: readonly UsedClaim[],
): readonly MountedClaim[] {
  const mountPoints = wordsOf(mounts).map(([, path = '', type = '']) => ({ path, type }));
  return claims.flatMap((claim) => {
    const { path } = claim;
    const above = mountPoints.filter(
      (one) => `${path}/`.startsWith(`${one.path}/`) || one.path === '/',
    );
    const nearest = above.reduce((a, b) => (b.path.length >= a.path.length ? b : a), above[0]!);
    const isNear = nearest !== undefined && !NETWORK_FILE_SYSTEMS.test(nearest.type);
    return isNear ? [{ ...claim, mountpoint: nearest.path }] : [];
  });
}

export interface ClaimSpace extends MountedClaim, Omit<DiskSpace, keyof MountedDisk> {
  /** For a volume that is a directory, once it has been measured. */
  readonly directory?: DirectorySize | undefined;
}

/** A directory shares its disk: it has the size of its claim, and no more free space than the disk has. */
function claimUsage(space: ClaimSpace): Readonly<Record<ClaimMetric, number>> | undefined {
  const { sizeBytes, freeBytes, availableBytes, files, filesFree, directory } = space;
  const isDirectory = space.path !== space.mountpoint;
  if (isDirectory && directory === undefined) return undefined;
  const capacity = isDirectory ? (space.claimedBytes ?? sizeBytes) : sizeBytes;
  const used = directory?.bytes ?? sizeBytes - freeBytes;
  return {
    capacity_bytes: capacity,
    available_bytes: Math.min(availableBytes, Math.max(0, capacity - used)),
    used_bytes: used,
    inodes: files,
    inodes_free: filesFree,
    inodes_used: directory?.inodes ?? files - filesFree,
  };
}

const CLAIM_METRICS = {
  capacity_bytes: 'Size of the volume.',
  available_bytes: 'Free bytes.',
  used_bytes: 'Used bytes.',
  inodes: 'Total inodes.',
  inodes_free: 'Free inodes.',
  inodes_used: 'Used inodes.',
} as const;
type ClaimMetric = keyof typeof CLAIM_METRICS;

/** Under the kubelet's metric names. */
export const claimSeries = (spaces: readonly ClaimSpace[]): readonly MetricFamily[] =>
  Object.entries(CLAIM_METRICS).map(([name, help]) => ({
    name: `kubelet_volume_stats_${name}`,
    help,
    type: 'gauge',
    samples: spaces.flatMap((space) => {
      const value = claimUsage(space)?.[name as ClaimMetric];
      const labels = { namespace: space.namespace, persistentvolumeclaim: space.claim };
      return value === undefined ? [] : [{ labels, value }];
    }),
  }));

export interface DiskSpace extends MountedDisk {
  readonly sizeBytes: number;
  readonly freeBytes: number;
  readonly availableBytes: number;
  readonly files: number;
  readonly filesFree: number;
}

const DISK_SPACE_METRICS: readonly (readonly [string, string, (disk: DiskSpace) => number])[] = [
  ['size_bytes', 'Size of the file system.', ({ sizeBytes }) => sizeBytes],
  ['free_bytes', 'Free bytes.', ({ freeBytes }) => freeBytes],
  ['avail_bytes', 'Bytes available to users other than root.', (disk) => disk.availableBytes],
  ['files', 'Total inodes.', ({ files }) => files],
  ['files_free', 'Free inodes.', ({ filesFree }) => filesFree],
];

export const diskSeries = (disks: readonly DiskSpace[]): readonly MetricFamily[] =>
  DISK_SPACE_METRICS.map(([name, help, valueOf]) =>
    family(
      'gauge',
      `filesystem_${name}`,
      help,
      disks.map((disk) => {
        const { device, mountpoint, fstype } = disk;
        return { labels: { device, mountpoint, fstype }, value: valueOf(disk) };
      }),
    ),
  );

const single = (value: number | undefined, times = 1): readonly Sample[] =>
  value === undefined ? [] : [{ value: value * times }];

export function machineSeries(texts: MachineTexts): readonly MetricFamily[] {
  const cpus = wordsOf(texts.stat).filter(([name]) => /^cpu\d+$/.test(name!));
  const disks = wordsOf(texts.diskstats)
    .filter((fields) => DISK.test(fields[2] ?? ''))
    .slice(0, DEVICES_LIMIT);
  const interfaces = texts.netDev
    .split('\n')
    .flatMap((line) => {
      const [, device, counts] = /^\s*([^:\s]+):\s*(.*)$/.exec(line) ?? [];
      if (device === undefined || POD_INTERFACE.test(device)) return [];
      return [{ device, counts: counts!.trim().split(/\s+/).map(Number) }];
    })
    .slice(0, DEVICES_LIMIT);
  const [, ...loads] = /^(\S+) (\S+) (\S+) /.exec(texts.loadavg) ?? [];
  return [
    family(
      'counter',
      'cpu_seconds_total',
      'CPU time of each processor, by mode.',
      cpus.flatMap(([cpu = '', ...ticks]) =>
        MODES.map((mode, at) => ({
          labels: { cpu: cpu.slice(3), mode },
          value: Number(ticks[at] ?? 0) / TICKS_A_SECOND,
        })),
      ),
    ),
    ...MEMORY.map((name) =>
      family(
        'gauge',
        `memory_${name}_bytes`,
        `${name} from /proc/meminfo.`,
        single(valueIn(texts.meminfo, name), 1_024),
      ),
    ),
    ...loads.map((load, at) =>
      family('gauge', ['load1', 'load5', 'load15'][at]!, 'Load.', single(Number(load))),
    ),
    ...DISK_COLUMNS.map(([column, name, help, unit]) =>
      family(
        'counter',
        `disk_${name}`,
        help,
        disks.map((fields) => ({
          labels: { device: fields[2]! },
          value: Number(fields[column]) * unit,
        })),
      ),
    ),
    ...NETWORK_COLUMNS.map(([column, name]) =>
      family(
        'counter',
        `network_${name}`,
        'Network interface statistic from /proc/net/dev.',
        interfaces.map(({ device, counts }) => ({
          labels: { device },
          value: counts[column] ?? 0,
        })),
      ),
    ),
    family(
      'counter',
      'vmstat_oom_kill',
      'Processes killed by the OOM killer.',
      single(valueIn(texts.vmstat, 'oom_kill')),
    ),
    family(
      'gauge',
      'boot_time_seconds',
      'When the machine started, since the Unix epoch.',
      single(valueIn(texts.stat, 'btime')),
    ),
  ].filter(({ samples }) => samples.length > 0);
}
