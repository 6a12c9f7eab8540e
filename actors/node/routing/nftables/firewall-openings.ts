// iptables commands that allow pod and Service traffic where the host firewall denies by default, by chain policy or a
// final rule. Pure.
//
// An `accept` in Skein's own table does not override a drop in another table. So these rules go into the firewall's
// chains, at the end but before a final deny-all rule. Whatever administrators deny with their own rules stays denied.

import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import { portsOf } from '../pod-network/overlay-links.ts';
import { familyOf } from '../services/frontends.ts';

/** The comment marks these rules as Skein's, and lets `doctor` check that they exist. */
const OURS = '-m comment --comment skein -j ACCEPT';

export type FirewallSettings = Pick<ZoneNetwork, 'services' | 'pods' | 'podPort'>;

const PROGRAMS = { ip: 'iptables', ip6: 'ip6tables' } as const;

/** Seconds to wait for the iptables lock. A program that hangs while holding it must not block ours forever. */
const WAIT = '-w 5';

/** Idempotent, and only reads if nothing is missing. Prints the name of each chain to which it adds a rule. */
export const openFirewall = (network: FirewallSettings): string =>
  (['ip', 'ip6'] as const)
    .filter((family) => network.pods.some((range) => familyOf(range) === family))
    .map((family) => {
      const program = PROGRAMS[family];
      const chains = Object.entries(allowed(network, family)).map(([chain, rules]) => {
        const all = rules.map((rule) => addRule(program, chain, `${rule} ${OURS}`));
        const refusals = [`-P ${chain} DROP`, `-A ${chain} -j DROP`, `-A ${chain} -j REJECT`];
        const patterns = refusals.map((refusal) => `*'${refusal}'*`).join('|');
        return `case "$r" in ${patterns}) ${all.join('; ')};; esac`;
      });
      const read = `r=$(command -v ${program} >/dev/null && ${program} ${WAIT} -S 2>/dev/null)`;
      return [read, ...chains].join('; ');
    })
    .join('; ');

/** A rule that is not in the listing may still exist, printed differently. */
function addRule(program: string, chain: string, rule: string): string {
  const call = `${program} ${WAIT}`;
  // The first line is the policy. Without a catch-all rule, the number of lines is the position after the last rule.
  const position = `$(${call} -S ${chain} | sed -E '/^-A ${chain} -j (DROP|REJECT)/,$d' | wc -l)`;
  return (
    `case "$r" in *'-A ${chain} ${rule}'*) ;; *) ` +
    `${call} -C ${chain} ${rule} 2>/dev/null || { ${call} -I ${chain} ${position} ${rule} && echo ${chain}; };; esac`
  );
}

/** Removes all of Skein's firewall rules, including rules for earlier address ranges. */
export const REMOVE_FIREWALL_RULES = Object.values(PROGRAMS)
  .map((program) => {
    const call = `${program} ${WAIT}`;
    return `command -v ${program} >/dev/null && ${call} -S | sed -n '/ ${OURS}$/s/^-A/${call} -D/p' | sh`;
  })
  .join('; ');

function allowed(
  { services, pods, podPort }: FirewallSettings,
  family: 'ip' | 'ip6',
): Readonly<Record<'FORWARD' | 'INPUT', readonly string[]>> {
  const isOfFamily = (range: string): boolean => familyOf(range) === family;
  const ranges = pods.filter(isOfFamily);
  const dnatMatch = '-m conntrack --ctstate DNAT';
  const { wire, probes } = portsOf(podPort);
  return {
    FORWARD: [dnatMatch, ...ranges.flatMap((range) => [`-s ${range}`, `-d ${range}`])],
    INPUT: [
      dnatMatch,
      // Userspace proxy listeners and DNS.
      ...services.filter(isOfFamily).map((range) => `-d ${range}`),
      // Overlay traffic between machines. The peer's own rules decide which senders it trusts.
      `-p udp -m udp --dport ${wire}:${probes}`,
      // Other machines probe whether this one is up while its peer is down.
      ...ranges.map((range) => `-s ${range} -p tcp -m tcp --dport ${probes}`),
      // DNS queries from machines whose peer is down.
      ...ranges.flatMap((range) =>
        ['udp', 'tcp'].map((protocol) => `-s ${range} -p ${protocol} -m ${protocol} --dport 53`),
      ),
    ],
  };
}
