// Visitors on the laptop, who decide whether a site works.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { addressOf, type Site } from '../site.ts';
import { LATE, PATHS } from './applications.ts';

export const VISIT_INTERVAL_MS = 1_500;
const SLOW_MS = 3_000;

/** Each line of its input adds a visitor of a host, who gives up after 10 s. */
const PROGRAM = `readline.createInterface(process.stdin).on('line', (host) => {
  let visits = 0;
  const visit = () => {
    const [sentMs, path] = [Date.now(), ${JSON.stringify(PATHS)}[visits++ % ${PATHS.length}]];
    const end = (status, text) => console.log(JSON.stringify({ host, sentMs, ms: Date.now() - sentMs, status, text }));
    const options = { host: '${addressOf(0)}', path, headers: { host }, agent: false, signal: AbortSignal.timeout(10000) };
    http
      .get(options, (response) => response.toArray().then((parts) => end(response.statusCode, parts.join('')), () => {}))
      .on('error', (error) => end(0, error.message));
  };
  setInterval(visit, ${VISIT_INTERVAL_MS});
});`;

export interface Visit {
  readonly host: string;
  readonly sentMs: number;
  readonly ms: number;
  /** 0 if there was no response. */
  readonly status: number;
  readonly text: string;
}

export const isBad = ({ status, ms, text }: Visit): boolean =>
  status !== 200 || ms > SLOW_MS || text.includes(LATE);

export interface Visitors {
  readonly add: (host: string) => void;
  /** The visits that have ended, of those that began since this time. */
  readonly since: (host: string, sinceMs: number) => readonly Visit[];
  readonly stop: () => Promise<void>;
}

export function startVisitors(site: Site): Visitors {
  const [program, ...args] = [
    ...site.laptopNetwork,
    'setpriv',
    '--pdeathsig',
    'KILL',
    process.execPath,
  ];
  const child = spawn(program, [...args, '-e', PROGRAM], { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  const visits: Visit[] = [];
  createInterface(child.stdout).on('line', (line) => visits.push(JSON.parse(line) as Visit));
  return {
    add: (host) => void child.stdin.write(`${host}\n`),
    since: (host, sinceMs) => visits.filter((one) => one.host === host && one.sentMs >= sinceMs),
    stop: async () => void (child.kill(), await ended),
  };
}
