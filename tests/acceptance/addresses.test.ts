// docs/guides/addresses.md on machines with a public and a private interface.

import assert from 'node:assert/strict';
import { eventually } from '../until.ts';
import { joinBy, UNPACK, untilAddresses, untilServed, WEB } from './address-checks.ts';
import { useSite } from './site-fixture.ts';

describe('machines with a public and a private interface', function () {
  const site = useSite(this, ['m1', 'm2'], { layout: 'two-interfaces', servicePorts: [8_080] });
  const onLaptop = async (script: string): Promise<string> =>
    (await site().onLaptop(script)).output;

  it('use the private network once the second has joined by it, and the public one for clients', async () => {
    const m1 = site().machine('m1');
    assert.match(
      await m1.run(`${UNPACK}; ./skein install`),
      /join the other machines by 10\.0\.0\.11/,
    );
    assert.match(
      await joinBy(site(), 'm2', '10.0.0.11'),
      /Internal address: 10\.0\.0\.12 \(eth1\).*\nPublic address: 192\.0\.2\.12/,
    );
    await untilAddresses(m1, ['10.0.0.11 192.0.2.11', '10.0.0.12 192.0.2.12']);
    await m1.run(WEB);
    await untilServed(onLaptop, '192.0.2.12');
    await untilServed(m1.runInNetwork, '10.0.0.12');
    // The peer's socket for device plugins is not taken for that of a kubelet.
    await eventually(
      () =>
        m1.tryRun(
          'test -S /var/lib/kubelet/device-plugins/kubelet.sock; ls /var/log/pods/default_web*',
        ),
      ({ code }) => code === 0,
    );
    assert.match(await m1.run('skein get ingress web'), /192\.0\.2\.11,192\.0\.2\.12 /);
    const servers = async (flag: string): Promise<string> =>
      (await m1.run(`skein kubeconfig ${flag}`)).match(/https:\S+/g)!.join(' ');
    assert.equal(await servers(''), 'https://192.0.2.11:6443 https://192.0.2.12:6443');
    assert.equal(await servers('--internal'), 'https://10.0.0.11:6443 https://10.0.0.12:6443');
  });

  it('keep their addresses beside a floating one that is listed first, and serve at it', async () => {
    const [m1, m2] = [site().machine('m1'), site().machine('m2')];
    // The kernel lists an address of a narrower scope first.
    await m2.runInNetwork('ip address add 10.0.0.100/32 dev eth1 scope link');
    await untilServed(m1.runInNetwork, '10.0.0.100');
    await untilAddresses(m1, ['10.0.0.11 192.0.2.11', '10.0.0.12 192.0.2.12']);
    await m2.runInNetwork('ip address del 10.0.0.100/32 dev eth1');
  });

  it('follow a new address without a restart', async () => {
    const [m1, m2] = [site().machine('m1'), site().machine('m2')];
    const started = (): Promise<string> => m2.run('systemctl show skein -p InvocationID');
    const before = await started();
    await m2.runInNetwork('ip address flush dev eth1; ip address add 10.0.0.22/24 dev eth1');
    await untilAddresses(m1, ['10.0.0.11 192.0.2.11', '10.0.0.22 192.0.2.12']);
    await untilServed(m1.runInNetwork, '10.0.0.22');
    // The peer's own kubeconfig has the new address, for which the certificate must be valid.
    await eventually(
      () =>
        m2.tryRun(
          'grep -q 10.0.0.22 /var/lib/skein/kubeconfig && skein get pods -o jsonpath={..hostIP}',
        ),
      ({ code, output }) => code === 0 && !output.includes('10.0.0.12'),
    );
    assert.match(
      await m1.runInNetwork('curl -sk -m 5 https://10.0.0.22:10250/pods'),
      /nauthorized|orbidden/,
    );
    assert.equal(await started(), before);
  });

  it('return to the private network when a wrong --internal-ip is taken back', async () => {
    const [m1, m2] = [site().machine('m1'), site().machine('m2')];
    assert.match(await m2.run('skein install --internal-ip 192.0.2.12'), /probe of m2: failed/);
    await m2.run('skein install --unset internal-ip');
    await untilAddresses(m1, ['10.0.0.11 192.0.2.11', '10.0.0.22 192.0.2.12']);
  });
});
