// What the access log adds to the CPU time of a request: in the proxy, in the peer and in the compression of the log.
//
// node dist/tests/bench/access-log.bench.js [SECONDS] [ROUNDS] [http]      needs haproxy and wrk; default: 5 5, HTTPS

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { openDiskLogArchive } from '../../actors/node/logs/disk-log-archive.ts';
import { createAccessLog } from '../../actors/peer/ingress/request-logs.ts';
import { createStreamLogger, createSystemClock, orUndefined } from '../../runtime/index.ts';
import { createAuthority } from '../actors/api/certificates.ts';
import { createIngressScene, ingress, leading } from '../actors/node/ingress/ingress-scene.ts';
import { viewOf } from '../actors/objects/view-of.ts';

const [seconds = 5, rounds = 5] = process.argv.slice(2, 4).map(Number);
const TICK_US = 10_000;
const POD = `require('http').createServer((_, r) => r.end('x'.repeat(100))).listen(+process.argv[1], '127.0.0.1', () => console.log())`;

const authority = await createAuthority();
const scene = await createIngressScene(await authority.issue('CN=nobody', 'server', ['nobody']));
// The pod runs in a process of its own, so that the time of this one is the peer's.
const placeholder = await scene.pod('web', createServer());
const address = placeholder.address() as { readonly port: number };
placeholder.close().address = () => ({ ...address, address: '127.0.0.1', family: 'IPv4' });
const pod = spawn(process.execPath, ['-e', POD, String(address.port)]);
await once(pod.stdout, 'data');

const directory = mkdtempSync(join(tmpdir(), 'access-log-'));
const archive = openDiskLogArchive({
  directory,
  budgetBytes: 2 ** 30,
  log: createStreamLogger({ stream: process.stderr, clock: createSystemClock(), level: 'warn' }),
});
const write = createAccessLog(viewOf([]), archive);
let logged = 0;
scene.proxy().onRequests!((service, requests) => {
  logged += requests.length;
  write(service, requests);
});

/** Of the proxy, and of this process with its log worker. */
function spentUs(): readonly [number, number] {
  let proxy = 0;
  let peer = process.cpuUsage().user + process.cpuUsage().system;
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    const stat = orUndefined(() => readFileSync(`/proc/${pid}/stat`, 'latin1'));
    const fields = stat?.split(') ')[1]!.split(' ') ?? [];
    const us = (Number(fields[11]) + Number(fields[12])) * TICK_US;
    if (orUndefined(() => readlinkSync(`/proc/${pid}/cwd`)) === scene.directory) proxy += us;
    else if (Number(fields[1]) === process.pid && Number(pid) !== pod.pid) peer += us;
  }
  return [proxy, peer];
}

interface Cost {
  readonly proxyUs: number;
  readonly peerUs: number;
  readonly loggedPercent: number;
}

async function measure(isOn: boolean): Promise<Cost> {
  scene.configure({ 'disable-access-log': String(!isOn) });
  await scene.serve(ingress('shop', leading({ 'shop.org/': 'web' })));
  await sleep(1_500);
  const [before, loggedBefore] = [spentUs(), logged];
  const url = `${process.argv[4] === 'http' ? `http://127.0.0.1:${scene.httpPort}` : `https://127.0.0.1:${scene.httpsPort}`}/products/4711`;
  const flags = ['-t1', '-c32', `-d${seconds}s`, '-H', 'Host: shop.org', url];
  const { stdout } = await promisify(execFile)('wrk', flags);
  const requests = Number(/(\d+) requests in/.exec(stdout)![1]);
  await sleep(600);
  await archive.pack([]);
  const [proxyUs, peerUs] = spentUs().map((us, i) => +((us - before[i]!) / requests).toFixed(1));
  const loggedPercent = Math.round((100 * (logged - loggedBefore)) / requests);
  return { proxyUs: proxyUs!, peerUs: peerUs!, loggedPercent };
}

const total = ({ proxyUs, peerUs }: Cost): number => proxyUs + peerUs;
const pairs: { readonly on: Cost; readonly off: Cost; readonly addedPercent: number }[] = [];
await measure(true);
for (let round = 0; round < rounds; round++) {
  const [on, off] = [await measure(true), await measure(false)];
  pairs.push({ on, off, addedPercent: Math.round(100 * (total(on) / total(off) - 1)) });
}
const median = pairs.toSorted((a, b) => a.addedPercent - b.addedPercent)[Math.floor(rounds / 2)];
process.stdout.write(`${JSON.stringify({ median, all: pairs.map((one) => one.addedPercent) })}\n`);
pod.kill();
archive.close();
await scene.close();
rmSync(directory, { recursive: true });
