// Cluster IPs on a real kernel, in a separate network namespace: they are local addresses, whatever other rules apply
// to local addresses.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { ownNetworkOrSkip } from '../../../own-network.ts';

const run = promisify(execFile);

const ADAPTER = resolve('dist/actors/node/routing/ip-service-range.js');

/** As network plugins do for a pod with a hostPort, and Docker for `-p 80:81`. */
const HOST_PORT =
  'iptables -t nat -A OUTPUT -p tcp --dport 80 -m addrtype --dst-type LOCAL -j DNAT --to 127.0.0.1:81';

const SCRIPT = `
import { createServer, get } from 'node:http';
import { execSync } from 'node:child_process';
import { openServiceRange } from ${JSON.stringify(ADAPTER)};
execSync('ip link set lo up');
const opened = [await openServiceRange('10.96.0.0/12')];
execSync(${JSON.stringify(HOST_PORT)});
opened.push(await openServiceRange('10.96.0.0/12'));
const serve = (host, port) =>
  new Promise((done) => createServer((_, answer) => answer.end(host)).listen(port, host, done));
await serve('10.96.7.7', 80);
await serve('127.0.0.1', 81);
const ask = (host) =>
  new Promise((told) => get({ host, agent: false }, (answer) => answer.on('data', (text) => told(String(text)))));
const rules = String(execSync('iptables -t nat -S')).split('\\n').filter((rule) => rule.includes('10.96.0.0/12'));
const asked = [await ask('10.96.7.7'), await ask('127.0.0.1')];
const second = await openServiceRange('fd00:96::/108');
if (second.ok) await serve('fd00:96::7', 80);
const asked6 = second.ok ? await ask('fd00:96::7') : 'fd00:96::7';
execSync('ip address add 10.97.0.1/16 dev lo');
opened.push(await openServiceRange('10.96.0.0/12'));
execSync('ip address delete 10.97.0.1/16 dev lo');
execSync('iptables -t nat -N KUBE-SERVICES');
opened.push(await openServiceRange('10.96.0.0/12'));
execSync('iptables -t nat -A KUBE-SERVICES -d 10.96.0.1/32 -j ACCEPT');
opened.push(await openServiceRange('10.96.0.0/12'));
console.log(JSON.stringify({ opened: opened.map(({ ok }) => ok), asked: [...asked, asked6], rules: rules.length }));
process.exit();
`;

describe('cluster addresses in the kernel', () => {
  before(async function () {
    await ownNetworkOrSkip(this, [
      { name: 'iproute2', holds: '/usr/bin/ip' },
      { name: 'iptables', holds: '/usr/sbin/iptables' },
    ]);
  });

  it('route to Services, not to a pod with that host port; and are left alone if the machine uses them', async () => {
    const words = ['-n', process.execPath, '--input-type=module', '-e', SCRIPT];
    const { stdout } = await run('unshare', words, { timeout: 20_000 });
    assert.deepEqual(JSON.parse(stdout), {
      opened: [true, true, false, true, false],
      asked: ['10.96.7.7', '127.0.0.1', 'fd00:96::7'],
      rules: 2,
    });
  });
});
