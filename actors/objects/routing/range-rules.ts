// Validates a zone's Service and pod CIDR ranges. Pure.

import { cidrContains, formatCidr, parseCidr } from '../../values/cidr.ts';
import type { ZoneNetwork } from './zone-network.ts';

/** The ranges of a zone. */
export type Ranges = Pick<ZoneNetwork, 'services' | 'pods'>;

/** The ranges of a new zone, and whether it may add pod ranges. */
export type FirstRanges = Ranges & Pick<ZoneNetwork, 'growsPods'>;

/** As in `ipFamilies` of a Service. */
export type IpFamily = 'IPv4' | 'IPv6';

export const familyOf = (address: string): IpFamily => (address.includes(':') ? 'IPv6' : 'IPv4');

/** The prefix length of each node's pod range. */
export const NODE_BITS: Readonly<Record<IpFamily, number>> = { IPv4: 24, IPv6: 64 };

/** The shortest and longest prefix length. Larger Service ranges would hold more addresses than could ever be used. */
const SIZES: Readonly<Record<keyof Ranges, Readonly<Record<IpFamily, readonly [number, number]>>>> =
  {
    services: { IPv4: [12, 24], IPv6: [108, 120] },
    pods: { IPv4: [8, NODE_BITS.IPv4], IPv6: [32, NODE_BITS.IPv6] },
  };

/** Whether `outer` contains all of the range or address `inner`. */
export function contains(outer: string, inner: string): boolean {
  const whole = parseCidr(outer);
  const part = parseCidr(inner);
  return whole !== undefined && part !== undefined && cidrContains(whole, part);
}

export const doOverlap = (one: string, other: string): boolean =>
  contains(one, other) || contains(other, one);

/** Why one range is invalid, as a message that names the range. */
function oneProblem(of: keyof Ranges, text: string): string | undefined {
  const range = parseCidr(text);
  if (range === undefined) return `${text} is not a CIDR range such as 10.96.0.0/12`;
  const [least, most] = SIZES[of][familyOf(text)];
  if (range.bits < least || range.bits > most) {
    return `${text} for ${of} must have a prefix from /${least} to /${most}`;
  }
  const plain = formatCidr(range);
  return plain === text ? undefined : `${text} has host bits set: write ${plain}`;
}

/** Returns what is wrong with the ranges of a zone, as a sentence that says what to do; undefined if nothing is. */
export function rangeProblem(
  { services, pods }: Ranges,
  asked: readonly IpFamily[] = services.map(familyOf),
): string | undefined {
  for (const [of, ranges] of Object.entries({ services, pods })) {
    for (const range of ranges) {
      const problem = oneProblem(of as keyof Ranges, range);
      if (problem !== undefined) return problem;
    }
  }
  const families = services.map(familyOf);
  if (families.length === 0 || new Set(families).size < families.length) {
    return `services need one range, or one of each family, and not ${services.join(' and ')}`;
  }
  if (families.join() !== asked.join()) {
    return `the ranges of services are ${families.join(', ')}, and ${asked.join(', ')} was asked for: name ranges of the same families in the same order`;
  }
  const ofPods = [...new Set(pods.map(familyOf))];
  if (ofPods.join() !== families.join()) {
    return `pods need ranges of the same families as services, in the same order: ${families.join(', ')}`;
  }
  const all = [...services, ...pods];
  for (const [index, range] of all.entries()) {
    const other = all.slice(index + 1).find((next) => doOverlap(range, next));
    if (other !== undefined) return `${range} and ${other} overlap`;
  }
  return undefined;
}
