// Visitors who keep requesting the site's first page from the laptop.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { SITE_NAME, type Site } from './site.ts';

const VISITORS = 4;
/** Each visit makes PostgreSQL start a process, so a higher rate starves the machines of CPU. */
const PAUSE_MS = 250;
/** Longer than the proxy's connect timeout, after which it tries another pod, and than the stalls of a busy host. */
const TIMEOUT_MS = 20_000;

const PROGRAM = `const [host, servername] = process.argv.slice(1);
const options = { host, servername, headers: { host: servername }, ca: fs.readFileSync('acme.crt') };
const visit = () => new Promise((resolve) => {
  const fail = (error) => resolve({ status: 0, body: error.message });
  https.get({ ...options, signal: AbortSignal.timeout(${TIMEOUT_MS}) }, async (response) => {
    const chunks = await response.toArray().catch(fail);
    resolve({ status: response.statusCode, body: chunks?.join('') });
  }).on('error', fail);
});
const loop = () => visit().then((result) => {
  console.log(JSON.stringify({ ...result, atMs: performance.now() }));
  setTimeout(loop, ${PAUSE_MS});
});
for (let count = 0; count < ${VISITORS}; count++) loop();`;

export interface Visit {
  /** 0 if there was no response. */
  readonly status: number;
  readonly body: string;
  readonly atMs: number;
}

export interface Load {
  /** Grows while the load runs. */
  readonly visits: readonly Visit[];
  readonly stop: () => Promise<void>;
}

/** Resolves after the first response. */
export async function startLoad(site: Site, address: string): Promise<Load> {
  const [program, ...args] = [
    ...site.laptopNetwork,
    'setpriv',
    '--pdeathsig',
    'KILL',
    process.execPath,
  ];
  const child = spawn(program, [...args, '-e', PROGRAM, address, SITE_NAME], {
    cwd: site.laptopHome,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(child, 'exit');
  const visits: Visit[] = [];
  const lines = createInterface(child.stdout).on('line', (line) =>
    visits.push(JSON.parse(line) as Visit),
  );
  await once(lines, 'line');
  return { visits, stop: async () => void (child.kill(), await ended) };
}
