// Skein behind Debian's ufw, on the machine `ufw`, and behind its firewalld, on `firewalld`. The tests build on each
// other.

import assert from 'node:assert/strict';
import { eventually } from '../until.ts';
import type { Machine } from './machine.ts';
import { useSite } from './site-fixture.ts';
import { addressOf, LAPTOP } from './site.ts';

const UNPACK = 'mkdir release; tar -xzf skein-*.tar.gz --strip-components=1 -C release';
const PACKAGES = ['ufw', 'firewalld'];
const [UFW, FIREWALLD] = [addressOf(0), addressOf(1)];

const DATABASE = `skein apply -f - <<'END'
{ apiVersion: v1, kind: Pod, metadata: { name: db, labels: { app: db } },
  spec: { nodeSelector: { kubernetes.io/hostname: ufw }, containers: [{ name: db, image: nginx }] } }
---
{ apiVersion: v1, kind: Service, metadata: { name: db },
  spec: { type: LoadBalancer, selector: { app: db }, ports: [{ port: 5432, targetPort: 80, nodePort: 30432 }] } }
END`;

describe('host firewalls', function () {
  const site = useSite(this, ['ufw', 'firewalld'], { packages: PACKAGES });
  this.bail(true);
  let ufw: Machine;
  let firewalld: Machine;

  const answers = async (address: string): Promise<boolean> =>
    (await site().onLaptop(`curl -fsS -m 2 ${address}`)).code === 0;
  const untilPort = (host: string, isOpen: boolean): Promise<boolean> =>
    eventually(
      () => answers(`${host}:5432`),
      (is) => is === isOpen,
    );
  const doctor = async (): Promise<string> => (await ufw.tryRun('skein doctor')).output;

  it('get the ports of the peer opened by the installation', async () => {
    [ufw, firewalld] = [site().machine('ufw'), site().machine('firewalld')];
    // If firewalld is stopped while it starts, its rules stay.
    await ufw.run('systemctl start firewalld; firewall-cmd --reload');
    await ufw.run('systemctl mask --now firewalld; ufw allow 80/tcp; ufw --force enable');
    await firewalld.run(
      'systemctl start firewalld; firewall-cmd --permanent --add-port=80/tcp; firewall-cmd --reload',
    );
    const first = await ufw.run(`${UNPACK}; release/skein install --open-firewall`);
    assert.doesNotMatch(first, /firewall-cmd|denies/);
    assert.match(first, /probe of ufw: passed/);
    const token = /--token (\S+)/.exec(first)![1]!;
    const join = `release/skein install ${UFW} --token ${token}`;
    const atTerminal = await firewalld.run(`${UNPACK}; echo yes | script -qec '${join}' /dev/null`);
    assert.match(atTerminal, /Type yes to open[^]*Opened .* in firewalld/);
    const remedy = /firewall-cmd --permanent --zone=trusted.*--reload/.exec(await doctor())![0];
    await firewalld.run(remedy.replace('PODS', '10.244.0.0/16'));
    assert.doesNotMatch(await ufw.run('skein doctor --probe'), /the firewall of/);
  });

  it('keep a Service closed until they get the printed rules, and keep neighbours from pods', async () => {
    const applied = await ufw.run(`{ ${DATABASE}\n} 2>&1`);
    await ufw.run('skein wait pod/db --for condition=Ready --timeout 120s');
    await eventually(
      async () =>
        (
          await ufw.tryRun(
            'timeout 2 bash -c ": </dev/tcp/$(skein get service db -o jsonpath={.spec.clusterIP})/5432"',
          )
        ).code,
      (code) => code === 0,
    );
    for (const host of [UFW, FIREWALLD]) assert.equal(await answers(`${host}:5432`), false, host);
    await ufw.run(/ufw allow 5432\/tcp/.exec(applied)![0]);
    await firewalld.run(/firewall-cmd .*5432.*/.exec(applied)![0]);
    await untilPort(UFW, true);
    await untilPort(FIREWALLD, true);
    assert.equal(await answers(`${UFW}:30432`), false);
    await ufw.run('ufw allow 30432/tcp');
    await firewalld.run('firewall-cmd --add-port=30432/tcp');
    await eventually(
      () => answers(`${UFW}:30432`),
      (is) => is,
    );
    assert.match(await doctor(), /PostgreSQL of Service default\/db .* 5432 and 30432/);
    const pod = (await ufw.run("skein get pod db -o 'jsonpath={.status.podIP}'")).trim();
    assert.equal((await site().onLaptop(`ip route add ${pod} via ${UFW}`)).code, 0);
    assert.equal(await answers(pod), false);
  });

  for (const rule of [
    'deny 5432',
    `deny from ${LAPTOP}`,
    'route deny proto tcp to any port 5432',
  ]) {
    it(`close a Service with ufw ${rule}`, async () => {
      // The first rule that matches decides.
      await ufw.run(`ufw ${rule.replace('deny', 'prepend deny')}`);
      await untilPort(UFW, false);
      await ufw.run(`ufw ${rule.replace('deny', 'delete deny')}`);
      await untilPort(UFW, true);
    });
  }

  it('keep a denial through a reload and a restart of the peer', async () => {
    await ufw.run('ufw default reject routed; ufw prepend deny 5432');
    await untilPort(UFW, false);
    for (const command of ['ufw reload', 'systemctl stop skein', 'systemctl start skein']) {
      await ufw.run(command);
      assert.equal(await answers(`${UFW}:5432`), false, command);
      await eventually(
        () => answers(`${UFW}:30432`),
        (is) => is,
      );
    }
  });

  it('close a Service with a rich rule of firewalld', async () => {
    await untilPort(FIREWALLD, true);
    await firewalld.run(`firewall-cmd --add-rich-rule='rule port port=5432 protocol=tcp reject'`);
    await untilPort(FIREWALLD, false);
    assert.equal(await answers(`${FIREWALLD}:30432`), true);
    await eventually(doctor, (text) => text.includes('db at 5432/TCP (some clients), 30432'));
  });

  it('keep only the rules of the user after the purge', async () => {
    await Promise.all([ufw, firewalld].map((one) => one.run('skein uninstall --purge --yes')));
    assert.doesNotMatch(
      await ufw.run('iptables -S; ip6tables -S; ls /etc/ufw/applications.d'),
      /skein/,
    );
    assert.match(await ufw.run('ufw status'), /^80\/tcp +ALLOW/m);
    const ports = await firewalld.run(
      'firewall-cmd --zone=public --list-ports; firewall-cmd --zone=public --permanent --list-ports',
    );
    assert.equal(ports, '80/tcp 5432/tcp 30432/tcp\n80/tcp 5432/tcp\n');
  });
});
