// The network layouts of rented machines: the addresses that a machine has in each, and the commands that connect it.

export const LAPTOP = '192.0.2.254';
export const LAPTOP_IPV6 = '2001:db8::254';
/** The provider's router, on the laptop's link and on the link of the machines behind NAT. */
export const ROUTER = '192.0.2.1';
export const NAT_GATEWAY = '10.0.1.1';
const OFF_LINK_GATEWAY = '172.31.1.1';
/** A further public address, which the provider sends to the first machine. */
export const FLOATING = '192.0.2.50';
export const OVERLAY = '100.64.0.0/24';
/** The laptop's address in the overlay network. */
export const LAPTOP_IN_OVERLAY = '100.64.0.254';

/** The public IPv4 address of a site's machine, which is also its address in the tutorials. */
export const addressOf = (index: number): string => `192.0.2.${11 + index}`;

export type Layout =
  | 'flat'
  | 'dual-stack'
  | 'ipv6-only'
  | 'two-interfaces'
  | 'nat'
  | 'off-link-gateway'
  | 'source-filter'
  | 'floating'
  | 'anchor'
  | 'overlay';

export interface MachineAddresses {
  readonly layout: Layout;
  /** Where the laptop reaches the machine. A dual-stack machine has two, IPv4 first. */
  readonly public: readonly [string, ...string[]];
  /** Where only the machines of the same layout reach it. */
  readonly private?: string;
}

export const isIpv6 = (address: string): boolean => address.includes(':');
/** An address as the host of a URL, or in front of a port. */
export const asHost = (address: string): string => (isIpv6(address) ? `[${address}]` : address);

export function addressesIn(layout: Layout, index: number): MachineAddresses {
  const [ipv4, ipv6] = [addressOf(index), `2001:db8::${11 + index}`];
  if (layout === 'ipv6-only') return { layout, public: [ipv6] };
  if (layout === 'dual-stack') return { layout, public: [ipv4, ipv6] };
  if (layout === 'overlay') return { layout, public: [`100.64.0.${11 + index}`] };
  if (layout === 'anchor') return { layout, public: [ipv4], private: `10.106.0.${11 + index}` };
  if (layout === 'two-interfaces')
    return { layout, public: [ipv4], private: `10.0.0.${11 + index}` };
  if (layout === 'nat') return { layout, public: [ipv4], private: `10.0.1.${11 + index}` };
  return { layout, public: [ipv4] };
}

/** The address at which a machine reaches the laptop's servers. */
export const laptopAddressFor = (machine: MachineAddresses): string =>
  isIpv6(machine.public[0]) ? LAPTOP_IPV6 : LAPTOP;

/** The address of `target` that a user types on the machine `from`. */
export function joinAddress(target: MachineAddresses, from: MachineAddresses): string {
  if (target.private !== undefined && target.layout === from.layout) return target.private;
  const shared = target.public.find((one) => from.public.map(isIpv6).includes(isIpv6(one)));
  if (shared === undefined) throw new Error(`${from.layout} cannot reach ${target.layout}`);
  return shared;
}

/** Two scripts that connect a machine, in this order. */
export interface Wiring {
  /** The network namespace that holds the other ends of the machine's links. */
  readonly attachesTo: 'laptop' | 'router';
  /** Runs in that namespace. */
  readonly outside: string;
  /** Runs in the machine's network namespace. */
  readonly inside: string;
}

const configure = (device: string, address: string): string =>
  `ip link set ${device} up; ip address add ${address} dev ${device}${isIpv6(address) ? ' nodad' : ''}`;

const hostNumber = ({ public: [address] }: MachineAddresses): string => address.split('.')[3]!;

/** Creates the interface of the layout `overlay`, in the machine's network namespace. */
export function overlayInterface(machine: MachineAddresses): string {
  const number = hostNumber(machine);
  return `ip link add overlay0 address 02:00:00:00:01:${number} mtu 1280 type vxlan id ${number} remote 192.168.${number}.1 dstport 4790
    ${configure('overlay0', `${machine.public[0]}/32`)}; ip route add ${OVERLAY} dev overlay0`;
}

/** `pid` is a process in the machine's network namespace. */
export function wiringOf(machine: MachineAddresses, pid: number): Wiring {
  const [address] = machine.public;
  const port = `m${pid}`;
  const link = `ip link add ${port} type veth peer name eth0 netns ${pid}; ip link set ${port} up`;
  // As in a cloud, the link only looks shared: the router responds to ARP for all other addresses.
  const routedLink = `${link}; ip route replace ${address} dev ${port}
    echo 1 > /proc/sys/net/ipv4/conf/${port}/proxy_arp; echo 0 > /proc/sys/net/ipv4/neigh/${port}/proxy_delay`;
  const behindRouter = `${configure('eth0', `${address}/24`)}; ip route add default via ${ROUTER}`;
  const number = hostNumber(machine);
  const ifFirst = (script: string): string => (address === addressOf(0) ? script : '');
  switch (machine.layout) {
    case 'flat':
    case 'dual-stack':
    case 'ipv6-only':
      return {
        attachesTo: 'laptop',
        outside: `${link}; ip link set ${port} master site`,
        inside: machine.public
          .map((one) =>
            isIpv6(one)
              ? `${configure('eth0', `${one}/64`)}; ip route add default via ${LAPTOP_IPV6}`
              : `${configure('eth0', `${one}/24`)}; ip route add default via ${LAPTOP}`,
          )
          .join('\n'),
      };
    case 'two-interfaces':
      return {
        attachesTo: 'router',
        outside: `${routedLink}; nft add element ip provider closed '{ ${address} }'
          ip link add p${pid} type veth peer name eth1 netns ${pid}; ip link set p${pid} master private up`,
        inside: `${behindRouter}; ${configure('eth1', `${machine.private}/24`)}`,
      };
    case 'nat':
      return {
        attachesTo: 'router',
        outside: `${link}; ip link set ${port} master translated; ip route replace ${address} dev translated
          nft add element ip provider private_of '{ ${address} : ${machine.private} }'
          nft add element ip provider public_of '{ ${machine.private} : ${address} }'`,
        inside: `${configure('eth0', `${machine.private}/24`)}; ip route add default via ${NAT_GATEWAY}`,
      };
    case 'off-link-gateway':
      return {
        attachesTo: 'router',
        outside: `${link}; ip link set ${port} mtu 1450
          ip address add ${OFF_LINK_GATEWAY}/32 dev ${port}; ip route replace ${address} dev ${port}`,
        inside: `ip link set eth0 mtu 1450; ${configure('eth0', `${address}/32`)}
          ip route add default via ${OFF_LINK_GATEWAY} dev eth0 onlink`,
      };
    case 'source-filter':
      return {
        attachesTo: 'router',
        outside: `${routedLink}; echo 1 > /proc/sys/net/ipv4/conf/${port}/rp_filter`,
        inside: behindRouter,
      };
    case 'floating':
      return {
        attachesTo: 'router',
        outside: `${link}; ip address add ${OFF_LINK_GATEWAY}/32 dev ${port}; ip route replace ${address} dev ${port}
          ${ifFirst(`ip route replace ${FLOATING} dev ${port}`)}`,
        inside: `${configure('eth0', `${FLOATING}/32`)}; ${configure('eth0', `${address}/32`)}
          ip route add default via ${OFF_LINK_GATEWAY} dev eth0 onlink src ${address}`,
      };
    case 'anchor':
      return {
        attachesTo: 'router',
        outside: `${routedLink}; ip route replace 10.10.0.${number} dev ${port}
          ip link add p${pid} type veth peer name eth1 netns ${pid}; ip link set p${pid} master private up
          ${ifFirst(`ip route replace ${FLOATING} dev ${port}; nft add element ip provider private_of '{ ${FLOATING} : 10.10.0.${number} }'`)}`,
        inside: `${behindRouter}; ${configure('eth0', `10.10.0.${number}/16`)}; ${configure('eth1', `${machine.private}/20`)}`,
      };
    case 'overlay':
      return {
        attachesTo: 'router',
        outside: `${link}; ip address add 192.168.${number}.1/24 dev ${port}; ip route replace 192.168.${number}.20 dev ${port}
          ip link delete tunnel${number} 2> /dev/null || true
          ip link add tunnel${number} mtu 1280 master overlay up type vxlan id ${number} remote 192.168.${number}.20 dstport 4790`,
        inside: `${configure('eth0', `192.168.${number}.20/24`)}; ip route add default via 192.168.${number}.1
          ${overlayInterface(machine)}`,
      };
  }
}
