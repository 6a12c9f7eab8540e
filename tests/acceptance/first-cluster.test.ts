// docs/tutorials/first-cluster.md, from bare Debian 13 to a site that answers over HTTPS, and a second user.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { eventually } from '../until.ts';
import { writeChangedRelease } from './changed-releases.ts';
import { followFirstTutorial, MACHINES } from './first-tutorial.ts';
import { addressOf, DASHBOARD_NAME } from './site.ts';
import { useSite } from './site-fixture.ts';
import { stepsOf } from './tutorial-page.ts';
import { readTutorial } from './tutorial-run.ts';

const commandsOf = (page: string): readonly string[] =>
  stepsOf(page).flatMap((step) => ('command' in step ? step.command : []));

describe('the tutorial of a first cluster', function () {
  const site = useSite(this, MACHINES, { isBare: true, hasSsh: true, release: 'debian-13' });

  async function onLaptop(script: string): Promise<string> {
    const { code, output } = await site().onLaptop(script);
    if (code !== 0) throw new Error(`${script}: ${output}`);
    return output;
  }

  /** `script` prints the executable on the laptop. */
  async function expectInstalled(script: string): Promise<void> {
    const [hash] = (await onLaptop(`${script} | sha256sum`)).split(' ');
    for (const name of MACHINES)
      await site().machine(name).run(`echo '${hash}  /usr/local/bin/skein' | sha256sum --check`);
  }

  it('reaches the site with two commands, which are those of the README', () => {
    const commands = commandsOf(readTutorial('first-cluster'));
    assert.deepEqual(commandsOf(readFileSync('README.md', 'utf8')), commands.slice(0, 2));
    assert.match(commands[2]!, /^curl /);
  });

  it('works as written, and ends with a cluster that passes its probe', async () => {
    const chain = 'add chain inet sent out { type filter hook output priority 0; }';
    await onLaptop(
      `nft 'add table inet sent; ${chain}; add rule inet sent out tcp dport 22 counter'`,
    );
    await followFirstTutorial(site());
  });

  it('has uploaded at most 60 MB for all machines together', async () => {
    const [, bytes] = /bytes (\d+)/.exec(await onLaptop('nft list table inet sent'))!;
    process.stdout.write(`      ${bytes} bytes\n`);
    assert.ok(Number(bytes) > 1e6 && Number(bytes) <= 60e6, `${bytes} bytes`);
    for (const name of MACHINES)
      await site().machine(name).run('! ls /usr/local/bin/skein.upload*');
  });

  it('has nothing to install when it is upgraded to the same program', async () => {
    const output = await onLaptop('skein upgrade apply');
    assert.equal(output.match(/^m\d: done$/gm)?.length, MACHINES.length, output);
    assert.doesNotMatch(output, /installing/);
  });

  it('rolls back a release that crashes, and stops at the first machine', async () => {
    await writeChangedRelease(site().laptopHome, 'crashing');
    const { code, output } = await site().onLaptop('skein upgrade apply crashing.tar.gz');
    assert.notEqual(code, 0, output);
    assert.match(output, /has stopped\. m\d: the release was rolled back, because/);
    assert.equal(output.match(/^m\d: installing$/gm)?.length, 1, output);
    await expectInstalled('cat bin/skein');
    assert.match(await onLaptop('skein upgrade cancel'), /is cancelled/);
  });

  it('can be upgraded from the laptop', async () => {
    await writeChangedRelease(site().laptopHome, 'sound');
    await onLaptop('skein upgrade apply sound.tar.gz');
    await expectInstalled('tar -xzOf sound.tar.gz');
  });

  it('can reboot a machine from the laptop', async () => {
    await site().machine('m3').run('touch /run/first-boot');
    await onLaptop('skein machines reboot m3');
    await site().machine('m3').run('test ! -e /run/first-boot');
  });

  it('prints the user data with which further machines join', async () => {
    const userData = await onLaptop('skein machines cloud-init --machines 1 --provider-id none');
    assert.match(userData, /#cloud-config/);
    assert.ok(userData.includes(addressOf(0)), userData);
  });

  it('can upgrade a machine by hand, and remove it while the site answers', async () => {
    const m3 = site().machine('m3');
    await m3.run('cp /usr/local/bin/skein next; skein upgrade local next');
    assert.match(await onLaptop('skein machines remove root@m3 --yes'), /root@m3 removed/);
    await m3.run('test ! -e /usr/local/bin/skein && test ! -e /var/lib/skein');
    assert.equal(await onLaptop('skein get nodes -o name 2>/dev/null'), 'node/m1\nnode/m2\n');
    await onLaptop('skein rollout status deployment/web -n hello');
  });

  it('can then publish the dashboard, under a name that invitations use', async () => {
    const m2 = site().machine('m2');
    const taken = await m2.tryRun('skein dashboard publish shop.example.org');
    assert.match(taken.output, /The Ingress hello\/\S+ serves shop.example.org/);
    await m2.run(`skein dashboard publish ${DASHBOARD_NAME}`);
    const url = `https://${DASHBOARD_NAME}`;
    const curl = (words: string): Promise<string> =>
      onLaptop(`curl -sS --resolve ${DASHBOARD_NAME}:443:${addressOf(0)} ${words}`);
    await eventually(
      () => curl(`-L -H 'Accept: text/html' ${url}/`),
      (page) => page.includes('page.js'),
    );
    assert.match(
      await curl(`-H 'Sec-Fetch-Site: cross-site' ${url}/version`),
      /cross-site request/,
    );

    // The laptop gets a hosts file of its own, and trusts the test's ACME server as a public CA.
    const asUser = (script: string): Promise<string> =>
      onLaptop(`echo ${addressOf(0)} ${DASHBOARD_NAME} > own-hosts
        NODE_EXTRA_CA_CERTS=acme.crt unshare --mount sh -ec 'mount --bind own-hosts /etc/hosts; ${script}'`);
    const login = async (): Promise<string> => {
      const { output } = await m2.tryRun('skein user invite ben --role edit -n hello');
      const [link = ''] = /^https:\S+$/m.exec(output) ?? [];
      assert.ok(link.startsWith(`${url}/ui/#invite=`), output);
      return asUser(`rm .skein/kubeconfig; skein login ${link}; cat .skein/kubeconfig`);
    };
    assert.match(await login(), /server: https:\/\/[\d.]+:6443[^]*client-certificate-data/);
    const rule = 'add rule inet closed out tcp dport 6443 reject with tcp reset';
    await onLaptop(
      `nft 'add table inet closed; add chain inet closed out { type filter hook output priority 0; }; ${rule}'`,
    );
    assert.match(await login(), new RegExp(`server: ${url}\n[^]*token: skein-login`));
    assert.equal(
      await asUser('skein exec -n hello deploy/web -- echo through the proxy 2>/dev/null'),
      'through the proxy\n',
    );
  });

  it('keeps the data of a machine whose service is uninstalled', async () => {
    const m2 = site().machine('m2');
    assert.match(await m2.run('skein uninstall'), /The Skein service was removed/);
    await m2.run('! systemctl is-active skein && test -d /var/lib/skein/log');
  });
});
