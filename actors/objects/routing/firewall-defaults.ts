// The published ports that a machine's firewall closes by default, as the machine reports them on its Node. Pure.

import { z } from 'zod';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';
import { grantedTo } from '../access/namespace-grants.ts';
import { defaultRulesOf, rangesOf, type FlatRule } from './firewall-denials.ts';
import { listText, openingRemedy } from './firewall-remedies.ts';
import type { Condition, FirewallChain } from './host-firewall.ts';

export const FIREWALL_ANNOTATION = 'skein.dev/firewall';

/** A firewall with more openings is reported as if it had an exception for any port. */
const OPENINGS_LIMIT = 200;

const summarySchema = z.object({
  kind: z.string(),
  /** One for each input chain that denies by default. A connection must pass all of its family. */
  chains: z.array(
    z.object({
      family: z.string(),
      /** The ports that a rule accepts. */
      openings: z.array(
        z.object({ protocol: z.string(), first: z.int(), last: z.int(), isForAll: z.boolean() }),
      ),
      /** Whether a rule accepts certain clients or interfaces at any port. */
      hasExceptions: z.boolean(),
    }),
  ),
});
type FirewallSummary = z.infer<typeof summarySchema>;

function kindOf({ table, isIptables }: FirewallChain): string {
  const names = [...table.keys()];
  if (names.some((name) => /^ufw6?-user-input$/.test(name))) return 'ufw';
  if (names.some((name) => /INPUT_(ZONES|POLICIES)$/.test(name))) return 'firewalld';
  return isIptables ? 'iptables' : 'nftables';
}

const portsOf = ({ conditions }: FlatRule): Condition | undefined =>
  conditions.find(({ field, isNegated }) => field === 'port' && !isNegated);

function summarizeChain(chain: FirewallChain): FirewallSummary['chains'][number] {
  const accepting = defaultRulesOf(chain).filter(({ verdict }) => verdict === 'allow');
  const openings = accepting.flatMap((rule) => {
    const isForAll = rule.conditions.every(({ field }) => field !== 'source');
    const ports = portsOf(rule);
    const whole = rule.conditions.length === 0 ? [{ first: 0, last: 65_535 }] : [];
    const ranges = ports === undefined ? whole : rangesOf(ports);
    return rule.protocols.flatMap((protocol) =>
      ranges.map((range) => ({ protocol, ...range, isForAll })),
    );
  });
  return {
    family: chain.family,
    openings: openings.slice(0, OPENINGS_LIMIT),
    hasExceptions:
      openings.length > OPENINGS_LIMIT || accepting.some((rule) => portsOf(rule) === undefined),
  };
}

/** The value of the annotation; undefined if no chain denies by default. */
export function summarizeFirewall(firewall: readonly FirewallChain[]): string | undefined {
  const denying = firewall.filter((chain) => defaultRulesOf(chain).length > 0);
  if (denying.length === 0) return undefined;
  return JSON.stringify({ kind: kindOf(denying[0]!), chains: denying.map(summarizeChain) });
}

function summaryOf({ metadata }: Stored<'Node'>): FirewallSummary | undefined {
  const text = metadata.annotations?.[FIREWALL_ANNOTATION];
  if (text === undefined) return undefined;
  try {
    return summarySchema.parse(JSON.parse(text));
  } catch {
    // A user has edited it, and the peer will write it again.
    return undefined;
  }
}

export interface OutsidePort {
  /** `TCP`, `UDP` or `SCTP`. */
  readonly protocol: string;
  readonly port: number;
  readonly families: readonly string[];
}

/** In order of decreasing access. `excepted`: no rule names the port, but some clients may use any. */
const ACCESSES = ['open', 'restricted', 'excepted', 'closed'] as const;
export type DefaultAccess = (typeof ACCESSES)[number];

/** What the default of a node's firewall does to a port, in the family that it leaves most open. */
export function defaultAccess(
  node: Stored<'Node'>,
  { protocol, port, families }: OutsidePort,
): DefaultAccess {
  const chains = summaryOf(node)?.chains ?? [];
  const accessIn = ({ openings, hasExceptions }: (typeof chains)[number]): DefaultAccess => {
    const own = openings.filter(
      (one) => one.protocol === protocol.toLowerCase() && one.first <= port && port <= one.last,
    );
    if (own.length > 0) return own.some(({ isForAll }) => isForAll) ? 'open' : 'restricted';
    return hasExceptions ? 'excepted' : 'closed';
  };
  const byFamily = families.map((family) => {
    const accesses = chains.filter((chain) => chain.family === family).map(accessIn);
    return ACCESSES.findLast((access) => accesses.includes(access)) ?? 'open';
  });
  return ACCESSES.find((access) => byFamily.includes(access)) ?? 'open';
}

/** The nodes whose firewall denies by default, and has no rule for the port. */
export const nodesWithoutRule = (
  nodes: readonly Stored<'Node'>[],
  port: OutsidePort,
): readonly Stored<'Node'>[] =>
  nodes.filter((node) => ['excepted', 'closed'].includes(defaultAccess(node, port)));

/** The rule that opens the port on this node. */
export const openingOn = (node: Stored<'Node'>, { protocol, port }: OutsidePort): string =>
  openingRemedy({ firewall: summaryOf(node) }, [
    { ports: String(port), protocol: protocol.toLowerCase() },
  ]);

/** As the grant `firewall-exceptions` names a port. */
export const exceptionFor = ({ protocol, port }: Omit<OutsidePort, 'families'>): string =>
  `${port}/${protocol.toLowerCase()}`;

export const familiesOf = ({ spec }: Stored<'Service'>): readonly string[] =>
  (spec?.ipFamilies ?? ['IPv4']).map((one) => (one === 'IPv6' ? 'ip6' : 'ip'));

const NAMED_NODES_LIMIT = 5;

export const nodeNames = (nodes: readonly Stored<'Node'>[]): string =>
  listText([
    ...nodes.slice(0, NAMED_NODES_LIMIT).map(({ metadata }) => metadata.name),
    ...(nodes.length > NAMED_NODES_LIMIT ? [`${nodes.length - NAMED_NODES_LIMIT} more`] : []),
  ]);

/** Names the rule that opens each port at which visitors are meant to reach the Service. */
export function closedPortWarnings(
  view: Pick<ObjectView, 'get' | 'list'>,
  service: Stored<'Service'>,
): readonly string[] {
  const { type, ports = [], externalIPs = [] } = service.spec ?? {};
  const isAtOwnPort = type === 'LoadBalancer' || externalIPs.length > 0;
  if (!isAtOwnPort && type !== 'NodePort') return [];
  const { name, namespace } = service.metadata;
  const exceptions = grantedTo(view.get('Namespace', '', namespace), 'firewall-exceptions');
  return ports.flatMap(({ port: own, nodePort, protocol = 'TCP' }) => {
    const port = isAtOwnPort ? own : nodePort;
    if (port === undefined || exceptions.includes(exceptionFor({ protocol, port }))) return [];
    const outside = { protocol, port, families: familiesOf(service) };
    const byRule = Map.groupBy(nodesWithoutRule(view.list('Node'), outside), (node) =>
      openingOn(node, outside),
    );
    return [...byRule].map(
      ([rule, nodes]) =>
        `port ${exceptionFor(outside)} of Service ${name} stays closed, because the firewall of ${nodeNames(nodes)} denies by default. To open it there: ${rule}`,
    );
  });
}
