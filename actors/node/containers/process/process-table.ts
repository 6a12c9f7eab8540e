// Reads this machine's processes, grouped by session: what they use and where they listen.

import { readdir, readFile, readlink } from 'node:fs/promises';
import { listProcesses, runProgram, unwrap } from '../../../../runtime/index.ts';
import { statFields } from '../keeper/process-identity.ts';

/** One process, with the use of those children that it has waited for. */
export interface ProcessUsage {
  readonly pid: number;
  /** On Linux the session, elsewhere the process group: the pid of the instance's first process. */
  readonly leader: number;
  readonly cpuMs: number;
  readonly memoryBytes: number;
}

/** USER_HZ is 100 on every Linux that Node supports; the kernel guarantees it to programs. */
const MS_PER_TICK = 10;
const PAGE_BYTES = 4_096;

/** A TCP socket that listens on all addresses of the machine. */
export interface WildcardSocket {
  readonly inode: string;
  readonly port: number;
}

/** All processes whose session leader (outside Linux, process group leader) is in `leaders`. */
export async function processesOf(leaders: ReadonlySet<number>): Promise<readonly ProcessUsage[]> {
  if (leaders.size === 0) return [];
  const all = await (process.platform === 'linux' ? listProcesses(linuxProcess) : psProcesses());
  return all.filter(({ leader }) => leaders.has(leader));
}

function linuxProcess(pid: number): ProcessUsage | undefined {
  const fields = statFields(pid);
  if (fields === undefined) return undefined;
  // Indexes into proc(5)'s fields, minus 3: session 6, utime stime cutime cstime 14 to 17, rss 24.
  const ticks = [11, 12, 13, 14].reduce((sum, at) => sum + Number(fields[at]), 0);
  return {
    pid,
    leader: Number(fields[3]),
    cpuMs: ticks * MS_PER_TICK,
    memoryBytes: Number(fields[21]) * PAGE_BYTES,
  };
}

async function psProcesses(): Promise<readonly ProcessUsage[]> {
  return unwrap(await runProgram('ps', ['-axo', 'pid=,pgid=,rss=,time=']))
    .trim()
    .split('\n')
    .map((line) => {
      const [pid, leader, rss, time] = line.trim().split(/\s+/);
      return {
        pid: Number(pid),
        leader: Number(leader),
        cpuMs: cpuMsOf(time ?? '0'),
        memoryBytes: Number(rss) * 1_024,
      };
    });
}

/** Parses `[hours:]minutes:seconds.hundredths`. */
function cpuMsOf(time: string): number {
  return time.split(':').reduce((sum, part) => sum * 60 + Number(part), 0) * 1_000;
}

/** The sockets that listen on 0.0.0.0 or ::. Empty without /proc. */
export async function wildcardSockets(): Promise<readonly WildcardSocket[]> {
  const tables = ['tcp', 'tcp6'].map((name) =>
    readFile(`/proc/self/net/${name}`, 'latin1').catch(() => ''),
  );
  return (await Promise.all(tables)).flatMap(parseSocketTable);
}

/** Parses /proc/net/tcp or tcp6, and returns sockets that listen on all addresses. Pure. */
export function parseSocketTable(text: string): readonly WildcardSocket[] {
  return text
    .split('\n')
    .filter((line) => line.includes(' 0A '))
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local = '', , state]) => state === '0A' && /^0+:/.test(local))
    .map((fields) => ({
      inode: fields[9] ?? '',
      port: Number.parseInt(fields[1]!.slice(fields[1]!.indexOf(':') + 1), 16),
    }));
}

/** The inodes of the sockets that a process has open. The process may end, or close a file, meanwhile. */
export async function socketInodes(pid: number): Promise<readonly string[]> {
  const inodes: string[] = [];
  for (const fd of await readdir(`/proc/${pid}/fd`).catch(() => [])) {
    const target = await readlink(`/proc/${pid}/fd/${fd}`).catch(() => '');
    inodes.push(...(/^socket:\[(\d+)\]$/.exec(target)?.slice(1) ?? []));
  }
  return inodes;
}
