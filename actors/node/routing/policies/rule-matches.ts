// Compiles one rule of a policy into nftables matches. Pure.
//
// All pod selectors of a rule share one set, and so do its node selectors, its CIDRs and its named ports. So a rule
// becomes at most 3 x 4 kernel rules, however many peers and ports it lists.

import { createHash } from 'node:crypto';
import {
  addressOfNumber,
  differenceOf,
  intervalOf,
  unionOf,
  type Interval,
} from '../../../values/address-intervals.ts';
import { formatAddress, type Cidr } from '../../../values/cidr.ts';
import type { Selector } from '../../../kinds/values/label-selectors.ts';
import type { Family } from '../nftables/ruleset.ts';
import { LAST_PORT } from './network-policy-rules.ts';
import type {
  Direction,
  RulePeer,
  PodSelection,
  PortMatch,
  TrafficRule,
} from './traffic-policy.ts';

/**
 * An nftables set with the addresses of the pods that any of the selectors matches; with `ports`, the set holds those
 * pods' named ports.
 */
export interface PodSet {
  readonly name: string;
  readonly choices: readonly PodSelection[];
  /** The named ports, as keys made by `namedPortKey`. */
  readonly ports?: ReadonlySet<string>;
  /** Whether the set also holds the addresses of all ingress proxies. */
  readonly hasProxies?: boolean;
}

/** Rules with the same selectors share a set. */
export type AddressSet = PodSet | { readonly name: string; readonly nodes: readonly Selector[] };

/** A kernel rule without its verdict. An empty text matches every packet. */
export interface Match {
  readonly text: string;
  readonly sets: readonly AddressSet[];
}

/** A name that depends only on the content, so that identical chains and sets are shared. */
export const contentName = (prefix: string, content: unknown): string =>
  `${prefix}-${createHash('sha256').update(JSON.stringify(content)).digest('hex').slice(0, 20)}`;

/** Without a protocol, the name matches in every protocol. */
export const namedPortKey = (name: string, protocol = ''): string => `${protocol}/${name}`;

const ALL_PODS: PodSelection = { namespaces: [], pods: [] };
const ANY: Match = { text: '', sets: [] };

/**
 * Compiles a rule into nftables matches; a packet matches the rule if it satisfies any of them. `covers` are the pods
 * that the rule's policy selects.
 */
export function matchesOf(
  { ends, ports }: TrafficRule,
  direction: Direction,
  family: Family,
  covers: PodSelection,
): readonly Match[] {
  const field = `${family} ${direction === 'in' ? 'saddr' : 'daddr'}`;
  return (ends === 'all' ? [ANY] : peerMatches(ends, family, field)).flatMap((peer) => {
    const [set] = peer.sets;
    const selected = set !== undefined && 'choices' in set ? set.choices : [ALL_PODS];
    const servers = direction === 'in' ? [covers] : selected;
    return (ports === 'all' ? [ANY] : portMatches(ports, family, servers)).map((port) => ({
      text: `${peer.text} ${port.text}`.trim(),
      sets: [...peer.sets, ...port.sets],
    }));
  });
}

function peerMatches(ends: readonly RulePeer[], family: Family, field: string): readonly Match[] {
  const choices = ends.flatMap((end) => (end.type === 'pods' ? [end.choice] : []));
  const nodes = ends.flatMap((end) => (end.type === 'machines' ? [end.nodes] : []));
  const hasProxies = ends.some(({ type }) => type === 'proxy');
  const name = contentName(hasProxies ? 'pods-proxies' : 'pods', choices);
  const sets: readonly AddressSet[] = [
    ...(choices.length === 0 ? [] : [{ name, choices, hasProxies }]),
    ...(nodes.length === 0 ? [] : [{ name: contentName('nodes', nodes), nodes }]),
  ];
  return [
    ...sets.map((set) => ({ text: `${field} @${set.name}`, sets: [set] })),
    ...rangeMatches(ends, family, field),
  ];
}

function rangeMatches(ends: readonly RulePeer[], family: Family, field: string): readonly Match[] {
  const bytes = family === 'ip' ? 4 : 16;
  const isOfFamily = ({ address }: Cidr): boolean => address.toByteArray().length === bytes;
  const intervals = unionOf(
    ends.flatMap((end) =>
      end.type === 'range' && isOfFamily(end.range)
        ? differenceOf(intervalOf(end.range), end.except.filter(isOfFamily).map(intervalOf))
        : [],
    ),
  );
  const [lowest] = intervals;
  if (lowest === undefined) return [];
  if (lowest.first === 0n && lowest.last === (1n << BigInt(bytes * 8)) - 1n) return [ANY];
  const format = (value: bigint): string => formatAddress(addressOfNumber(value, bytes));
  return [{ text: `${field} ${anyOf(intervals, format)}`, sets: [] }];
}

function portMatches(
  ports: readonly PortMatch[],
  family: Family,
  servers: readonly PodSelection[],
): readonly Match[] {
  const numbered = (['TCP', 'UDP', 'SCTP'] as const).flatMap((protocol): readonly Match[] => {
    const intervals = unionOf(
      ports.flatMap((port) =>
        'first' in port && port.protocol === protocol
          ? [{ first: BigInt(port.first), last: BigInt(port.last) }]
          : [],
      ),
    );
    const [lowest] = intervals;
    if (lowest === undefined) return [];
    const name = protocol.toLowerCase();
    const isEvery = lowest.first <= 1 && Number(lowest.last) === LAST_PORT;
    const text = isEvery ? `meta l4proto ${name}` : `${name} dport ${anyOf(intervals, String)}`;
    return [{ text, sets: [] }];
  });
  const keys = ports.flatMap((port) =>
    'name' in port ? [namedPortKey(port.name, port.protocol)] : [],
  );
  if (keys.length === 0) return numbered;
  const name = contentName('ports', [servers, keys]);
  const set: PodSet = { name, choices: servers, ports: new Set(keys) };
  return [...numbered, { text: `${family} daddr . meta l4proto . th dport @${name}`, sets: [set] }];
}

/** The kernel refuses intervals that overlap. */
function anyOf(intervals: readonly Interval[], format: (value: bigint) => string): string {
  const texts = intervals.map(({ first, last }) =>
    first === last ? format(first) : `${format(first)}-${format(last)}`,
  );
  return texts.length === 1 ? texts[0]! : `{ ${texts.join(', ')} }`;
}
