// The commands that open ports, for the firewall that a machine has.

/** A port, or a range such as `7480-7482`. */
export interface PortOpening {
  readonly ports: string;
  /** In lower case. */
  readonly protocol: string;
}

/** `7460, 6443 and 80`. */
export const listText = (items: readonly (string | number)[]): string =>
  items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`;

/** The mesh port is used with UDP too. */
export const openingsOf = (
  ports: readonly number[],
  meshPort: number | undefined,
): readonly PortOpening[] => [
  ...ports.map((port) => ({ ports: String(port), protocol: 'tcp' }) as const),
  ...(ports.some((port) => port === meshPort)
    ? [{ ports: String(meshPort), protocol: 'udp' } as const]
    : []),
];

export function openingRemedy(
  machine: { readonly firewall?: { readonly kind?: string | undefined } | undefined } | undefined,
  openings: readonly PortOpening[],
): string {
  const each = (text: (ports: readonly string[], protocol: string) => string): readonly string[] =>
    [...Map.groupBy(openings, ({ protocol }) => protocol)].map(([protocol, all]) =>
      text(
        all.map(({ ports }) => ports),
        protocol,
      ),
    );
  const withColons = (ports: readonly string[]): string => ports.join(',').replaceAll('-', ':');
  switch (machine?.firewall?.kind ?? '') {
    case 'ufw':
      return each((ports, protocol) => `ufw allow ${withColons(ports)}/${protocol}`).join(' && ');
    case 'firewalld':
      return `firewall-cmd --permanent ${openings.map(({ ports, protocol }) => `--add-port=${ports}/${protocol}`).join(' ')} && firewall-cmd --reload`;
    case 'iptables':
      return `${each((ports, protocol) => `iptables -I INPUT -p ${protocol} -m multiport --dports ${withColons(ports)} -j ACCEPT`).join(' && ')}, the same with ip6tables, and save the rules`;
    case 'nftables':
      return `add ${listText(each((ports, protocol) => `\`${protocol} dport { ${ports.join(', ')} } accept\``))} to the input chain in the nftables configuration, and reload it`;
    default:
      return `allow ${each((ports, protocol) => `${protocol.toUpperCase()} ${listText(ports)}`).join(', and ')} in the firewall of the machine or of its provider`;
  }
}
