// The nftables elements and chains that DNAT one frontend of a Service to its endpoints. Pure.
//
//   services:      ADDRESS . tcp . PORT -> goto tcp-3         one of three, at random
//   tcp-backends:  ADDRESS . PORT . 0 -> POD . PORT           and so for 1 and 2
//
// A frontend for all ports has the same elements without PORT, in `virtual-ips` and `any-tcp-backends`.

import type { EndpointSelectionMode, Family, RulesetChange } from '../nftables/ruleset.ts';
import { ANY_PORT } from '../route-table.ts';
import { targetsOf, textOf, type TargetAddress, type Target } from './frontend-targets.ts';
import { familyOf, type Frontend } from './frontends.ts';
import { ENDPOINTS_LIMIT, slotKeys, slotsFor } from './slot-keys.ts';
import { affinitySelection } from './session-affinity.ts';

export type RuleObject = Extract<RulesetChange, { type: 'element' | 'chain' | 'set' }>;

export interface FrontendRules {
  readonly kept: readonly RuleObject[];
  readonly frontend: Pick<Frontend, 'address' | 'port' | 'protocol'>;
  /** The frontend's endpoints as `ADDRESS PORT`, used to find conntrack entries that point elsewhere. */
  readonly targets: ReadonlySet<string>;
}

/** Prefixes the name of a frontend that is only for local pods and host processes. */
export const NEAR = 'near ';

/** A unique name. */
export const frontendKey = ({ address, protocol, port, isNear }: Frontend): string =>
  `${isNear ? NEAR : ''}${address} . ${protocol.toLowerCase()} . ${port}`;

/**
 * `front` is the userspace proxy listener for the frontend, if one is open, and `of` is the frontend's owner. Undefined
 * if there is nothing to route to.
 */
export function frontendRules(
  frontend: Frontend,
  listener: TargetAddress | undefined,
  of?: string,
  choosing: EndpointSelectionMode = 'numbers',
): FrontendRules | undefined {
  const family = familyOf(frontend.address);
  const targets = targetsOf(frontend, family, listener).slice(0, ENDPOINTS_LIMIT);
  if (targets.length === 0) return undefined;
  const { address, port, isNear, isSticky, staySeconds: seconds, sources } = frontend;
  const protocol = frontend.protocol.toLowerCase();
  // Other frontends may need the same chains and addresses.
  const owned = of === undefined ? {} : { of };
  const { chain, kept } = isSticky
    ? affinitySelection(targets, { family, protocol, of: of ?? frontendKey(frontend), seconds })
    : randomSelection(frontend, targets, choosing, owned);
  const guard = guardOf(family, chain, frontend);
  const allowed = sources.filter((source) => familyOf(source) === family);
  const [map, key] =
    port === ANY_PORT
      ? ['virtual-ips', `${address} . ${protocol}`]
      : [isNear ? 'near-services' : 'services', `${address} . ${protocol} . ${port}`];
  const unique = [...new Map(targets.map((target) => [target.address, target])).values()];
  return {
    frontend,
    targets: new Set(targets.map(textOf)),
    kept: [
      ...kept,
      ...(guard === undefined ? [] : [guard]),
      {
        type: 'element',
        in: map,
        key,
        value: `goto ${guard?.name ?? chain}`,
        ...owned,
      },
      ...allowed.map((source): RuleObject => ({
        type: 'element',
        in: `${protocol}-sources`,
        key: `${address} . ${port} . ${source}`,
        ...owned,
      })),
      // With one endpoint, or with session affinity, a retry would reach the same endpoint, so a prompt refusal is
      // better.
      ...(frontend.isRetried === true && unique.length > 1 && !isSticky && choosing === 'numbers'
        ? [{ type: 'element', in: 'retried', key: address } as const]
        : []),
      ...unique.flatMap(({ address: at, among }): RuleObject[] => {
        if (among === undefined) return [];
        return [{ type: 'element', in: among, key: among === 'itself' ? `${at} . ${at}` : at }];
      }),
    ],
  };
}

/** Random selection. One chain serves all frontends with the same number of endpoints, which are elements of a map. */
function randomSelection(
  { address, port, protocol: name, isNear }: Frontend,
  targets: readonly Target[],
  choosing: EndpointSelectionMode,
  owned: { readonly of?: string },
): { readonly chain: string; readonly kept: readonly RuleObject[] } {
  const family = familyOf(address);
  const protocol = name.toLowerCase();
  const isOne = new Set(targets.map(textOf)).size === 1;
  const count = isOne ? 1 : slotsFor(targets.length, choosing);
  const { map: backends, lookup, keyOf } = slotKeys(choosing, protocol, { count, isNear });
  const prefix = port === ANY_PORT ? 'any-' : '';
  const withPort = (host: string, at: number | string): string =>
    port === ANY_PORT ? host : `${host} . ${at}`;
  const map = `${prefix}${backends}`;
  const chain = `${isNear ? 'near-' : ''}${prefix}${protocol}-${count}`;
  const destination = withPort(`${family} daddr`, `${protocol} dport`);
  const rule = `dnat ${family} to ${destination} . ${lookup} map @${map}`;
  const slots = Array.from({ length: count }, (_, slot): RuleObject => {
    const target = targets[slot % targets.length]!;
    const key = `${withPort(address, port)} . ${keyOf(slot)}`;
    return {
      type: 'element',
      in: map,
      key,
      value: withPort(target.address, target.port),
      ...owned,
    };
  });
  return { chain, kept: [{ type: 'chain', name: chain, rules: [rule] }, ...slots] };
}

/** Restricts a chain to clients from certain source ranges, or to packets addressed to this machine. */
function guardOf(
  family: Family,
  chain: string,
  { sources, isNamed, protocol: name }: Frontend,
): Extract<RuleObject, { type: 'chain' }> | undefined {
  if (isNamed === true) {
    const rules = [`fib daddr type local goto ${chain}`];
    return { type: 'chain', name: `here-${chain}`, rules };
  }
  if (sources.length === 0) return undefined;
  const protocol = name.toLowerCase();
  const source = `${family} daddr . ${protocol} dport . ${family} saddr`;
  const rules = [`${source} @${protocol}-sources goto ${chain}`, 'drop'];
  return { type: 'chain', name: `only-${chain}`, rules };
}
