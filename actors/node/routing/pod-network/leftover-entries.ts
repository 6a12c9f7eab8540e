// What an earlier life of this peer left in the kernel, so that it goes when it is no longer wanted. Pure.

import type { LinkEntries, LinkEntry } from './network-links.ts';
import { ROUTE_PROTOCOL } from './route-plan.ts';
import type { PodLink, PodWay } from './route-plan.ts';

const FRAME_LINKS = 'skein-mesh skein-lan';

/** Prints our routes, the keys of other machines, and where frames for them go. */
export const LOOK_FOR_ENTRIES = [
  `ip route show proto ${ROUTE_PROTOCOL}`,
  `ip -6 route show proto ${ROUTE_PROTOCOL}`,
  'wg show skein-wire peers',
  `for link in ${FRAME_LINKS}; do ${[
    'bridge fdb show dev $link | sed "s/^/place $link /"',
    'ip neigh show dev $link nud permanent | sed "s/^/neighbour $link /"',
    'ip -6 neigh show dev $link nud permanent | sed "s/^/neighbour $link /"',
  ].join('; ')}; done`,
].join('; ');

/** Under the names that the plan gives them. What they say exactly is not known, so they are written once more. */
export const entriesLeft = (printed: string): LinkEntries =>
  new Map(
    printed.split('\n').flatMap((line): (readonly [string, LinkEntry])[] => {
      const [name, drop] = entryOf(line.trim().split(/\s+/));
      return name === '' ? [] : [[name, { put: '', drop }]];
    }),
  );

/** The name of the entry that a printed line shows, and the command that removes it. */
export function entryOf([first = '', ...more]: readonly string[]): readonly [string, string] {
  const [second = '', third = '', , fourth = ''] = more;
  const route = `proto ${ROUTE_PROTOCOL}`;
  if (first === 'place') {
    return [`place ${third} ${second}`, `bridge fdb del ${third} dev ${second} dst ${fourth} self`];
  }
  if (first === 'neighbour') {
    return [`neighbour ${third} ${second}`, `ip neigh del ${third} dev ${second}`];
  }
  if (first === 'unreachable') {
    return [`nowhere ${second}`, `ip route del ${first} ${second} ${route}`];
  }
  if (first.endsWith('=')) return [`wire ${first}`, `wg set skein-wire peer ${first} remove`];
  return first === '' ? ['', ''] : [`route ${first}`, `ip route del ${first} ${route}`];
}

/** The ways that do without the peers at both ends, by the pod range that they lead to. */
export const waysLeft = (printed: string, links: readonly PodLink[]): ReadonlyMap<string, PodWay> =>
  new Map(
    printed.split('\n').flatMap((line): (readonly [string, PodWay])[] => {
      const [, range = '', dev = '', mtu] =
        /^(\S+\/\d+) .*\bdev (\S+) .*\bmtu (\d+)/.exec(line) ?? [];
      const isPlain = range !== '' && links.includes('skein-lan') && !dev.startsWith('skein-');
      const own = links.find((one) => one === dev && one !== 'skein-mesh');
      const link = isPlain ? 'plain' : own;
      return link === undefined ? [] : [[range, { link, mtu: Number(mtu) }]];
    }),
  );

/** Of an earlier life, the entries to keep until all machines were heard of: their pods may talk all the time. */
export const stillUnheard = (entries: LinkEntries, ranges: readonly string[]): LinkEntries =>
  new Map(
    [...entries].filter(
      ([name, { put }]) =>
        put === '' &&
        ranges.length > 0 &&
        (/^(wire|place|neighbour) /.test(name) || ranges.includes(name.replace('route ', ''))),
    ),
  );

/** Removes all of the network of pods from a machine. Any of it may be missing. */
export const REMOVE_ALL: readonly string[] = [
  `ip route flush proto ${ROUTE_PROTOCOL} 2>/dev/null`,
  `ip -6 route flush proto ${ROUTE_PROTOCOL} 2>/dev/null`,
  ...['skein-wire', 'skein-lan', 'skein-mesh', 'skein-post'].map(
    (link) => `ip link del ${link} 2>/dev/null`,
  ),
];
