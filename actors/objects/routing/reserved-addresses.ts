// The addresses that a machine knows to be reserved in its subnets: routers, and each subnet's first and last address.
// Pure.

import {
  addressAt,
  firstAddress,
  formatAddress,
  parseAddress,
  parseCidr,
} from '../../values/cidr.ts';
import type { ObjectView } from '../objects.ts';
import { isPodLink } from '../../../mesh/index.ts';
import type { UsedNetwork } from './range-choice.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** The Node annotation with the reserved addresses that its peer saw at startup, separated by commas. */
export const RESERVED_KEY = 'skein.dev/reserved-addresses';
/** The maximum number of reserved addresses per machine. A machine normally has a handful. */
const RESERVED_LIMIT = 256;

/** In IPv4, the last address is the broadcast address. The smallest subnets reserve no addresses. */
function endsOf(network: string): readonly string[] {
  const range = parseCidr(network)!;
  const hostBits = range.address.toByteArray().length * 8 - range.bits;
  if (hostBits < 2 || range.bits === 0) return [];
  const first = formatAddress(firstAddress(range));
  return first.includes(':')
    ? [first]
    : [first, formatAddress(addressAt(range, 2 ** hostBits - 1))];
}

export function reservedIn(used: readonly UsedNetwork[]): readonly string[] {
  const found = used
    .filter(({ at }) => !isPodLink(at) && at !== 'lo')
    .flatMap(({ network, isRouter }) =>
      isRouter === true ? [network.split('/')[0]!] : endsOf(network),
    );
  return [...new Set(found)].slice(0, RESERVED_LIMIT);
}

const reservedBy = ({ metadata }: Stored<'Node'>): readonly string[] =>
  (metadata.annotations?.[RESERVED_KEY] ?? '')
    .split(',')
    .flatMap((text) => parseAddress(text) ?? [])
    .map(formatAddress);

/** The reserved addresses of all machines. No Service may use one as an external IP. */
export const reservedAddresses = (view: Pick<ObjectView, 'list'>): ReadonlySet<string> =>
  new Set(view.list('Node').flatMap(reservedBy));

/** Maps each address that no Service may use to the reason, such as `is the address of peer-1`. */
export const takenByMachines = (view: Pick<ObjectView, 'list'>): ReadonlyMap<string, string> =>
  new Map(
    view.list('Node').flatMap((node) => {
      const name = node.metadata.name;
      const why = `is a router of ${name}, or the first or last address of its network`;
      return [
        ...reservedBy(node).map((address) => [address, why] as const),
        ...(node.status?.addresses ?? []).map(
          ({ address }) => [address, `is the address of ${name}`] as const,
        ),
      ];
    }),
  );
