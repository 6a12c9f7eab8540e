// Finds the rules of a host firewall that apply to Services: explicit denials, and the openings of a default denial. Pure.
//
// DNAT comes before the firewall, which therefore never sees a Service's port. So Skein's table repeats these rules,
// and matches them against the address and port that the client asked for.

import { isInPool } from './address-pool.ts';
import { JUMPS_LIMIT, PROTOCOLS, deniesByDefault } from './host-firewall.ts';
import type { Condition, Family, FirewallChain } from './host-firewall.ts';

/** A rule together with the conditions of the jumps that lead to it. The first rule that matches decides. */
export interface FlatRule {
  readonly protocols: readonly string[];
  /** Only about addresses, ports and the incoming interface. */
  readonly conditions: readonly Condition[];
  readonly verdict: 'allow' | 'drop' | 'reject';
}

/** The most rules that are taken from one base chain. */
const RULES_LIMIT = 2_000;

/** ufw sends some ports straight to its default policy, only to keep them out of its log. */
const SKIPS_LOG = /^ufw6?-skip-to-policy-/;

const matchesAll = ({ protocols, conditions }: FlatRule): boolean =>
  conditions.length === 0 && protocols.length === PROTOCOLS.length;

const admits = ({ values, isNegated }: Condition, value: string): boolean =>
  values.includes(value) !== isNegated;

const has = (conditions: readonly Condition[], ...fields: readonly Condition['field'][]): boolean =>
  conditions.some(({ field }) => fields.includes(field));

/** Undefined if no connection from outside matches. */
function flatRule(
  family: Family,
  all: readonly Condition[],
  verdict: FlatRule['verdict'],
): FlatRule | undefined {
  const allAdmit = (field: Condition['field'], value: string): boolean =>
    all.every((one) => one.field !== field || admits(one, value));
  const protocols = PROTOCOLS.filter((protocol) => allAdmit('protocol', protocol));
  const isLoopback = all.some(
    ({ field, values, isNegated }) => field === 'interface' && !isNegated && values.join() === 'lo',
  );
  if (protocols.length === 0 || isLoopback || !allAdmit('family', family)) return undefined;
  const conditions = all.filter(({ field }) => field !== 'protocol' && field !== 'family');
  return { protocols, conditions, verdict };
}

/** Drops the rules after the last denial, which change nothing. */
const upToLastDenial = (rules: readonly FlatRule[]): readonly FlatRule[] =>
  rules.slice(0, rules.findLastIndex(({ verdict }) => verdict !== 'allow') + 1);

/**
 * A denial is explicit if it names a port, or at the input hook an address. Any other denial is a default: see
 * `defaultRulesOf`. Forwarded packets still have their source address, so the firewall applies such rules itself.
 */
export function denialsOf({ family, hook, name, table }: FirewallChain): readonly FlatRule[] {
  const walk = (chain: string, path: readonly Condition[], depth: number): readonly FlatRule[] => {
    if (depth > JUMPS_LIMIT || SKIPS_LOG.test(chain)) return [];
    const found: FlatRule[] = [];
    /** Conditional returns. They are exceptions to the denials that follow them in this chain. */
    let returns: FlatRule[] = [];
    let mayHaveReturned = false;
    for (const { conditions: own, verdict } of table.get(chain) ?? []) {
      mayHaveReturned ||= verdict === 'return';
      if (own === undefined || verdict === undefined) continue;
      const all = [...path, ...own];
      const flat = (as: FlatRule['verdict']): readonly FlatRule[] =>
        [flatRule(family, all, as)].filter((rule) => rule !== undefined);
      let next: readonly FlatRule[] = [];
      if (typeof verdict === 'object') next = walk(verdict.jump, all, depth + 1);
      else if (verdict === 'return') returns.push(...flat('allow'));
      else if (verdict === 'accept') next = flat('allow');
      else if (has(all, 'port') || (hook === 'input' && has(own, 'source', 'destination')))
        next = flat(verdict);
      else if (own.length === 0 && !mayHaveReturned) next = flat('allow');
      if (upToLastDenial(next).length > 0) {
        found.push(...returns);
        returns = [];
      }
      found.push(...next);
      if ((own.length === 0 && typeof verdict === 'string') || found.length >= RULES_LIMIT) break;
    }
    return found.slice(0, RULES_LIMIT);
  };
  const rules = walk(name, [], 0);
  const end = rules.findIndex(matchesAll);
  return upToLastDenial(end < 0 ? rules : rules.slice(0, end));
}

/**
 * The rules of an input chain that denies by default, ending with that denial; none for any other chain. A published port
 * is a port of the machine to its owner, and the forward chain's default is often Docker's.
 */
export function defaultRulesOf(chain: FirewallChain): readonly FlatRule[] {
  const { family, hook, table } = chain;
  if (hook !== 'input' || !deniesByDefault(chain)) return [];
  const walk = (name: string, path: readonly Condition[], depth: number): readonly FlatRule[] => {
    if (depth > JUMPS_LIMIT || SKIPS_LOG.test(name)) return [];
    const found: FlatRule[] = [];
    let mayHaveReturned = false;
    for (const { conditions: own, verdict } of table.get(name) ?? []) {
      mayHaveReturned ||= verdict === 'return';
      if (own === undefined || verdict === undefined) continue;
      const all = [...path, ...own];
      const flat = (as: FlatRule['verdict']): readonly FlatRule[] =>
        [flatRule(family, all, as)].filter((rule) => rule !== undefined);
      if (typeof verdict === 'object') found.push(...walk(verdict.jump, all, depth + 1));
      else if (verdict === 'accept') found.push(...flat('allow'));
      else if (verdict !== 'return' && !mayHaveReturned) found.push(...flat(verdict));
      if ((own.length === 0 && typeof verdict === 'string') || found.length >= RULES_LIMIT) break;
    }
    return found.slice(0, RULES_LIMIT);
  };
  const policy: FlatRule = { protocols: PROTOCOLS, conditions: [], verdict: 'drop' };
  const rules = [...walk(chain.name, [], 0), policy];
  return upToLastDenial(rules.slice(0, rules.findIndex(matchesAll) + 1));
}

/** The nftables set of the further addresses at which this machine publishes ports. */
export const FURTHER_SET = 'further-addresses';

/** The rule, and for a denial that names one of the machine's primary addresses a copy for its further addresses. */
export function withFurtherAddresses(
  rule: FlatRule,
  primary: readonly string[],
): readonly FlatRule[] {
  const named = rule.conditions.filter(({ field }) => field === 'destination');
  const covers = (address: string): boolean =>
    named.every(({ values, isNegated }) => isInPool(values, address) !== isNegated);
  const positive = named.filter(({ isNegated }) => !isNegated);
  if (rule.verdict === 'allow' || positive.length === 0 || !primary.some(covers)) return [rule];
  const further = { field: 'destination', values: [`@${FURTHER_SET}`], isNegated: false } as const;
  const others = rule.conditions.filter((one) => !positive.includes(one));
  return [rule, { ...rule, conditions: [...others, further] }];
}

/** The rule in nft syntax, for a chain of its own. */
export function nftRules(
  family: Family,
  { protocols, conditions, verdict }: FlatRule,
): readonly string[] {
  const matches = conditions.map(({ field, values, isNegated }) => {
    const subject =
      field === 'source'
        ? `${family} saddr`
        : field === 'destination'
          ? `ct original ${family} daddr`
          : field === 'port'
            ? 'ct original proto-dst'
            : 'iifname';
    const texts = field === 'interface' ? values.map((value) => `"${value}"`) : values;
    return `${subject} ${isNegated ? '!= ' : ''}${texts.length > 1 ? `{ ${texts.join(', ')} }` : texts[0]}`;
  });
  const action = { allow: 'return', drop: 'drop', reject: 'goto refuse' }[verdict];
  if (protocols.length === PROTOCOLS.length && !has(conditions, 'port')) {
    return [[...matches, action].join(' ')];
  }
  // nft knows the type of a port only after a match on a single protocol.
  return protocols.map((protocol) => [`meta l4proto ${protocol}`, ...matches, action].join(' '));
}

/** Ports that an explicit rule denies, to all clients or with exceptions. */
export interface DeniedPorts {
  readonly family: string;
  readonly protocol: string;
  readonly first: number;
  readonly last: number;
  readonly isForAll: boolean;
}

export const rangesOf = ({ values }: Condition): readonly { first: number; last: number }[] =>
  values.map((value) => {
    const [first = 0, last = first] = value.split('-').map(Number);
    return { first, last };
  });

export function deniedPorts(chain: FirewallChain): readonly DeniedPorts[] {
  const rules = denialsOf(chain);
  return rules.flatMap(({ protocols, conditions, verdict }, index): readonly DeniedPorts[] => {
    const ports = conditions.find(({ field, isNegated }) => field === 'port' && !isNegated);
    // A port that is denied only to certain clients is open to the rest of the world.
    const namesClients = conditions.some(
      ({ field, isNegated }) => field === 'source' && !isNegated,
    );
    if (verdict === 'allow' || ports === undefined || namesClients) return [];
    const exceptions = rules.slice(0, index).filter((rule) => rule.verdict === 'allow');
    return protocols.flatMap((protocol) =>
      rangesOf(ports).map(({ first, last }) => {
        const mayMatch = (one: Condition): boolean =>
          one.field !== 'port' ||
          one.isNegated ||
          rangesOf(one).some((range) => range.first <= last && first <= range.last);
        const hasException = exceptions.some(
          (rule) => rule.protocols.includes(protocol) && rule.conditions.every(mayMatch),
        );
        const isForAll = conditions.length === 1 && !hasException;
        return { family: chain.family, protocol, first, last, isForAll };
      }),
    );
  });
}
