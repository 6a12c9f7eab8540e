// The first tutorial on the machines of each provider, by a user who follows every printed remedy, and the days after.

import assert from 'node:assert/strict';
import { eventually } from '../until.ts';
import { followFirstTutorial, MACHINES } from './first-tutorial.ts';
import { addressOf, LAPTOP, overlayInterface } from './network-layouts.ts';
import { allowInSecurityGroup, applyProfile, KEY_FILE, PROFILES } from './provider-profiles.ts';
import type { CommandResult } from './shell.ts';
import { useSite } from './site-fixture.ts';
import { SITE_NAME, type Site } from './site.ts';

const EXPECTED_REMEDIES: Readonly<Record<string, readonly string[]>> = {
  Hetzner: [],
  DigitalOcean: ['--open-firewall'],
  AWS: ['key file', 'user', 'security group'],
  Oracle: ['key file', 'user', '--open-firewall', 'security group'],
  home: [],
};

const COMMAND_TIMEOUT_MS = 15 * 60_000;

/** As unattended upgrades do after the first boot. */
const HOLD_PACKAGE_LOCK = `apt-get update; systemd-run --unit=upgrades apt-get -y -o 'DPkg::Pre-Invoke::=touch /run/locked; until [ -e /run/unlock ]; do sleep 0.2; done' install libatomic1
  until [ -e /run/locked ]; do sleep 0.2; done`;

interface Remedy {
  readonly name: string;
  readonly command: string;
}

/** Does what the output advises. Resolves with the command to run next. */
async function followRemedy(site: Site, command: string, output: string): Promise<Remedy> {
  const [, user] = /name it as (\w+)@/.exec(output) ?? [];
  const [, flags] = /end this command with: (.*)/.exec(output) ?? [];
  const [, ports] = /Allow (.*) in the firewall of the provider/.exec(output) ?? [];
  if (output.includes('key with -i FILE'))
    return { name: 'key file', command: command.replace(' add ', ` add -i ${KEY_FILE} `) };
  if (user !== undefined) return { name: 'user', command: command.replaceAll('root@', `${user}@`) };
  if (flags !== undefined)
    return { name: flags.replace('-- ', ''), command: `${command} ${flags}` };
  assert.ok(ports !== undefined, `no remedy in\n${output}`);
  await allowInSecurityGroup(site, ports.match(/\d+/g)!);
  return { name: 'security group', command };
}

for (const [provider, profile] of Object.entries(PROFILES)) {
  describe(`machines of the profile ${provider}`, function () {
    const { layout, user, floating } = profile;
    const site = useSite(this, MACHINES, {
      release: 'debian-13',
      packages: ['iproute2', 'iptables', 'ufw'],
      hasSsh: true,
      layout,
    });
    this.bail(true);
    const remedies: string[] = [];
    let addCommand = '';

    async function run(script: string): Promise<string> {
      const { code, output } = await site().onLaptop(script);
      assert.equal(code, 0, output);
      if (process.env['SKEIN_TRANSCRIPT'] === '1') process.stdout.write(`$ ${script}\n${output}`);
      return output;
    }

    /** Runs a command, and `release` as soon as it prints that it waits. */
    async function runUntilWaiting(
      command: string,
      text: string,
      release: string,
    ): Promise<CommandResult> {
      let isRunning = true;
      const running = site()
        .onLaptop(`set +e; ${command} > output 2>&1; code=$?; cat output; rm output; exit $code`)
        .finally(() => (isRunning = false));
      const { code } = await eventually(
        () => site().onLaptop(`grep -q '${text}' output`),
        (found) => found.code === 0 || !isRunning,
        COMMAND_TIMEOUT_MS,
      );
      if (code === 0) await site().machine('m2').run(release);
      return running;
    }

    async function addMachines(command: string): Promise<CommandResult> {
      const { code, output } = await runUntilWaiting(
        command,
        'holds the lock',
        'touch /run/unlock',
      );
      if (process.env['SKEIN_TRANSCRIPT'] === '1') process.stdout.write(`$ ${command}\n${output}`);
      if (code === 0) {
        addCommand = command;
        return { code, output: output.replaceAll(`${user}@m`, 'root@m') };
      }
      for (const name of MACHINES) await site().machine(name).run('test ! -e /usr/local/bin/skein');
      const remedy = await followRemedy(site(), command, output);
      assert.ok(!remedies.includes(remedy.name), `the remedy has not helped:\n${output}`);
      remedies.push(remedy.name);
      return addMachines(remedy.command);
    }

    const internalAddresses = (): Promise<string> =>
      run(
        `skein get nodes -o 'jsonpath={.items[*].status.addresses[?(@.type=="InternalIP")].address}' 2> /dev/null`,
      );
    const expectedAddresses = (): string =>
      [...site().addresses.values()].map((one) => one.private ?? one.public[0]).join(' ');

    async function untilHealthy(): Promise<void> {
      await eventually(
        () => site().onLaptop(`skein doctor --probe && curl -fsS https://${SITE_NAME}/`),
        ({ code }) => code === 0,
      );
      assert.equal((await internalAddresses()).trim(), expectedAddresses());
    }

    it('run the first tutorial', async () => {
      await applyProfile(site(), profile);
      await site().machine('m2').run(HOLD_PACKAGE_LOCK);
      await followFirstTutorial({
        ...site(),
        onLaptop: (script) =>
          script.startsWith('skein machines add') ? addMachines(script) : site().onLaptop(script),
      });
      assert.deepEqual(remedies, EXPECTED_REMEDIES[provider]);
      await site().machine('m2').run('test -e /run/unlock');
      await run('test ! -e opened-a-browser');
      await untilHealthy();
    });

    it('restart no peer when the command is repeated', async () => {
      const pid = (): Promise<string> =>
        site().machine('m1').run('systemctl show -p MainPID skein');
      const before = await pid();
      assert.equal(
        (await run(addCommand)).match(/already, and has passed its probe$/gm)?.length,
        3,
      );
      assert.equal(await pid(), before);
    });

    it('reboot once the package manager has released its inhibitor, and keep their ports open', async () => {
      await site().machine('m2').run(`touch /run/first-boot
        systemd-run --unit=installing systemd-inhibit --what=shutdown --mode=block --who=APT sleep infinity
        until systemd-inhibit --list | grep -q APT; do sleep 0.2; done`);
      const release = 'test -e /run/first-boot; systemctl stop --no-block installing';
      const { code, output } = await runUntilWaiting(
        'skein machines reboot m2 --yes',
        'APT',
        release,
      );
      assert.equal(code, 0, output);
      await site().machine('m2').run('test ! -e /run/first-boot');
      await run('skein status --peer m2');
      await untilHealthy();
    });

    if (floating !== undefined)
      it('answer at the floating address, which no pod takes as its source', async () => {
        await run(`skein create deployment client --image busybox:uclibc --replicas 3 -- sleep 1000
          skein rollout status deployment/client`);
        const pods = await run('skein get pods -o name');
        for (const pod of pods.trim().split('\n'))
          await run(`skein exec ${pod} -- timeout 20 wget -q -O /dev/null ${LAPTOP}/Release`);
        // The tutorial's Compose project has a policy that admits only what the project publishes.
        await run(`skein create deployment open --image nginx
          skein expose deployment open --type LoadBalancer --port 8080 --target-port 80`);
        await eventually(
          () =>
            site().onLaptop(
              `curl -fsS -m 5 ${floating}:8080 && curl -fsS -m 5 --connect-to ::${floating} https://${SITE_NAME}/`,
            ),
          ({ code }) => code === 0,
        );
      });

    if (layout === 'overlay')
      it('keep their addresses while the overlay interface is gone', async () => {
        const m3 = site().machine('m3');
        await m3.runInNetwork('ip link delete overlay0');
        await eventually(
          () => run('skein peers'),
          (peers) => !/^m3 +alive/m.test(peers),
        );
        await m3.runInNetwork(overlayInterface(site().addresses.get('m3')!));
        await untilHealthy();
      });

    if (provider === 'AWS')
      it('follow new public addresses, although the login knows none of them', async () => {
        for (const index of MACHINES.keys()) {
          const [before, after, own] = [
            addressOf(index),
            addressOf(index + 10),
            `10.0.1.${11 + index}`,
          ];
          await site().onRouter(`ip route add ${after} dev translated
            nft delete element ip provider private_of '{ ${before} }'; nft add element ip provider private_of '{ ${after} : ${own} }'`);
          await run(`sed -i 's/${before}$/${after}/' .ssh/config`);
        }
        const { output } = await site().onLaptop(addCommand);
        const commands = output.match(/(?<=run: ).*/g) ?? [];
        assert.equal(commands.length, MACHINES.length, output);
        for (const command of commands) await run(command);
        assert.doesNotMatch(await run(addCommand), /SSH reaches it at/);
        assert.match(await run('skein get node m3 -o wide'), new RegExp(addressOf(12)));
      });

    if (provider === 'Oracle')
      it('get new flags one at a time, and have their own rules again after a removal', async () => {
        const [command] = addCommand.split(' -- ');
        assert.match(
          await run(`${command} -- --label disk=ssd`),
          /m1, m2, m3: A member keeps its flags/,
        );
        const change = `${command} --reconfigure -- --label disk=ssd`;
        assert.equal((await run(change)).match(/was restarted with --label=disk=ssd/g)?.length, 3);
        assert.doesNotMatch(await run(change), /restarted/);
        assert.equal(
          await run('skein get nodes -l disk=ssd -o name'),
          'node/m1\nnode/m2\nnode/m3\n',
        );
        await run(`skein machines add -i ${KEY_FILE} ubuntu@m1 --reconfigure -- --unset label`);
        assert.equal(await run('skein get nodes -l disk=ssd -o name'), 'node/m2\nnode/m3\n');
        await run(`skein machines remove -i ${KEY_FILE} ubuntu@m3 --yes`);
        const rules = await site().machine('m3').run('iptables -S; cat /etc/iptables/rules.v4');
        assert.doesNotMatch(rules, /skein/);
        assert.equal(rules.match(/--dport 22/g)?.length, 2);
      });
  });
}
