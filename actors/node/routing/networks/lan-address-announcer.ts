// Adapter: claims load balancer addresses on the LAN with iproute2, and has the kernel announce them by ARP or NDP.

import { createSocket } from 'node:dgram';
import { networkInterfaces } from 'node:os';
import { failed, ok, runProgram, SkeinError } from '../../../../runtime/index.ts';
import type { Random, Result } from '../../../../runtime/index.ts';
import type { AddressAnnouncer } from '../../../objects/routing/address-announcer.ts';
import { linkFor, neighbourIn } from './lan-links.ts';

const PROGRAM_TIMEOUT_MS = 5_000;
const OUTPUT_LIMIT = 200;
/** The discard protocol: a listener on this port drops what arrives. */
const DISCARD_PORT = 9;

/**
 * Adds an IPv6 address and has the kernel send an unsolicited neighbour advertisement. The kernel sends that as part of
 * duplicate address detection, which takes seconds and would find the previous holder, so the detection itself is
 * skipped this once.
 */
const ADD_AND_ADVERTISE = `
cd "/proc/sys/net/ipv6/conf/$1" && echo 1 > ndisc_notify && was=$(cat accept_dad) && echo 0 > accept_dad || exit 1
ip address del "$2" dev "$1" 2>/dev/null
ip address add "$2" dev "$1" valid_lft "$3" preferred_lft 0; outcome=$?
for look in 1 2 3 4 5 6 7 8 9 10; do
  [ -n "$(ip -6 address show dev "$1" to "$2" tentative)" ] || break
  sleep 0.02
done
echo "$was" > accept_dad
exit $outcome`;

export interface LanAddressAnnouncer extends AddressAnnouncer {
  /** Whether this peer claimed the address for a load balancer. Such an address can be removed at any time. */
  readonly isLent: (address: string) => boolean;
}

export const createLanAddressAnnouncer = (random: Random): LanAddressAnnouncer => {
  const lent = new Set<string>();
  const find = (address: string) => linkFor(address, networkInterfaces());
  /** The lifetime in seconds with which each IPv6 address was last added. */
  const lifetimes = new Map<string, number>();
  /** Serialised, since each call briefly changes a sysctl of the link. */
  let last: Promise<unknown> = Promise.resolve();

  const run = async (program: string, args: readonly string[]): Promise<Result<void>> => {
    const result = await runProgram(program, args, { timeoutMs: PROGRAM_TIMEOUT_MS });
    if (result.ok) return ok(undefined);
    const { code, message } = result.error;
    if (code === 'not-found') return refuse('the program ip is missing: install iproute2');
    return refuse(message.slice(0, OUTPUT_LIMIT));
  };

  const addAndAdvertise = (address: string, link: string): Promise<Result<void>> => {
    const words = [link, `${address}/128`, String(lifetimes.get(address))];
    const added = last.then(() => run('sh', ['-c', ADD_AND_ADVERTISE, 'sh', ...words]));
    last = added;
    return added;
  };

  const isHere = (address: string, link: string): boolean =>
    (networkInterfaces()[link] ?? []).some((one) => one.address === address);

  const hold = async (address: string, seconds: number): Promise<Result<void>> => {
    const found = find(address);
    if (found === undefined) return refuse(`${address} is not in any network of this machine`);
    lent.add(address);
    const { link } = found;
    const isIpv6 = address.includes(':');
    if (isIpv6) lifetimes.set(address, seconds);
    if (isIpv6 && !isHere(address, link)) return addAndAdvertise(address, link);
    // The address is added as deprecated (`preferred_lft 0`), so that outgoing connections keep using the machine's own
    // address.
    const lifetime = ['valid_lft', String(seconds), 'preferred_lft', '0'];
    const words = ['address', 'replace', `${address}/${isIpv6 ? 128 : 32}`, 'dev', link];
    return run('ip', [...words, ...lifetime]);
  };

  /**
   * For an unknown neighbour the kernel sends an ARP request from the sending address, and all receivers learn where
   * that address is. An IPv6 address is announced when it is added.
   */
  const announce = (address: string): void => {
    const found = find(address);
    if (found === undefined) return;
    if (address.includes(':')) {
      if (isHere(address, found.link)) void addAndAdvertise(address, found.link);
      return;
    }
    const socket = createSocket('udp4');
    const end = (): void => void socket.close();
    socket.once('error', end);
    socket.bind(0, address, () => {
      socket.send('', DISCARD_PORT, neighbourIn(found.network, random), end);
    });
  };

  return {
    canHold: (address) => find(address) !== undefined,
    hold,
    announce,
    isLent: (address) => lent.has(address),
  };
};

const refuse = (why: string): Result<void> => failed(new SkeinError('unavailable', why));
