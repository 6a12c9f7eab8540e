// The processes of a site's machines, read from this kernel without asking Skein.

import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { Machine } from '../machine.ts';

/** Each matches the command lines of one program. */
const PROGRAMS = {
  systemd: /^(\S*\/systemd|\/sbin\/init)( |$)/,
  sshd: /^sshd: \S+ -D /,
  peer: /^\S*\/skein up\b/,
  db: /^\S*\/postgres -c listen_addresses/,
  web: /httpd -f -p 8000/,
} as const;

export type Program = keyof typeof PROGRAMS;

export interface RunningProgram {
  readonly program: Program;
  /** The text of its `/proc/PID/cgroup`. */
  readonly cgroups: string;
  /** Of the program's first process in its process namespace. */
  readonly pid: number;
}

function scanProcesses(): readonly RunningProgram[] {
  const found = new Map<string, RunningProgram>();
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  for (const pid of pids.toSorted((a, b) => b - a)) {
    try {
      const line = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
      const [program] = Object.entries(PROGRAMS).find(([, pattern]) => pattern.test(line)) ?? [];
      if (program === undefined) continue;
      const cgroups = readFileSync(`/proc/${pid}/cgroup`, 'utf8');
      const key = `${program} ${readlinkSync(`/proc/${pid}/ns/pid`)}`;
      found.set(key, { program: program as Program, cgroups, pid });
    } catch (error) {
      // The process has ended meanwhile, or is another user's.
      if (!['ENOENT', 'ESRCH', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? ''))
        throw error;
    }
  }
  return [...found.values()];
}

/** Many checks ask at the same moment. */
const CACHE_MS = 200;
let cached = { readMs: -CACHE_MS, programs: [] as readonly RunningProgram[] };

export function readPrograms(): readonly RunningProgram[] {
  if (performance.now() - cached.readMs >= CACHE_MS)
    cached = { programs: scanProcesses(), readMs: performance.now() };
  return cached.programs;
}

export const runsOn = ({ cgroups }: RunningProgram, { root }: Machine): boolean =>
  cgroups.includes(`/${basename(dirname(root))}-${basename(root)}`);
