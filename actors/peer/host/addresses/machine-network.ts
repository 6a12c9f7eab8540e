// Reads the machine's addresses and routes: an adapter over node:os, node:dgram and /proc. It sends no packet.

import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { existsSync, readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import ipaddr from 'ipaddr.js';
import { isPodLink } from '../../../../mesh/index.ts';
import type { LinkAddress, MachineNetwork } from './address-choice.ts';

/** Unused addresses, which only a default route leads to. */
const FAR_ADDRESSES = ['192.88.99.1', '2001:2::1'];
/** Temporary, failed duplicate detection, and tentative. */
const UNSTABLE_FLAGS = 0x01 | 0x08 | 0x40;
const DEPRECATED_FLAG = 0x20;
const IPV6_ADDRESSES = '/proc/net/if_inet6';

/** The address from which the kernel would send to this host. Undefined if there is no route. */
export async function sourceToward(host: string): Promise<string | undefined> {
  const found = await lookup(host).catch(() => undefined);
  if (found === undefined) return undefined;
  const socket = createSocket(found.family === 6 ? 'udp6' : 'udp4');
  return new Promise<string | undefined>((resolve) => {
    socket.on('error', () => resolve(undefined));
    socket.once('connect', () => resolve(socket.address().address));
    socket.connect(9, found.address);
  }).finally(() => socket.close());
}

/** Synchronous, like `networkInterfaces`: an asynchronous read costs an idle peer four wake-ups. */
function ipv6Flags(): ReadonlyMap<string, number> {
  const table = existsSync(IPV6_ADDRESSES) ? readFileSync(IPV6_ADDRESSES, 'latin1') : '';
  return new Map(
    [...table.matchAll(/^(\w{32}) \w+ \w+ \w+ (\w+)/gm)].map(([, digits, flags]) => [
      ipaddr.fromByteArray([...Buffer.from(digits!, 'hex')]).toString(),
      Number.parseInt(flags!, 16),
    ]),
  );
}

export async function readMachineNetwork(): Promise<MachineNetwork> {
  const flags = ipv6Flags();
  const has = (address: string, mask: number): boolean => ((flags.get(address) ?? 0) & mask) !== 0;
  const sources = await Promise.all(FAR_ADDRESSES.map(sourceToward));
  const links = Object.entries(networkInterfaces()).filter(([link]) => !isPodLink(link));
  const usable = links.flatMap(([link, all = []]): readonly LinkAddress[] =>
    all
      .filter(
        ({ address, internal }) =>
          !internal &&
          !has(address, UNSTABLE_FLAGS) &&
          ipaddr.parse(address).range() !== 'linkLocal',
      )
      .map(({ address, netmask }) => ({ address, link, isHost: netmask === '255.255.255.255' })),
  );
  const addresses = usable.filter(({ address }) => !has(address, DEPRECATED_FLAG));
  const deprecated = usable.filter(({ address }) => has(address, DEPRECATED_FLAG));
  const defaults = sources.flatMap((source) => stableSource(addresses, source) ?? []);
  return { addresses, deprecated, defaults };
}

/** The source address itself, or the stable address of its interface if it is a temporary one. */
export function stableSource(
  addresses: readonly LinkAddress[],
  source: string | undefined,
): string | undefined {
  if (source === undefined || addresses.some(({ address }) => address === source)) return source;
  const [link] =
    Object.entries(networkInterfaces()).find(([, all]) =>
      all?.some(({ address }) => address === source),
    ) ?? [];
  const kind = ipaddr.parse(source).range();
  return addresses.find(
    (one) =>
      one.link === link &&
      ipaddr.parse(one.address).range() === kind &&
      one.address.includes(':') === source.includes(':'),
  )?.address;
}

/** Whether the machine's interfaces can have IPv6 addresses. */
export const hasIpv6 = (): boolean => {
  try {
    return readFileSync('/proc/sys/net/ipv6/conf/default/disable_ipv6', 'latin1').trim() === '0';
  } catch {
    // The kernel was started without IPv6.
    return false;
  }
};
