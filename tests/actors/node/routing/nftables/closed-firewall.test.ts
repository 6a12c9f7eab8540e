// Against the real kernel: which connections pass a host firewall that denies by default, in both IP families.

import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import {
  REMOVE_FIREWALL_RULES,
  type FirewallSettings,
} from '../../../../../actors/node/routing/nftables/firewall-openings.ts';
import { startFirewallSync } from '../../../../../actors/node/routing/nftables/firewall-sync.ts';
import { createNftProcess } from '../../../../../actors/node/routing/nftables/nft-process.ts';
import { ruleSections } from '../../../../../actors/node/routing/nftables/rule-sections.ts';
import { createRulesetWriter } from '../../../../../actors/node/routing/nftables/ruleset-writer.ts';
import type { RulesetWriter } from '../../../../../actors/node/routing/nftables/ruleset-writer.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';
import { ownNetworkOrSkip } from '../../../../own-network.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { METADATA_CLIENTS } from '../../../../../actors/node/routing/nftables/metadata-rules.ts';
import { SEALED_REPLICAS } from '../../../../../actors/node/routing/pod-network/replica-tunnel.ts';

const run = promisify(execFile);

const PLANS = [
  {
    family: 'ip',
    iptables: 'iptables',
    pods: '10.244.0.0/16',
    services: '10.96.0.0/12',
    lan: '192.0.2.',
    podLink: '10.244.0.',
    clusterIP: '10.96.0.9',
    bits: '24',
  },
  {
    family: 'ip6',
    iptables: 'ip6tables',
    pods: 'fd00:244::/56',
    services: 'fd00:96::/112',
    lan: '2001:db8::',
    podLink: 'fd00:244::',
    clusterIP: 'fd00:96::9',
    bits: '64 nodad',
  },
] as const;

const SERVER = `require('net').createServer((c) => c.on('error', () => {}).end()).listen(80, () => console.log())`;

for (const { family, iptables, pods, services, lan, podLink, clusterIP, bits } of PLANS) {
  describe(`a firewall that denies by default, in ${iptables}`, function () {
    const hosts = new Map<string, ChildProcess>();
    const [client, machine, pod] = [`${lan}2`, `${lan}1`, `${podLink}2`];
    const netOf = (host: string): string => `--net=/proc/${hosts.get(host)!.pid}/ns/net`;
    const on = async (host: string, script: string): Promise<string> =>
      (await run('nsenter', [netOf(host), 'bash', '-c', script])).stdout;
    /** The firewall rejects, so that no attempt has to time out. */
    const reaches = async (host: string, address: string, port: number): Promise<boolean> =>
      (await on(host, `timeout 5 bash -c ': </dev/tcp/${address}/${port}'; echo $?`)) === '0\n';
    const reject = '-j REJECT --reject-with tcp-reset';
    let writer: RulesetWriter;
    let exceptions: NonNullable<FirewallSettings['exceptions']> = [];
    let change: (script: string) => Promise<void>;

    before(async function () {
      await ownNetworkOrSkip(this, [
        { name: 'iptables', holds: '/usr/sbin/iptables' },
        { name: 'nftables', holds: '/usr/sbin/nft' },
      ]);
      for (const host of ['client', 'machine', 'pod']) {
        hosts.set(host, spawn('unshare', ['-n', process.execPath, '-e', SERVER]));
        await once(hosts.get(host)!.stdout!, 'data');
      }
      await on('machine', 'sysctl -qw net.ipv6.conf.default.accept_dad=0');
      for (const [host, link, prefix] of [
        ['client', 'eth0', lan],
        ['pod', 'veth0', podLink],
      ] as const) {
        await on(
          'machine',
          `ip link add ${link} up type veth peer name out netns ${hosts.get(host)!.pid}
          ip address add ${prefix}1/${bits} dev ${link}`,
        );
        await on(
          host,
          `ip link set out up; ip address add ${prefix}2/${bits} dev out; ip route add default via ${prefix}1`,
        );
      }
      await on(
        'machine',
        `sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
        ${iptables} -A INPUT -p ipv6-icmp -j ACCEPT; ${iptables} -A INPUT -j REJECT
        ${iptables} -A FORWARD -d ${pods} -m comment --comment skein -j ACCEPT # As 0.3.0 left it.
        ${iptables} -A FORWARD -j REJECT`,
      );
      const clock = createSystemClock();
      const log = createRingLogger(clock);
      const ask = (script: string): Promise<string> => on('machine', `${script}; true`);
      const settings = (): FirewallSettings => ({
        pods: [pods],
        podPort: 7480,
        trustsLan: false,
        exceptions,
      });
      const { initial, check } = await startFirewallSync(ask, [family], settings, log);
      const program = createNftProcess(['nsenter', netOf('machine'), 'nft', '-i']);
      const families = [family];
      writer = createRulesetWriter({
        program,
        sections: ruleSections,
        families,
        clock,
        log,
        initial,
      });
      writer.change(family, [
        {
          type: 'chain',
          name: 'db',
          rules: [`meta l4proto tcp dnat to ${family === 'ip' ? pod : `[${pod}]`}:80`],
        },
        { type: 'element', in: 'services', key: `${machine} . tcp . 5432`, value: 'goto db' },
        { type: 'element', in: 'services', key: `${clusterIP} . tcp . 5432`, value: 'goto db' },
        { type: 'element', in: 'service-ranges', key: services },
        { type: 'element', in: 'own-pods', key: pods },
        { type: 'element', in: 'all-pods', key: pods },
      ]);
      change = async (script) => {
        await on('machine', script);
        await check(writer);
        await check(writer);
      };
      await change('true');
    });
    after(() => {
      writer?.close();
      for (const host of hosts.values()) host.kill();
    });

    it('closes a published port until a rule or an exception opens it', async () => {
      const isOpen = (): Promise<boolean> => reaches('client', machine, 5432);
      assert.equal(await isOpen(), false);
      for (const [rule, opens] of [
        ['INPUT -p tcp --dport 5432', true],
        [`INPUT -s ${client}`, true],
        [`INPUT -s ${lan}9 -p tcp --dport 5432`, false],
        ['INPUT -p udp --dport 5432', false],
        ['INPUT -p tcp --dport 5433', false],
      ] as const) {
        await change(`${iptables} -I ${rule} -j ACCEPT`);
        assert.equal(await isOpen(), opens, rule);
        await change(`${iptables} -D ${rule} -j ACCEPT`);
      }
      // The following tests keep the last one.
      for (const given of ['all', [{ protocol: 'TCP', port: 5432 }]] as const) {
        exceptions = given;
        await change('true');
        assert.equal(await isOpen(), true);
      }
    });

    it('passes Services and the connections of pods, but no neighbour to a pod or a cluster IP', async () => {
      assert.deepEqual(
        {
          service: await reaches('client', machine, 5432),
          outgoing: await reaches('pod', client, 80),
          pod: await reaches('client', pod, 80),
          clusterIP: await reaches('client', clusterIP, 5432),
          host: await reaches('pod', machine, 80),
        },
        { service: true, outgoing: true, pod: false, clusterIP: false, host: false },
      );
    });

    it('closes a Service while a rule denies its port or its client', async () => {
      for (const rule of [
        `INPUT -p tcp --dport 5432 ${reject}`,
        `INPUT -s ${client} -p tcp ${reject}`,
        `FORWARD -p tcp -m multiport --dports 22,5000:6000 ${reject}`,
      ]) {
        await change(`${iptables} -I ${rule}`);
        assert.equal(await reaches('client', machine, 5432), false, rule);
        await change(`${iptables} -D ${rule}`);
        assert.equal(await reaches('client', machine, 5432), true, rule);
      }
    });

    it('applies the denials and exceptions of nftables', async () => {
      await change(`nft 'add table inet own; add chain inet own in { type filter hook input priority 0; }
        add rule inet own in iifname "eth*" tcp dport { 22, 5400-5500 } counter reject'`);
      assert.equal(await reaches('client', machine, 5432), false);
      await change(`nft insert rule inet own in ${family} saddr ${client} tcp dport 5432 accept`);
      assert.equal(await reaches('client', machine, 5432), true);
    });

    it('keeps a pod from a guarded address, unless it is a client', async () => {
      const element = (set: string, key: string): Promise<unknown> => {
        writer.change(family, [{ type: 'element', in: set, key }]);
        return writer.settled();
      };
      // The client's address stands in for a metadata address.
      await element('guarded-metadata', client);
      assert.equal(await reaches('pod', client, 80), false);
      await element(METADATA_CLIENTS, pod);
      assert.equal(await reaches('pod', client, 80), true);
    });

    it('lets no connection of a volume replica begin outside the tunnel', async () => {
      const attempts = async (): Promise<string> => {
        await on('machine', `timeout 0.3 bash -c ': </dev/tcp/${client}/17800'; true`);
        return on('client', `${iptables} -vnxL INPUT 1 | awk '{ print $1 }'`);
      };
      await on('client', `${iptables} -I INPUT -p tcp --syn --dport 17800 -j DROP`);
      assert.equal(await attempts(), '1\n');
      writer.change(family, [{ type: 'element', in: SEALED_REPLICAS, key: client }]);
      await writer.settled();
      assert.equal(await attempts(), '1\n');
    });

    it('has no rule of Skein left after the removal', async () => {
      assert.doesNotMatch(await on('machine', `${REMOVE_FIREWALL_RULES}; ${iptables} -S`), /skein/);
    });
  });
}
