// Decides what `skein machines add` does with each machine, and at which addresses they find each other. Pure.

import { isIP } from 'node:net';
import type { HostPort } from '../../mesh/index.ts';
import { refused } from '../shell/failure.ts';
import type { Inspected } from './inspection.ts';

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
const nameOf = ({ hostname, peer }: Inspected): string =>
  peer?.name ?? hostname.toLowerCase().split('.')[0]!;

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
