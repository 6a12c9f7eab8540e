// Commands that let packets of pods and Services through where iptables refuses by default, by a policy or a last rule. Pure.
//
// An `accept` in a table of our own does not help against a refusal in another. So these rules are in the chains of the
// firewall, at their end but before a last rule that refuses everything: what people refuse there by rules of their own stays refused.

import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import { portsOf } from '../pod-network/overlay-links.ts';
import { familyOf } from '../services/frontends.ts';

/** By this others see whose rules these are, and `doctor` that they are there. */
const OURS = '-m comment --comment skein -j ACCEPT';

export type FirewallSettings = Pick<ZoneNetwork, 'services' | 'pods' | 'podPort'>;

const PROGRAMS = { ip: 'iptables', ip6: 'ip6tables' } as const;

/** For other programs that change the rules, this many seconds. One that hangs must not keep ours waiting for ever. */
const WAIT = '-w 5';

/** May be repeated often: where all is well, it only reads. Prints the name of each chain to which it adds a rule. */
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

/** What is not among the printed rules may be there in other words. */
function addRule(program: string, chain: string, rule: string): string {
  const call = `${program} ${WAIT}`;
  // The first line is the policy. Without a catch-all rule, the number of lines is the position after the last rule.
  const position = `$(${call} -S ${chain} | sed -E '/^-A ${chain} -j (DROP|REJECT)/,$d' | wc -l)`;
  return (
    `case "$r" in *'-A ${chain} ${rule}'*) ;; *) ` +
    `${call} -C ${chain} ${rule} 2>/dev/null || { ${call} -I ${chain} ${position} ${rule} && echo ${chain}; };; esac`
  );
}

/** Takes all of these rules away, also those of earlier ranges. */
export const LEAVE_FIREWALL = Object.values(PROGRAMS)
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
  const led = '-m conntrack --ctstate DNAT';
  const { wire, probes } = portsOf(podPort);
  return {
    FORWARD: [led, ...ranges.flatMap((range) => [`-s ${range}`, `-d ${range}`])],
    INPUT: [
      led,
      // Fronts and names.
      ...services.filter(isOfFamily).map((range) => `-d ${range}`),
      // Packets between machines. Whom the peer trusts there is decided by its own rules.
      `-p udp -m udp --dport ${wire}:${probes}`,
      // Others ask whether this machine lives while its peer is away.
      ...ranges.map((range) => `-s ${range} -p tcp -m tcp --dport ${probes}`),
      // Questions from machines whose peer is away.
      ...ranges.flatMap((range) =>
        ['udp', 'tcp'].map((protocol) => `-s ${range} -p ${protocol} -m ${protocol} --dport 53`),
      ),
    ],
  };
}
