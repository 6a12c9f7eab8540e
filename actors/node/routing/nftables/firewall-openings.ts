// Lets pod traffic through a host firewall that denies by default, and applies the firewall's rules to published ports. Pure.
//
//   Skein's table marks its own packets -> the firewall's rules -> one rule accepts the mark -> Skein's table clears it
//
// An `accept` in Skein's own table does not override a drop in another table. So the accepting rule goes into the chains
// of iptables, after the administrator's rules but before a final deny-all rule. The mark exists only between these
// steps, so it never affects policy routing.

import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import { REPLICATION_PORTS } from '../../../objects/storage/volume-replicas.ts';
import { portsOf } from '../pod-network/overlay-links.ts';
import { familyOf } from '../services/frontends.ts';
import {
  denialsOf,
  FURTHER_SET,
  nftRules,
  withFurtherAddresses,
  defaultRulesOf,
  type FlatRule,
} from '../../../objects/routing/firewall-denials.ts';
import {
  catchAllOf,
  deniesByDefault,
  IPTABLES,
  OWN_TRAFFIC_MARK,
  WAIT,
} from '../../../objects/routing/host-firewall.ts';
import type { FirewallChain } from '../../../objects/routing/host-firewall.ts';
import type { Family, RuleSection, RulesetChange } from './ruleset.ts';

/** The comment marks these rules as Skein's, and lets `doctor` check that they exist. */
const OURS = '-m comment --comment skein -j ACCEPT';

const OTHER_MARKS = '0xffffefff';

export type FirewallSettings = Pick<ZoneNetwork, 'pods' | 'podPort' | 'trustsLan'> & {
  /** The machine's internal and public addresses. */
  readonly primaryAddresses?: readonly string[];
  /** The published ports that pass a default denial without a rule. Default: none. */
  readonly exceptions?: 'all' | readonly { readonly protocol: string; readonly port: number }[];
};

/** Packets of the zone's pods and machines. A source address proves that only on a trusted LAN, or with another CNI. */
const fromInside = (family: Family, then: string): readonly string[] =>
  [
    'iifname "skein-*"',
    `iifname "veth*" ${family} saddr @own-pods`,
    `${family} saddr @firewall-lan-pods`,
    `${family} saddr @firewall-pods ${family} saddr != @all-pods`,
    `${family} saddr @pods-here ${family} saddr != @all-pods`,
  ].map((condition) => `${condition} goto ${then}`);

export const firewallRuleSection: RuleSection = {
  sets: (family) => {
    const addresses = `type ${family === 'ip' ? 'ipv4_addr' : 'ipv6_addr'};`;
    const ranges = `${addresses} flags interval;`;
    return {
      // All addresses if the machine has a firewall. Otherwise it is empty, and packets skip this section.
      'set firewalled': ranges,
      'set firewall-pods': ranges,
      'set firewall-lan-pods': ranges,
      [`set ${FURTHER_SET}`]: addresses,
      'set firewall-probe-port': 'type inet_service;',
      'map firewall-denials': 'type ct_state : verdict;',
    };
  },
  chains: (family) => {
    const endpoint = `ct reply ${family} saddr`;
    return {
      'firewall-admit': [`meta mark set meta mark | ${OWN_TRAFFIC_MARK}`],
      'firewall-forward': [
        ...fromInside(family, 'firewall-admit'),
        `${family} daddr @firewall-pods ct state established,related goto firewall-admit`,
        // On a trusted LAN, other machines send to pods from their own addresses.
        `${family} saddr @members ${family} daddr @firewall-lan-pods goto firewall-admit`,
        'ct status dnat goto firewall-dnat',
      ],
      'firewall-input': [
        'iifname "lo" goto firewall-inside',
        `iifname "skein-wire" ${family} saddr @wired-replicas tcp dport ${REPLICATION_PORTS} goto firewall-admit`,
        ...fromInside(family, 'firewall-inside'),
        'ct status dnat goto firewall-dnat',
      ],
      'firewall-inside': [
        'ct status dnat goto firewall-admit',
        // Userspace proxy listeners and DNS.
        `${family} daddr @service-ranges goto firewall-admit`,
        // While a peer is down, its machine sends DNS queries to others, and they probe whether it is up.
        'meta l4proto { tcp, udp } th dport 53 goto firewall-admit',
        'tcp dport @firewall-probe-port goto firewall-admit',
      ],
      // Neither a cluster IP that a neighbour routes here, nor a port that another program publishes, is let through.
      'firewall-dnat': [
        `ct original ${family} daddr @service-ranges return`,
        ...['firewall-pods', 'service-ranges', 'strangers'].map(
          (set) => `${endpoint} @${set} goto firewall-service`,
        ),
        `${endpoint} . ${endpoint} @itself goto firewall-service`,
      ],
      'firewall-service': ['ct state vmap @firewall-denials', 'goto firewall-admit'],
    };
  },
  hooks: (family) => {
    const gate = `${family} daddr @firewalled`;
    const clear = [`${gate} meta mark set meta mark & ${OTHER_MARKS}`];
    return {
      'before-pass': [`${gate} jump firewall-forward`],
      'before-machine': [`${gate} jump firewall-input`],
      pass: clear,
      machine: clear,
    };
  },
};

type Addition = Extract<RulesetChange, { readonly type: 'element' | 'chain' }>;
export type FirewallContent = readonly Addition[];

/** The rules of each chain that denies by default, after those that let the exceptions pass. */
function defaultsOf(
  chains: readonly FirewallChain[],
  exceptions: NonNullable<FirewallSettings['exceptions']>,
): readonly (readonly FlatRule[])[] {
  if (exceptions === 'all') return [];
  const passing = exceptions.map(({ protocol, port }): FlatRule => ({
    protocols: [protocol.toLowerCase()],
    conditions: [{ field: 'port', values: [String(port)], isNegated: false }],
    verdict: 'allow',
  }));
  return chains
    .map(defaultRulesOf)
    .filter((rules) => rules.length > 0)
    .map((rules) => [...passing, ...rules]);
}

/** The elements and chains that Skein's table of this family needs for this firewall. */
export function firewallContent(
  family: Family,
  firewall: readonly FirewallChain[],
  { pods, podPort, trustsLan, primaryAddresses = [], exceptions = [] }: FirewallSettings,
): readonly Addition[] {
  const chains = firewall.filter((chain) => chain.family === family);
  // A connection must pass each base chain, so each has a chain of its own, from which an exception returns.
  const explicit = chains.map((chain) =>
    denialsOf(chain).flatMap((rule) => withFurtherAddresses(rule, primaryAddresses)),
  );
  const denials = [...explicit, ...defaultsOf(chains, exceptions)]
    .map((rules) => rules.flatMap((rule) => nftRules(family, rule)))
    .filter((rules) => rules.length > 0)
    .map((rules, index) => ({ type: 'chain', name: `firewall-denials-${index}`, rules }) as const);
  if (denials.length === 0 && !chains.some(deniesByDefault)) return [];
  const ranges = pods.filter((range) => familyOf(range) === family);
  const elements = (set: string, keys: readonly string[]): readonly Addition[] =>
    keys.map((key) => ({ type: 'element', in: set, key }));
  return [
    ...denials,
    { type: 'chain', name: 'firewall-denials', rules: denials.map(({ name }) => `jump ${name}`) },
    { type: 'element', in: 'firewall-denials', key: 'new', value: 'jump firewall-denials' },
    ...elements('firewalled', [family === 'ip' ? '0.0.0.0/0' : '::/0']),
    ...elements('firewall-pods', ranges),
    ...elements('firewall-lan-pods', trustsLan ? ranges : []),
    ...elements('firewall-probe-port', [String(portsOf(podPort).probes)]),
  ];
}

/** The changes from one result of `firewallContent` to the next. */
export function contentChanges(
  old: readonly Addition[],
  next: readonly Addition[],
): readonly RulesetChange[] {
  const nameOf = (one: Addition): string =>
    one.type === 'chain' ? one.name : `${one.in} ${one.key}`;
  const wanted = new Set(next.map(nameOf));
  const removals = old
    .filter((one) => !wanted.has(nameOf(one)))
    .map((one): RulesetChange =>
      one.type === 'chain'
        ? { type: 'no-chain', name: one.name }
        : { type: 'no-element', in: one.in, key: one.key },
    );
  return [...next, ...removals.toReversed()];
}

/**
 * The iptables commands that put Skein's rules in their place in a chain; none if they are there. `keepsOld` leaves the
 * rules of earlier releases and settings, which are needed until Skein's table marks packets.
 */
export function openingCommands(
  chain: FirewallChain,
  { pods, podPort }: FirewallSettings,
  keepsOld: boolean,
): readonly string[] {
  if (!chain.isIptables) return [];
  const { family, hook, name, table } = chain;
  const { wire, probes } = portsOf(podPort);
  const needed = [
    ...(pods.some((range) => familyOf(range) === family)
      ? [`-m mark --mark ${OWN_TRAFFIC_MARK}/${OWN_TRAFFIC_MARK}`]
      : []),
    // Overlay traffic between machines, in either family. The peer's own rules decide which senders it trusts.
    ...(hook === 'input' ? [`-p udp -m udp --dport ${wire}:${probes}`] : []),
  ];
  const wanted = deniesByDefault(chain) ? needed.map((rule) => `${rule} ${OURS}`) : [];
  const rules = (table.get(name) ?? []).map(({ text = '' }) => text);
  const catchAll = catchAllOf(chain);
  const end = catchAll < 0 ? rules.length : catchAll;
  const start = rules.slice(0, end).findLastIndex((rule) => !rule.endsWith(OURS)) + 1;
  const stays = (rule: string, index: number): boolean =>
    !rule.endsWith(OURS) || (wanted.includes(rule) ? start <= index && index < end : keepsOld);
  const missing = wanted.filter((rule) => !rules.slice(start, end).includes(rule));
  const position = rules.slice(0, end).filter(stays).length + 1;
  const call = `${IPTABLES[family]} ${WAIT}`;
  return [
    ...rules
      .filter((rule, index) => !stays(rule, index) && /^[\w ,./:-]+$/.test(rule))
      .map((rule) => `${call} -D ${name} ${rule}`),
    ...missing.map((rule) => `${call} -I ${name} ${position} ${rule}`),
  ];
}

/** Removes all of Skein's firewall rules, including those of earlier releases. */
export const REMOVE_FIREWALL_RULES = Object.values(IPTABLES)
  .map((program) => {
    const call = `${program} ${WAIT}`;
    return `command -v ${program} >/dev/null && ${call} -S | sed -n '/ ${OURS}$/s/^-A/${call} -D/p' | sh`;
  })
  .join('; ');
