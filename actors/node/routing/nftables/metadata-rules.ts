// Keeps pods from the addresses at which clouds serve a machine's user data and credentials.

import type { Family, Ruleset, RuleSection } from './ruleset.ts';

const SET = 'metadata';

/** All of IPv4's link-local range, and the addresses outside it of Alibaba, AWS, Google, Scaleway and Akamai. */
const ADDRESSES: Readonly<Record<Family, readonly string[]>> = {
  ip: ['169.254.0.0/16', '100.100.100.200'],
  ip6: ['fe80::a9fe:a9fe', 'fd00:ec2::254', 'fd20:ce::254', 'fd00:42::42', 'fd00:a9fe:a9fe::1'],
};

/** The machine's own programs, and pods in its network namespace, are not forwarded, so they keep their access. */
export const metadataRuleSection: RuleSection = {
  sets: (family) => ({
    [`set ${SET}`]: `type ${family === 'ip' ? 'ipv4_addr' : 'ipv6_addr'}; flags interval;`,
  }),
  chains: () => ({}),
  hooks: (family) => ({ 'before-pass': [`${family} daddr @${SET} reject`] }),
};

export function blockMetadata(rules: Pick<Ruleset, 'change'>): void {
  for (const family of ['ip', 'ip6'] as const)
    rules.change(
      family,
      ADDRESSES[family].map((key) => ({ type: 'element', in: SET, key })),
    );
}
