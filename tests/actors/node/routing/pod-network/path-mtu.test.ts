// Path MTU discovery between two machines with jumbo frames, through routers whose link has a smaller MTU.

import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { discoverPathMtu } from '../../../../../actors/node/routing/pod-network/path-mtu-discovery.ts';
import type { DirectLink } from '../../../../../actors/node/routing/pod-network/path-mtu-discovery.ts';
import type { PathProbes } from '../../../../../actors/node/routing/pod-network/path-probes.ts';
import { createShellNetworkLinks } from '../../../../../actors/node/routing/pod-network/shell-network-links.ts';
import { runProgram, unwrap } from '../../../../../runtime/index.ts';
import { missingPackages } from '../../../../debian-packages.ts';
import { needsRoot, skipBecause } from '../../../../skip-because.ts';

const PACKAGES = [
  { name: 'wireguard-tools', holds: '/usr/bin/wg' },
  { name: 'wireguard-go', holds: '/usr/bin/wireguard-go' },
];
const ADAPTER = resolve('dist/actors/node/routing/pod-network/udp-path-probes.js');
const SPACES = ['a', 'r', 's', 'b'].map((name) => `mtu-${process.pid}-${name}`);
const [A, R, S, B] = SPACES as [string, string, string, string];
const sh = async (script: string, input?: string): Promise<string> =>
  unwrap(await runProgram('sh', ['-ec', script], { input })).trim();

const cable = (left: string, right: string, net: number, mtu: number): string => `
  ip link add right netns ${left} mtu ${mtu} type veth peer left netns ${right} mtu ${mtu}
  ip -n ${left} address add 10.0.${net}.1/24 dev right; ip -n ${left} link set right up
  ip -n ${right} address add 10.0.${net}.2/24 dev left; ip -n ${right} link set left up`;

const network = (mtu: number): string => `
  for space in ${SPACES.join(' ')}; do
    ip netns add $space; ip -n $space link set lo up
    ip netns exec $space sh -c 'echo 1 > /proc/sys/net/ipv4/ip_forward'
  done
  ${cable(A, R, 1, 9_001)}${cable(R, S, 2, mtu)}${cable(S, B, 3, 9_001)}
  ip -n ${A} route add default via 10.0.1.2; ip -n ${R} route add default via 10.0.2.2
  ip -n ${B} route add default via 10.0.3.1; ip -n ${S} route add default via 10.0.2.1`;

const dropIcmp = (space: string): string =>
  `ip netns exec ${space} nft 'add table ip t; add chain ip t c { type filter hook output priority 0; }; add rule ip t c icmp type destination-unreachable drop'`;

const probes: PathProbes = {
  ask: async (to, bytes) =>
    (
      await runProgram('ip', [
        'netns',
        'exec',
        A,
        'busybox',
        'ping',
        '-c1',
        '-W1',
        `-s${bytes - 28}`,
        to,
      ])
    ).ok,
  isDelivered: async (...args) => {
    const script = `
      const { openUdpPathProbes } = await import(${JSON.stringify(ADAPTER)});
      const { value } = await openUdpPathProbes('127.0.0.1', 0, () => false);
      console.log(await value.isDelivered(...${JSON.stringify(args)}));
      value.close();`;
    return (
      (await sh(`ip netns exec ${A} ${process.execPath} --input-type=module`, script)) === 'true'
    );
  },
  lookUp: async (name) => (name === 'b.test' ? ['10.0.3.2'] : []),
  isUp: async () => true,
  close: () => undefined,
};

describe('the MTU of a path', () => {
  before(function () {
    needsRoot(this);
    skipBecause(this, 'WireGuard', missingPackages(PACKAGES));
  });
  const [a, b] = [A, B].map((space) =>
    createShellNetworkLinks(['ip', 'netns', 'exec', space, 'sh']),
  ) as [ReturnType<typeof createShellNetworkLinks>, ReturnType<typeof createShellNetworkLinks>];
  afterEach(async () => {
    for (const links of [a, b]) {
      await links.ask('ip link del skein-wire');
      links.close();
    }
    await sh(SPACES.map((space) => `ip netns del ${space}`).join('; '));
  });

  const discover = async (link: DirectLink, host: string, key?: string, hasIpv6 = false) => {
    for (const [index, links] of [a, b].entries()) {
      const up = [
        `ip address replace 10.244.0.${index + 1}/24 dev ${link}`,
        `ip link set ${link} mtu 65000 up`,
      ];
      unwrap(await links.run(up));
    }
    const path = {
      link,
      host,
      key,
      from: '10.244.0.1',
      to: '10.244.0.2',
      words: `dev ${link}`,
      podPort: 7_480,
      hasIpv6,
    };
    return discoverPathMtu(a, probes, path, new AbortController().signal);
  };

  for (const [mtu, silent, expected] of [
    [9_001, '', 8_931],
    [1_410, '', 1_340],
    [1_500, 'the router', 1_430],
    [9_001, 'the machine', 1_430],
    [1_280, '', 1_210],
  ] as const) {
    it(`is ${expected} for VXLAN over ${mtu}${silent && `, if ${silent} sends no ICMP errors`}`, async () => {
      await sh(`${network(mtu)}\n${silent && dropIcmp(silent === 'the router' ? R : B)}`);
      unwrap(await a.run(['ip link add skein-lan type vxlan id 1 remote 10.0.3.2 dstport 7481']));
      unwrap(await b.run(['ip link add skein-lan type vxlan id 1 remote 10.0.1.1 dstport 7481']));
      assert.equal(await discover('skein-lan', '10.0.3.2'), expected);
      if (mtu > 1_280) return;
      const hasIpv6 = true;
      assert.equal(await discover('skein-lan', '10.0.3.2', undefined, hasIpv6), 1_280);
    });
  }

  it('is 1420 for WireGuard over 1500, to a machine that announces a host name', async () => {
    await sh(network(1_500));
    const secrets = [await sh('wg genkey'), await sh('wg genkey')];
    const keys = await Promise.all(secrets.map((secret) => sh('wg pubkey', secret)));
    for (const [index, links] of [a, b].entries()) {
      const commands = [
        'mkdir -p /var/run/wireguard && mount -t tmpfs none /var/run/wireguard',
        'ip link add skein-wire type wireguard 2>/dev/null || wireguard-go skein-wire >/dev/null 2>&1',
        `echo ${secrets[index]} | wg set skein-wire listen-port 7480 private-key /dev/stdin peer ${keys[1 - index]} allowed-ips 10.244.0.0/24`,
      ];
      unwrap(await links.run(commands));
    }
    assert.equal(await discover('skein-wire', 'b.test', keys[1]), 1_420);
  });
});
