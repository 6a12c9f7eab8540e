// Keeps pods from the addresses at which clouds serve a machine's user data and credentials.

import type { Family, Ruleset, RuleSection } from './ruleset.ts';

/** The addresses, on a machine that lets no pod reach them. */
const CLOSED = 'metadata';
/** The addresses, once the zone guards them. */
const GUARDED = 'guarded-metadata';
/** The local pods whose namespace may reach them. */
export const METADATA_CLIENTS = 'metadata-clients';

/** All of IPv4's link-local range, and the addresses outside it of Alibaba, AWS, Google, Scaleway and Akamai. */
const ADDRESSES: Readonly<Record<Family, readonly string[]>> = {
  ip: ['169.254.0.0/16', '100.100.100.200'],
  ip6: ['fe80::a9fe:a9fe', 'fd00:ec2::254', 'fd20:ce::254', 'fd00:42::42', 'fd00:a9fe:a9fe::1'],
};

/** The machine's own programs, and pods in its network namespace, are not forwarded, so they keep their access. */
export const metadataRuleSection: RuleSection = {
  sets: (family) => {
    const type = `type ${family === 'ip' ? 'ipv4_addr' : 'ipv6_addr'};`;
    return {
      [`set ${CLOSED}`]: `${type} flags interval;`,
      [`set ${GUARDED}`]: `${type} flags interval;`,
      [`set ${METADATA_CLIENTS}`]: type,
    };
  },
  chains: (family) => ({
    'guard-metadata': [
      // Clouds serve DNS and the time at these addresses too.
      'meta l4proto { tcp, udp } th dport 53 return',
      'udp dport 123 return',
      `${family} saddr @${METADATA_CLIENTS} return`,
      // The machine may also forward for others, such as Docker's containers.
      `${family} saddr @own-pods reject`,
      `${family} saddr @pods-here reject`,
    ],
  }),
  hooks: (family) => ({
    'before-pass': [
      `${family} daddr @${CLOSED} reject`,
      `${family} daddr @${GUARDED} jump guard-metadata`,
    ],
  }),
};

const fill =
  (set: string) =>
  (rules: Pick<Ruleset, 'change'>): void => {
    for (const family of ['ip', 'ip6'] as const)
      rules.change(
        family,
        ADDRESSES[family].map((key) => ({ type: 'element', in: set, key })),
      );
  };

/** Blocks the addresses for all pods. */
export const blockMetadata = fill(CLOSED);
/** Blocks the addresses for the pods of namespaces without a grant. */
export const guardMetadata = fill(GUARDED);
