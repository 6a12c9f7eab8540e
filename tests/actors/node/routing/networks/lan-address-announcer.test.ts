// A LAN address on a real kernel, between two network namespaces: neighbours learn where it is, and it expires by
// itself.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { linkFor } from '../../../../../actors/node/routing/networks/lan-links.ts';
import { ownNetworkOrSkip } from '../../../../own-network.ts';

const run = promisify(execFile);
const module = (path: string): string => JSON.stringify(resolve('dist', path));

const SCRIPT = `
import { execSync, spawn } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { createLanAddressAnnouncer } from ${module('actors/node/routing/networks/lan-address-announcer.js')};
import { createSystemRandom } from ${module('runtime/index.js')};
const say = (line) => String(execSync(line));
const until = async (holds) => {
  while (!holds()) await new Promise((look) => setTimeout(look, 20));
};
const neighbour = spawn('unshare', ['-n', 'sleep', '60']);
const spaceOf = (pid) => readlinkSync('/proc/' + pid + '/ns/net');
await until(() => spaceOf(neighbour.pid) !== spaceOf('self'));
const there = (line) => say('nsenter -t ' + neighbour.pid + ' -n ' + line);
say('ip link set lo up');
say('ip link add lan0 type veth peer name lan1 netns ' + neighbour.pid);
say('ip address add 192.0.2.1/24 dev lan0');
say('ip link set lan0 up');
there('ip address add 192.0.2.2/24 dev lan1');
there('ip link set lan1 up');
// It knows the address of another machine.
there('ip neigh replace 192.0.2.50 lladdr 02:00:00:00:00:99 dev lan1 nud stale');
// The machine that had this one still answers for it, since its peer was killed.
say('ip address add 2001:db8::1/64 dev lan0 nodad');
there('ip address add 2001:db8::2/64 dev lan1 nodad');
there('ip address add 2001:db8::50/128 dev lan1 nodad');
there('ip neigh replace 2001:db8::51 lladdr 02:00:00:00:00:99 dev lan1 nud stale');
const announcer = createLanAddressAnnouncer(createSystemRandom());
const own = networkInterfaces().lan0[0].mac;
const told = [announcer.canHold('192.0.2.50'), announcer.canHold('198.51.100.7')];
told.push((await announcer.hold('192.0.2.50', 20)).ok, (await announcer.hold('198.51.100.7', 20)).ok);
await until(() => {
  announcer.announce('192.0.2.50');
  return there('ip neigh show 192.0.2.50').includes(own);
});
const dad = () => say('cat /proc/sys/net/ipv6/conf/lan0/accept_dad').trim();
const before = dad();
for (const address of ['2001:db8::50', '2001:db8::51']) {
  told.push((await announcer.hold(address, 20)).ok);
  told.push(say('ip address show dev lan0 to ' + address).includes('tentative'));
}
await until(() => there('ip neigh show 2001:db8::51').includes(own));
there('ip neigh replace 2001:db8::51 lladdr 02:00:00:00:00:99 dev lan1 nud stale');
announcer.announce('2001:db8::51');
await until(() => there('ip neigh show 2001:db8::51').includes(own));
told.push((await announcer.hold('2001:db8::51', 1)).ok, dad() === before);
await until(() => !say('ip address show dev lan0').includes('2001:db8::51'));
await announcer.hold('192.0.2.50', 1);
await until(() => !say('ip address show dev lan0').includes('192.0.2.50'));
console.log(JSON.stringify({ ipv4: told.slice(0, 4), ipv6: told.slice(4, 8), kept: told.slice(8) }));
neighbour.kill();
process.exit();
`;

describe('an address of the LAN', () => {
  it('is looked for on the link that has its network, and not among pods', () => {
    const at = (cidr: string, internal = false) => {
      const [address = ''] = cidr.split('/');
      return [{ address, netmask: '', mac: '', family: 'IPv4', internal, cidr } as const];
    };
    const links = {
      lo: at('192.0.2.9/8', true),
      cni0: at('192.0.2.1/24'),
      eth0: at('203.0.113.4/24'),
      eth1: [...at('192.0.2.60/32'), ...at('192.0.2.7/24')],
    };
    assert.deepEqual(linkFor('192.0.2.60', links), { link: 'eth1', network: '192.0.2.7/24' });
    assert.equal(linkFor('198.51.100.1', links), undefined);
  });

  it('is claimed, announced to neighbours that knew another holder, and expired by the kernel', async function () {
    await ownNetworkOrSkip(this, [{ name: 'iproute2', holds: '/usr/bin/ip' }]);
    const words = ['-n', process.execPath, '--input-type=module', '-e', SCRIPT];
    const { stdout } = await run('unshare', words, { timeout: 50_000 });
    const { ipv4, ipv6, kept } = JSON.parse(stdout) as Record<string, readonly boolean[]>;
    assert.deepEqual(ipv4, [true, false, true, false]);
    assert.deepEqual(ipv6, [true, false, true, false], 'taken, and usable at once');
    assert.deepEqual(kept, [true, true], 'and the setting of the link is what it was');
  });
});
