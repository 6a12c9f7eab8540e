// A client without retries that sends 20 numbered orders a second from the laptop, over HTTP/1.1 and HTTP/2 in turn.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { until } from '../../until.ts';
import type { Site } from '../site.ts';

const PROGRAM = `let [host, ...addresses] = process.argv.slice(1);
readline.createInterface(process.stdin).on('line', (line) => (addresses = line.split(' ')));
const secure = { servername: host, rejectUnauthorized: false, secureContext: tls.createSecureContext() };
const sessions = new Map();
function sessionAt(address) {
  const known = sessions.get(address);
  if (known && !known.closed && !known.destroyed) return known;
  sessions.set(address, http2.connect('https://' + address, secure).on('error', () => {}));
  return sessions.get(address);
}
function send(number) {
  const address = addresses[(number >> 1) % addresses.length];
  const [body, sentMs, signal] = [String(number), Date.now(), AbortSignal.timeout(60000)];
  let isOver = false;
  const end = (status, text) => {
    if (!isOver) console.log(JSON.stringify({ number, address, status, text, sentMs, endMs: Date.now() }));
    isOver = true;
  };
  const fail = (error) => end(0, error.message);
  const read = (status, stream) => stream.toArray().then((parts) => end(status, parts.join('')), fail);
  const length = { 'content-length': body.length };
  if (number % 2 === 0) {
    const options = { ...secure, host: address, method: 'POST', headers: { host, ...length }, agent: false, signal };
    https.request(options, (response) => read(response.statusCode, response)).on('error', fail).end(body);
  } else {
    const stream = sessionAt(address).request({ ':method': 'POST', ':authority': host, ...length }, { signal });
    stream.on('response', (headers) => read(headers[':status'], stream)).on('error', fail).end(body);
    stream.on('close', () => stream.rstCode === 0 || end(0, 'closed with code ' + stream.rstCode));
  }
}
const startMs = Date.now();
let next = 0;
setInterval(() => {
  while (next * 50 <= Date.now() - startMs) send(next++);
}, 10);`;

export interface SentOrder {
  readonly number: number;
  readonly address: string;
  /** 0 if there was no response. */
  readonly status: number;
  readonly text: string;
  readonly sentMs: number;
  readonly endMs: number;
}

export interface OrderClient {
  /** Resolves with the orders since the last call, once all that were sent until a moment from now have ended. */
  readonly take: () => Promise<readonly SentOrder[]>;
  /** Further orders go to these machines. */
  readonly sendTo: (machines: readonly string[]) => void;
  readonly stop: () => Promise<void>;
}

/** The orders go to the machines in turn. */
export async function startOrders(
  site: Site,
  host: string,
  first: readonly string[] = [...site.addresses.keys()],
): Promise<OrderClient> {
  const addressesOf = (machines: readonly string[]): readonly string[] =>
    machines.map((machine) => site.addresses.get(machine)!.public[0]);
  const [program, ...args] = [
    ...site.laptopNetwork,
    'setpriv',
    '--pdeathsig',
    'KILL',
    process.execPath,
  ];
  const child = spawn(program, [...args, '-e', PROGRAM, host, ...addressesOf(first)], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const ended = once(child, 'exit');
  const orders: (SentOrder | undefined)[] = [];
  const lines = createInterface(child.stdout).on('line', (line) => {
    const order = JSON.parse(line) as SentOrder;
    orders[order.number] = order;
  });
  await once(lines, 'line');
  let taken = 0;
  return {
    take: async () => {
      const [from, untilMs] = [taken, Date.now() + 1_000];
      await until(`the orders to ${host} have ended`, () => {
        while (orders[taken] !== undefined) taken++;
        return (orders[taken - 1]?.sentMs ?? 0) >= untilMs;
      });
      return orders.slice(from, taken) as SentOrder[];
    },
    sendTo: (machines) => void child.stdin.write(`${addressesOf(machines).join(' ')}\n`),
    stop: async () => void (child.kill(), await ended),
  };
}
