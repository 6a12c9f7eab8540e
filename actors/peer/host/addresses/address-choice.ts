// Chooses a machine's internal address, for traffic between machines, and its public addresses, for clients. Pure.

import { z } from 'zod';
import { isInnerLink } from '../../../objects/routing/own-addresses.ts';
import type { OwnAddresses } from '../../../objects/routing/own-addresses.ts';
import { isPrivate } from '../../../objects/routing/machine-ports.ts';
import { familyOf, type IpFamily } from '../../../objects/routing/range-rules.ts';

export interface LinkAddress {
  readonly address: string;
  /** The name of the network interface. */
  readonly link: string;
  /** An IPv4 /32. It may be a floating address, but some providers and overlay networks give a machine no other. */
  readonly isHost?: boolean;
}

export interface MachineNetwork {
  /** The machine's stable addresses: none of loopback or of pods. Their order says nothing about their roles. */
  readonly addresses: readonly LinkAddress[];
  /** IPv6 addresses that accept connections but start none, as floating ones often do. */
  readonly deprecated?: readonly LinkAddress[];
  /** The source address of each IP family's default route, IPv4 first. */
  readonly defaults: readonly string[];
}

export const addressChoiceSchema = z.object({
  /** Absent until the machine has had an address. */
  address: z.string().optional(),
  link: z.string().optional(),
  /**
   * `default`: that of the default route, until another machine joins. `cluster`: the one by which this machine reaches
   * its cluster. `flag`: given by the user. `upgrade`: the one that 0.3.0 used.
   */
  origin: z.enum(['default', 'cluster', 'flag', 'upgrade']),
  /** The value of `--internal-ip` at the last start. */
  flag: z.string().optional(),
  /** Whether the machine has ever had an IPv4 default route. After a boot, DHCP may be slower than IPv6. */
  hadIpv4: z.boolean().optional(),
  /** The addresses that its interface has had beside it. DHCP replaces an address, so these are not its successors. */
  beside: z.array(z.string()).optional(),
  /** The address before a successor that may be a floating address. The machine returns to it when it is back. */
  former: z.string().optional(),
  /** The source addresses that the default routes had first. A route without `src` takes any address listed earlier. */
  sources: z.array(z.string()).optional(),
  /** A /32 that 0.4.0 took for the public address. It stays that while the machine has it, although it may be floating. */
  inheritedPublic: z.string().optional(),
});
export type AddressChoice = z.infer<typeof addressChoiceSchema>;

/** How long the internal address must be gone before an address that was beside it succeeds it. */
export const SUCCESSION_TIMEOUT_MS = 30_000;
const BESIDE_LIMIT = 64;

const entryOf = (
  { addresses }: MachineNetwork,
  address: string | undefined,
): LinkAddress | undefined => addresses.find((one) => one.address === address);

const linkOf = (network: MachineNetwork, address: string | undefined): string | undefined =>
  entryOf(network, address)?.link;

/** The addresses of an interface that have the IP family of `address`. */
const alike = (
  { addresses }: MachineNetwork,
  link: string | undefined,
  address: string,
): readonly LinkAddress[] =>
  addresses.filter((one) => one.link === link && familyOf(one.address) === familyOf(address));

/** The source addresses of the default routes. An earlier one counts while the route's interface still has it. */
const steadySources = (network: MachineNetwork, { sources = [] }: AddressChoice): string[] =>
  network.defaults.map(
    (source) =>
      alike(network, linkOf(network, source), source).find(({ address }) =>
        sources.includes(address),
      )?.address ?? source,
  );

/** A /32 that the machine is not known to use, on an interface with a network or with an address that it does use. */
function isFloating(network: MachineNetwork, used: readonly string[], entry: LinkAddress): boolean {
  const isOwn = ({ address, isHost }: LinkAddress): boolean =>
    isHost !== true || used.includes(address);
  return !isOwn(entry) && alike(network, entry.link, entry.address).some(isOwn);
}

export const choiceOf = (
  network: MachineNetwork,
  address: string | undefined,
  origin: AddressChoice['origin'],
): AddressChoice => ({ address, link: linkOf(network, address), origin });

/** The address of a default route; or else any, but that of a bridge for containers last. */
export function defaultAddress({ addresses, defaults }: MachineNetwork): string | undefined {
  const rank = ({ address, link, isHost }: LinkAddress): number =>
    (defaults.includes(address) ? 0 : 8) +
    (isInnerLink(link) && !defaults.includes(address) ? 4 : 0) +
    (familyOf(address) === 'IPv4' ? 0 : 2) +
    (isHost === true ? 1 : 0);
  return addresses.toSorted((one, other) => rank(one) - rank(other))[0]?.address;
}

/** Releases up to 0.3.0 took the first IPv4 address. */
export const upgradedChoice = (network: MachineNetwork): AddressChoice =>
  choiceOf(
    network,
    network.addresses.find(({ address }) => familyOf(address) === 'IPv4')?.address,
    'upgrade',
  );

/** The address that has replaced the missing one on its interface, and whether that is certain. */
function successorOf(
  network: MachineNetwork,
  { link, beside = [] }: AddressChoice,
  missing: string,
  missingMs: number,
): { readonly address: string; readonly isCertain: boolean } | undefined {
  const isSource = ({ address }: LinkAddress): boolean => network.defaults.includes(address);
  const rank = (one: LinkAddress): number => (isSource(one) ? 0 : 2) + (one.isHost ? 1 : 0);
  const candidates = alike(network, link, missing).toSorted((a, b) => rank(a) - rank(b));
  const fresh = candidates.find(({ address }) => !beside.includes(address));
  if (fresh !== undefined)
    return { address: fresh.address, isCertain: isSource(fresh) || fresh.isHost !== true };
  if (missingMs < SUCCESSION_TIMEOUT_MS) return undefined;
  // A machine may be renumbered by adding the new address first. A private anchor address succeeds no public one.
  const known = candidates.find(
    ({ address, isHost }) => isHost !== true && isPrivate(address) === isPrivate(missing),
  );
  return known && { address: known.address, isCertain: false };
}

function nextAddress(
  network: MachineNetwork,
  choice: AddressChoice,
  missingMs: number,
): Pick<AddressChoice, 'address' | 'former'> {
  const { address, former } = choice;
  if (linkOf(network, former) !== undefined) return { address: former };
  if (linkOf(network, address) !== undefined) return { address, former };
  if (address === undefined) {
    const first = entryOf(network, defaultAddress(network));
    // Docker's bridge may be up before DHCP has answered.
    const isReal =
      first !== undefined && (!isInnerLink(first.link) || network.defaults.includes(first.address));
    return isReal ? { address: first.address } : {};
  }
  const successor = successorOf(network, choice, address, missingMs);
  if (successor === undefined) return { address, former };
  return { address: successor.address, ...(!successor.isCertain && { former: former ?? address }) };
}

/**
 * The choice after the network has changed. An address that the machine still has stays. One that has been gone for
 * `missingMs` gives way only to a successor on the same interface, as after DHCP.
 */
export function renewChoice(
  network: MachineNetwork,
  choice: AddressChoice,
  missingMs = 0,
): AddressChoice {
  const { address, former } = nextAddress(network, choice, missingMs);
  const link = linkOf(network, address);
  const others = address === undefined ? [] : alike(network, link, address);
  const doubtful = choice.former === undefined ? [] : (choice.address ?? []);
  const beside = [
    ...new Set([others.map((one) => one.address), doubtful, choice.beside ?? []].flat()),
  ];
  // While the machine's own address is missing, a route may have a floating one as its source.
  const sources = link === undefined ? [] : steadySources(network, choice);
  const withoutRoute = (choice.sources ?? []).filter(
    (old) => !sources.some((source) => familyOf(source) === familyOf(old)),
  );
  return {
    address,
    link: link ?? choice.link,
    origin: choice.origin,
    former,
    // Sorted, so that a new order of the kernel's is no change.
    beside: beside
      .filter((one) => one !== address)
      .slice(0, BESIDE_LIMIT)
      .sort(),
    sources: [...sources, ...withoutRoute],
  };
}

/** The choice once the machine is known to reach another member from the address `source`. */
export function followedChoice(
  network: MachineNetwork,
  choice: AddressChoice,
  source: string,
): AddressChoice {
  // A floating address that is listed first becomes the source of each route without `src`.
  const [steady = source] = network.defaults.includes(source)
    ? steadySources({ ...network, defaults: [source] }, choice)
    : [];
  return { ...choiceOf(network, steady, 'cluster'), sources: choice.sources };
}

/**
 * The first public address of each IP family, if the machine has a public side beside its internal address. An IPv6
 * address beside a private IPv4 address on one interface is no such side: at home and behind NAT, clients use IPv4.
 */
export function detectPublic(network: MachineNetwork, internal: string): readonly string[] {
  if (familyOf(internal) === 'IPv4' && !isPrivate(internal)) return [];
  const found = network.addresses
    .filter(
      ({ address, link }) =>
        !isPrivate(address) && (!isInnerLink(link) || network.defaults.includes(address)),
    )
    .toSorted(
      (one, other) =>
        Number(network.defaults.includes(other.address)) -
        Number(network.defaults.includes(one.address)),
    );
  const isSeparate = ({ address, link }: LinkAddress): boolean =>
    address !== internal &&
    (familyOf(address) === 'IPv4' ||
      link !== linkOf(network, internal) ||
      (familyOf(internal) === 'IPv6' && isPrivate(internal)));
  if (!found.some(isSeparate)) return [];
  return (['IPv4', 'IPv6'] as const).flatMap(
    (family) => found.find(({ address }) => familyOf(address) === family)?.address ?? [],
  );
}

/** 0.4.0 stored no `sources`, and took a /32 for the machine's own if its interface listed it first. */
export function inheritedPublicOf(
  network: MachineNetwork,
  stored: AddressChoice | undefined,
): string | undefined {
  if (stored?.address === undefined || stored.sources !== undefined) return stored?.inheritedPublic;
  const addresses = network.addresses.filter(
    (one) => one.isHost !== true || alike(network, one.link, one.address)[0] === one,
  );
  const [first] = detectPublic({ ...network, addresses }, stored.address);
  return entryOf(network, first)?.isHost === true ? first : undefined;
}

/** The kernel masquerades to an interface's first address, whatever the route's source is. */
function linkSourcesOf(
  seen: MachineNetwork,
  own: readonly LinkAddress[],
): Readonly<Record<string, string>> {
  const floating = seen.addresses.filter((one) => !own.includes(one));
  // Pods follow a route that names a floating address as its source, as the machine's programs do.
  const isChosen = (link: string): boolean =>
    floating.some((one) => one.link === link && seen.defaults.includes(one.address));
  return Object.fromEntries(
    floating.flatMap(({ link, address }) => {
      const [source, second] = alike({ ...seen, addresses: own }, link, address);
      return source === undefined || second !== undefined || isChosen(link)
        ? []
        : [[link, source.address]];
    }),
  );
}

/** What the machine has now. While the chosen address is missing, the default route's stands in for it. */
export function addressesFor(seen: MachineNetwork, choice: AddressChoice): OwnAddresses {
  const isPresent = linkOf(seen, choice.address) !== undefined;
  const defaults = steadySources(seen, choice).filter((one) => linkOf(seen, one) !== undefined);
  const standIn = defaults.find((address) => choice.beside?.includes(address) !== true);
  const internal = (isPresent ? choice.address : (standIn ?? choice.address)) ?? '127.0.0.1';
  const used = [internal, ...defaults];
  const own = seen.addresses.filter((one) => !isFloating(seen, used, one));
  const all = own.map(({ address }) => address);
  const linkSources = linkSourcesOf(seen, own);
  const usedLinks = used.map((address) => linkOf(seen, address));
  const inherited = entryOf(seen, choice.inheritedPublic);
  const candidates =
    inherited === undefined
      ? own
      : [inherited, ...own.filter(({ address }) => familyOf(address) === 'IPv6')];
  return {
    internal,
    all: [...new Set([...used.filter((one) => all.includes(one)), ...all])],
    reachable: [...seen.addresses, ...(seen.deprecated ?? [])]
      .filter(({ link }) => !isInnerLink(link) || usedLinks.includes(link))
      .map(({ address }) => address)
      .sort(),
    defaults,
    ...(Object.keys(linkSources).length > 0 && { linkSources }),
    // An upgrade changes no address of a Node.
    detectedPublic:
      choice.origin === 'upgrade'
        ? []
        : detectPublic({ addresses: candidates, defaults }, internal),
    isIpv6Only: choice.hadIpv4 !== true && (seen.defaults[0] ?? internal).includes(':'),
    ...(!isPresent && { missing: choice.address ?? '' }),
  };
}

/**
 * The IP families of a zone that this machine creates. IPv4 comes first even without an IPv4 route, because many
 * programs listen only on it. Where there is IPv6, machines without IPv4 may join, and their pods need it.
 */
export function familiesFor({ internal, defaults }: OwnAddresses): readonly IpFamily[] {
  const usesIpv6 = [internal, ...defaults.filter((one) => !isPrivate(one))].some(
    (one) => familyOf(one) === 'IPv6',
  );
  return usesIpv6 ? ['IPv4', 'IPv6'] : ['IPv4'];
}
