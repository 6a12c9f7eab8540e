// Decides what `skein machines add` does with each machine, and at which addresses they find each other. Pure.

import { isIP } from 'node:net';
import type { HostPort } from '../../mesh/index.ts';
import { refused } from '../shell/failure.ts';
import type { Arguments } from '../shell/flags.ts';
import { DEFAULT_API_PORT, DEFAULT_MESH_PORT } from './host/host-flags.ts';
import type { Inspected } from './inspection.ts';
import { parseUnitFlags } from './service/service-flags.ts';
import { quote } from './ssh.ts';

const PRIVATE =
  /^(10\.|172\.(1[6-9]|2\d|3[01])\.|192\.168\.|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.|f[cd])/i;
const LOCAL = /^(127\.|169\.254\.|::1$|fe80:)/i;
/** A zone has more, but a machine that reaches none of these will not reach the others either. */
const CANDIDATES_LIMIT = 8;

/** From the mesh addresses of peers. Private ones come first, because a machine uses the network by which it joined. */
export function joinCandidates(addresses: readonly string[]): readonly HostPort[] {
  const all = [...new Set(addresses)].flatMap((text) => {
    const [, host, port] = /^\[?([\w.:-]+)\]?:(\d+)$/.exec(text) ?? [];
    return host === undefined || LOCAL.test(host) ? [] : { host, port: Number(port) };
  });
  const [inside, outside] = [true, false].map((wanted) =>
    all.filter(({ host }) => PRIVATE.test(host) === wanted).slice(0, CANDIDATES_LIMIT / 2),
  );
  return [...inside!, ...outside!];
}

/** A machine that is reached at a public address, and sees a private one, is behind 1:1 NAT as in most clouds. */
export const isTranslated = (reachedAt: string, localAddress: string): boolean =>
  PRIVATE.test(localAddress) &&
  isIP(reachedAt) !== 0 &&
  !PRIVATE.test(reachedAt) &&
  !LOCAL.test(reachedAt);

/** A peer is named after its host. */
export const nameOf = ({ hostname, peer }: Inspected): string =>
  peer?.name ?? hostname.toLowerCase().split('.')[0]!;

/** Where others may reach a machine: as SSH does, and at its own addresses. */
export const addressesOf = ({ remote, addresses }: Inspected): readonly string[] =>
  [...new Set([remote.reachedAt ?? '', remote.localAddress, ...addresses])]
    .filter((address) => isIP(address) !== 0 && !LOCAL.test(address))
    .slice(0, CANDIDATES_LIMIT);

export interface PeerPorts {
  readonly mesh: number;
  readonly api: number;
  readonly servesIngress: boolean;
}

/** The ports that the machine's peer has, or will have with the passed flags. */
export function peerPortsOf({ unit, hasService }: Inspected, passed: Arguments): PeerPorts {
  const flags = hasService ? parseUnitFlags(unit) : passed;
  const portOf = (flag: string, usual: number): number =>
    Number(/(?:^|:)(\d+)$/.exec(flags.text(flag) ?? '')?.[1] ?? usual);
  return {
    mesh: portOf('mesh-listen', DEFAULT_MESH_PORT),
    api: portOf('api-listen', DEFAULT_API_PORT),
    servesIngress: flags.isSet('witness') !== true,
  };
}

/** Throws if another program has a port of the peer. With a flag for that port, `skein install` decides. */
export function checkFreePorts(machines: readonly Inspected[], passed: Arguments): void {
  const usual = { 'mesh-listen': DEFAULT_MESH_PORT, 'api-listen': DEFAULT_API_PORT };
  const problems = machines
    .filter(({ hasService }) => !hasService)
    .flatMap(({ remote, usedPorts, isCheckingPorts }) =>
      Object.entries(usual)
        .filter(
          ([flag, port]) =>
            !isCheckingPorts && usedPorts.includes(port) && passed.isSet(flag) === undefined,
        )
        .map(
          ([flag, port]) =>
            `${remote.destination}: Another program listens on port ${port}. Stop it, or end this command with: -- --${flag} '[::]:${port + 1}'`,
        ),
    );
  if (problems.length > 0) throw refused(['Nothing was changed.', ...problems].join('\n'));
}

/** The public address of a machine behind 1:1 NAT. */
export const translatedAddress = ({
  remote: { reachedAt, localAddress },
}: Inspected): string | undefined =>
  reachedAt !== undefined && isTranslated(reachedAt, localAddress) ? reachedAt : undefined;

/**
 * The flags for what a new machine cannot know about its addresses. A first machine that everybody reaches only through
 * a VPN, as SSH does, takes its address there. `reached` is undefined for the other machines, which learn it by joining.
 */
export function addressFlags(
  machine: Inspected,
  passed: Arguments,
  reached: readonly string[] | undefined,
): readonly string[] {
  const lacks = (...flags: readonly string[]): boolean =>
    flags.every((flag) => passed.isSet(flag) === undefined);
  const translated = translatedAddress(machine);
  if (translated !== undefined)
    return lacks('public-ip', 'witness') ? [`--public-ip=${translated}`] : [];
  const {
    remote: { localAddress },
    routedAddress = localAddress,
  } = machine;
  const isOnlyOnVpn =
    PRIVATE.test(localAddress) &&
    reached?.includes(localAddress) === true &&
    !reached.includes(routedAddress);
  return isOnlyOnVpn && lacks('internal-ip', 'mesh-listen')
    ? [`--internal-ip=${localAddress}`]
    : [];
}

/** A cloud may give a machine another public address when it is stopped and started. */
export function staleAddressNote(machine: Inspected): string | undefined {
  const stored = parseUnitFlags(machine.unit).texts('public-ip');
  const translated = translatedAddress(machine);
  const former = stored.find((address) => isIP(address) === isIP(translated ?? ''));
  if (translated === undefined || former === undefined || former === translated) return undefined;
  const flags = stored.map((address) => `--public-ip ${address === former ? translated : address}`);
  const { destination, keyFile } = machine.remote;
  const words = [...(keyFile === undefined ? [] : ['-i', keyFile]), destination].map(quote);
  return `Its public address is ${former}, but SSH reaches it at ${translated}. If the address has changed, run: skein machines add --reconfigure ${words.join(' ')} -- ${flags.join(' ')}`;
}

/** Throws if two machines would have one name, or a new one that of a member. `members` are the peers' ids by name. */
export function checkNames(
  machines: readonly Inspected[],
  members: ReadonlyMap<string, string>,
): void {
  for (const machine of machines) {
    const name = nameOf(machine);
    const twin = machines.find((other) => other !== machine && nameOf(other) === name);
    const { destination } = machine.remote;
    if (twin !== undefined)
      throw refused(
        `${destination} and ${twin.remote.destination} are both called ${name}. If they are two machines, rename one with \`hostnamectl hostname NAME\`.`,
      );
    if (members.has(name) && !machine.hasService)
      throw refused(
        `${destination} is called ${name}, like a peer of the zone. If it replaces that machine, first run \`skein peers remove ${name}\`; otherwise rename it with \`hostnamectl hostname NAME\`.`,
      );
  }
}

/** The name under which this computer signs in, such as `anna@laptop`. */
export const loginNameOf = (user: string, host: string): string =>
  `${user}@${host.split('.')[0]}`
    .toLowerCase()
    .replaceAll(/[^a-z0-9._@-]/g, '-')
    .replace(/^[^a-z0-9]+/, '')
    .slice(0, 60)
    .replace(/[^a-z0-9]+$/, '');

/** Throws if the zone runs only other versions, as after an upgrade that left this computer's program behind. */
export function checkVersion(version: string, ofMembers: readonly string[]): void {
  if (ofMembers.length > 0 && !ofMembers.includes(version))
    throw refused(
      `The zone runs Skein ${ofMembers[0]}, and this program is ${version}. Name the release for the new machines with --archive.`,
    );
}
