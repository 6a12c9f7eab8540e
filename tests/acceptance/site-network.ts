// The network namespaces of a site: the laptop's, and that of the provider's router. Neither has a route out.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { serve } from './serve.ts';
import {
  isIpv6,
  LAPTOP,
  LAPTOP_IN_OVERLAY,
  LAPTOP_IPV6,
  NAT_GATEWAY,
  OVERLAY,
  ROUTER,
  wiringOf,
  type MachineAddresses,
} from './network-layouts.ts';
import { shell } from './shell.ts';

/** What the provider's firewall lets the laptop reach: Ingress, the API and the range of node ports. */
const OPEN_PORTS = ['22', '80', '443', '6443', '30000-32767'];

const LAPTOP_SETUP = `ip link add site address 02:00:00:00:00:01 type bridge; ip link set site up
  ip address add ${LAPTOP}/24 dev site; echo 0 > /proc/sys/net/ipv4/ip_forward`;

const routerSetup = (laptopPid: number, servicePorts: readonly number[]): string => `
cd /proc/sys/net
echo 1 > ipv4/ip_forward
for setting in rp_filter send_redirects; do echo 0 | tee ipv4/conf/all/$setting > ipv4/conf/default/$setting; done
[ ! -d bridge ] || echo 0 > bridge/bridge-nf-call-iptables
ip link add uplink type veth peer name router netns ${laptopPid}
nsenter --target=${laptopPid} --net ip link set router master site up
ip link set uplink up; ip address add ${ROUTER}/24 dev uplink; ip route add default via ${LAPTOP}
echo 1 > ipv4/conf/uplink/proxy_arp; echo 0 > ipv4/neigh/uplink/proxy_delay
ip link add private up type bridge
ip link add translated address 02:00:00:00:00:02 up type bridge; ip address add ${NAT_GATEWAY}/24 dev translated
ip link add overlay address 02:00:00:00:00:03 mtu 1280 up type bridge; ip address add ${LAPTOP_IN_OVERLAY}/24 dev overlay
nsenter --target=${laptopPid} --net ip route add ${OVERLAY} via ${ROUTER}
nft -f - <<'RULES'
table ip provider {
  set closed { type ipv4_addr; }
  map private_of { type ipv4_addr : ipv4_addr; }
  map public_of { type ipv4_addr : ipv4_addr; }
  chain inbound { type nat hook prerouting priority dstnat; dnat to ip daddr map @private_of; }
  chain outbound {
    type nat hook postrouting priority srcnat
    oifname overlay masquerade
    ip saddr 192.168.0.0/16 masquerade
    snat to ip saddr map @public_of
  }
  chain firewall {
    type filter hook forward priority filter
    ct state established,related accept
    ip saddr ${LAPTOP} ip daddr @closed meta l4proto { tcp, udp } th dport { ${[...OPEN_PORTS, ...servicePorts].join()} } accept
    ip daddr @closed drop
    oifname translated ct status ! dnat drop
    ip saddr 192.168.0.0/16 oifname overlay drop
    ip daddr { 10.10.0.0/16, 192.168.0.0/16 } ct status ! dnat drop
  }
}
RULES`;

interface Namespace {
  readonly pid: number;
  /** The command prefix that runs a program in it. */
  readonly inside: readonly string[];
  readonly kill: () => Promise<void>;
}

const networkOf = (pid: number): readonly string[] => ['nsenter', `--target=${pid}`, '--net'];

async function startNamespace(path: string, setup: string): Promise<Namespace> {
  const script = `ip link set lo up\n${setup}\necho $$ > ${path}.pid; echo ready; exec sleep infinity`;
  const holder = serve(['unshare', '--net'], script, 'ready', `${path}.log`);
  await holder.start();
  const pid = Number(readFileSync(`${path}.pid`, 'utf8'));
  return { pid, inside: networkOf(pid), kill: holder.kill };
}

export interface SiteNetwork {
  /** The command prefix that runs a program in the laptop's network. */
  readonly inside: readonly string[];
  /** The laptop's addresses: it has IPv6 if one of the machines has. */
  readonly laptopAddresses: readonly string[];
  /** Connects the network namespace of the process `pid`. */
  readonly plugIn: (machine: MachineAddresses, pid: number) => Promise<void>;
  /** Runs a script in the network of the provider's router. */
  readonly onRouter: (script: string) => Promise<string>;
  readonly kill: () => Promise<void>;
}

/** `servicePorts` are further ports that the firewall of `two-interfaces` opens to the laptop. */
export async function startNetwork(
  home: string,
  machines: readonly MachineAddresses[],
  servicePorts: readonly number[] = [],
): Promise<SiteNetwork> {
  const hasIpv6 = machines.some((machine) => machine.public.some(isIpv6));
  const ipv6Setup = hasIpv6 ? `ip address add ${LAPTOP_IPV6}/64 dev site nodad` : '';
  const laptop = await startNamespace(join(home, 'network'), `${LAPTOP_SETUP}\n${ipv6Setup}`);
  let router: Promise<Namespace> | undefined;
  const startRouter = (): Promise<Namespace> =>
    (router ??= startNamespace(join(home, 'router'), routerSetup(laptop.pid, servicePorts)));
  return {
    inside: laptop.inside,
    laptopAddresses: hasIpv6 ? [LAPTOP, LAPTOP_IPV6] : [LAPTOP],
    plugIn: async (machine, pid) => {
      const { attachesTo, outside, inside } = wiringOf(machine, pid);
      const otherEnd = attachesTo === 'laptop' ? laptop : await startRouter();
      await shell(outside, { inside: otherEnd.inside });
      await shell(inside, { inside: networkOf(pid) });
    },
    onRouter: async (script) => shell(script, { inside: (await startRouter()).inside }),
    kill: async () => {
      await laptop.kill();
      await (await router)?.kill();
    },
  };
}
