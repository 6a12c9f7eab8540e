// docs/guides/addresses.md on machines with IPv6, after a boot without an address, and after an upgrade.

import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { version } from '../../actors/peer/version.ts';
import { releasedArchive } from '../e2e/released-build.ts';
import { eventually } from '../until.ts';
import { joinBy, UNPACK, untilAddresses, untilServed, WEB } from './address-checks.ts';
import { LAPTOP, LAPTOP_IPV6 } from './network-layouts.ts';
import { useSite } from './site-fixture.ts';

describe('a dual-stack machine, one with only IPv6 and one without it', function () {
  const site = useSite(this, ['m1', 'm2', 'm3'], { layout: { m1: 'dual-stack', m2: 'ipv6-only' } });
  const onLaptop = async (script: string): Promise<string> =>
    (await site().onLaptop(script)).output;

  it("form a cluster without flags, whose Nodes have their machines' addresses", async () => {
    await site().machine('m3').runInNetwork('echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6');
    await site().machine('m1').run(`${UNPACK}; ./skein install`);
    await joinBy(site(), 'm2', '2001:db8::11');
    await joinBy(site(), 'm3', '192.0.2.11');
    await untilAddresses(site().machine('m1'), [
      '2001:db8::11 192.0.2.11 2001:db8::11',
      '2001:db8::12',
      '192.0.2.13',
    ]);
    assert.match(
      await site().machine('m1').run('skein doctor --probe'),
      /^probe of 3 nodes: passed$/m,
    );
  });

  it('serve a program that listens only on IPv4 at each of them', async () => {
    await site().machine('m1').run(WEB);
    await untilServed(onLaptop, '192.0.2.11');
    for (const host of ['[2001:db8::12]', '192.0.2.13']) await untilServed(onLaptop, host);
  });

  it('let a pod without an IPv4 route reach the outside by a name with both families', async () => {
    const m1 = site().machine('m1');
    const slice = (addressType: string, address: string): object => ({
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: {
        name: addressType.toLowerCase(),
        labels: { 'kubernetes.io/service-name': 'outside' },
      },
      addressType,
      endpoints: [{ addresses: [address] }],
    });
    const service = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'outside' },
      spec: { clusterIP: 'None' },
    };
    const items = [service, slice('IPv4', LAPTOP), slice('IPv6', LAPTOP_IPV6)];
    await m1.run(`echo '${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })}' | skein apply -f -
      skein run client --image nginx --overrides '{"spec":{"nodeName":"m2"}}'`);
    const fetchFrom = async (host: string): Promise<string> =>
      (await m1.tryRun(`skein exec client -- timeout 3 wget -O- http://${host}/Release`)).output;
    await eventually(
      () => fetchFrom('outside'),
      (output) => output.includes('Packages'),
    );
    assert.match(
      await m1.run('skein exec client -- nslookup -type=A outside.default.svc.cluster.local'),
      /192\.0\.2\.254/,
    );
    assert.match(await fetchFrom(LAPTOP), /Network is unreachable/);
  });
});

describe('a machine of 0.3.0 with a public and a private interface', function () {
  const site = useSite(this, ['m1', 'm2'], {
    layout: 'two-interfaces',
    servicePorts: [8_080],
    moreFiles: async () => [await releasedArchive('0.3.0')],
  });

  it('keeps its address when its stopped zone is migrated, and moves to the private network with --internal-ip', async () => {
    const [m1, m2] = [site().machine('m1'), site().machine('m2')];
    const unpackOld = `tar -xzf ${basename(await releasedArchive('0.3.0'))} --strip-components=1`;
    await m1.run(`${unpackOld}; ./skein install`);
    await joinBy(site(), 'm2', '10.0.0.11', unpackOld);
    await m1.run(WEB);
    for (const machine of [m1, m2]) await machine.run('systemctl stop skein');
    await Promise.all([m1, m2].map(({ run }) => run(`${UNPACK}; ./skein install --migrate`)));
    assert.match(await m1.run('skein upgrade'), /at format level 6\./);
    assert.match(await m1.run('skein upgrade'), new RegExp(`(${version}[^]*){2}`));
    await untilAddresses(m1, ['192.0.2.11', '192.0.2.12']);
    const refused = await m1.tryRun('skein install --internal-ip 10.0.0.99');
    assert.match(
      refused.output,
      /10\.0\.0\.99 is not an address of this machine.*10\.0\.0\.11 \(eth1\)/,
    );
    await m1.tryRun('skein install --internal-ip 10.0.0.11');
    await m2.run('skein install --internal-ip 10.0.0.12');
    await untilAddresses(m1, ['10.0.0.11 192.0.2.11', '10.0.0.12 192.0.2.12']);
    await untilServed(m1.runInNetwork, '10.0.0.12');
  });

  it('takes its address when that comes after the start of its peer', async () => {
    const [m1, m2] = [site().machine('m1'), site().machine('m2')];
    await m2.run(
      'systemctl stop skein; ip address flush dev eth1; systemctl start --no-block skein',
    );
    await eventually(
      () => m2.tryRun('skein doctor'),
      ({ output }) => output.includes('lost its internal address 10.0.0.12'),
    );
    await m2.run('ip address add 10.0.0.12/24 dev eth1');
    await untilAddresses(m1, ['10.0.0.11 192.0.2.11', '10.0.0.12 192.0.2.12']);
    await untilServed(m1.runInNetwork, '10.0.0.12');
  });
});
