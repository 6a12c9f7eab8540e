// Chooses another pod range for a zone that is running out of ranges for its nodes. Pure.

import { isPodLink } from '../../../mesh/index.ts';
import { formatCidr, parseCidr, widestRanges } from '../../values/cidr.ts';
import { RANGES_LIMIT } from './network-change.ts';
import { POD_RANGES, type UsedNetwork } from './range-choice.ts';
import { doOverlap, familyOf } from './range-rules.ts';
import { FIRST_NETWORK, type ZoneNetwork } from './zone-network.ts';

const RANGE_BITS = 16;
/** The most networks that one machine advertises, as in `mesh/facts/fact-values.ts`. */
const ADVERTISED_LIMIT = 64;

const blocks = (first: number, from: number, count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => `${first}.${from - index}.0.0/${RANGE_BITS}`);

/** Private ranges first. Docker takes its networks from the start of 172.16.0.0/12, so that part is left out. */
const CANDIDATES = [
  ...new Set([
    ...POD_RANGES.filter((range) => range.startsWith('10.')),
    ...blocks(10, 227, 100),
    ...blocks(172, 30, 11),
    ...POD_RANGES,
    ...blocks(100, 127, 30),
  ]),
];

/**
 * Whether the zone may add pod ranges by itself. Earlier releases did not record whether an administrator chose the
 * range, so there only the default range counts as not chosen.
 */
export const growsPodRanges = ({ growsPods, pods }: ZoneNetwork): boolean =>
  growsPods ??
  pods.filter((range) => familyOf(range) === 'IPv4').join() === FIRST_NETWORK.pods.join();

/** `taken` are the networks and addresses to avoid, in CIDR notation. Undefined if no IPv4 range is free. */
export function nextPodRange(
  { pods, services, pool }: ZoneNetwork,
  taken: readonly string[],
): string | undefined {
  if (pods.length >= RANGES_LIMIT) return undefined;
  const ofPool = pool.flatMap((text) => text.split('-'));
  const used = coarseNetworks([...pods, ...services, ...ofPool, ...taken]);
  return CANDIDATES.find((range) => !used.some((network) => doOverlap(range, network)));
}

/** Rounds IPv4 networks and addresses up to the size of a candidate, which leaves a short list. */
function coarseNetworks(texts: readonly string[]): readonly string[] {
  const rounded = [...new Set(texts)].flatMap((text) => {
    const range = parseCidr(text.includes('/') ? text : `${text}/32`);
    if (range === undefined || familyOf(text) !== 'IPv4') return [];
    return formatCidr({ ...range, bits: Math.min(range.bits, RANGE_BITS) });
  });
  return widestRanges([...new Set(rounded)]);
}

/** The networks of a machine that rule out a candidate, for its peer to advertise. */
export const networksToAvoid = (used: readonly UsedNetwork[]): readonly string[] =>
  coarseNetworks(used.filter(({ at }) => !isPodLink(at)).map(({ network }) => network))
    .filter((network) => CANDIDATES.some((range) => doOverlap(range, network)))
    .slice(0, ADVERTISED_LIMIT);
