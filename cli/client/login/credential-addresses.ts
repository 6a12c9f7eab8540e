// Warns when a credential for CI, which cannot be rewritten, is about to lose its last address. Pure.

import { CREDENTIAL_VARIABLE } from '../kubeconfig/credential-variable.ts';
import { directServers, type AddressBook } from './address-book.ts';
import type { NamedVisit } from './zone-search.ts';
import { warningLine } from '../../shell/warnings.ts';

export function expiringAddressesWarning(
  { zones }: AddressBook,
  { zone, directory, access }: NamedVisit,
): string | undefined {
  if (directory?.isComplete !== true) return undefined;
  const servers = zones.flatMap((known) => [known.server, ...directServers(known)]);
  const alive = directory.peers.filter(({ isAlive }) => isAlive);
  const isNamed = (name: string): boolean =>
    zones.some(({ peers }) =>
      peers.some((peer) => peer.name === name && peer.server === access.server),
    );
  const usable = alive.filter(
    ({ name, server = '', internalServer = '' }) =>
      servers.includes(server) || servers.includes(internalServer) || isNamed(name),
  );
  const working = directory.otherZones.filter(({ isWorking }) => isWorking);
  const usableZones = working.filter(({ name }) => zones.some((known) => known.name === name));
  // Without any match, the address is that of a load balancer or of another zone's machine.
  if (usable.length !== 1 || usableZones.length > 0 || alive.length + working.length < 2)
    return undefined;
  return warningLine(
    'stale-addresses',
    `${CREDENTIAL_VARIABLE} has the address of only one running machine, ${usable[0]!.name} of zone ${zone}, and stops working without it. ` +
      'Replace it with a new one from `skein credential create`.',
  ).trimEnd();
}
