// The nftables set elements for the pod network: ranges and machines. Pure.

import type { Family, RulesetChange } from '../nftables/ruleset.ts';

export interface PodNetworkFacts {
  readonly own: readonly string[];
  readonly zone: readonly string[];
  /** The pod ranges of dead machines. */
  readonly gone: readonly string[];
  /** Machines that send unencrypted frames. */
  readonly members: readonly string[];
  /** The port for unencrypted VXLAN; undefined if the LAN is not trusted. */
  readonly lanPort: number | undefined;
}

/** The set elements of each IP family, as `SET KEY`. */
export type PodNetworkElements = Readonly<Record<Family, ReadonlySet<string>>>;

export const NO_ELEMENTS: PodNetworkElements = { ip: new Set(), ip6: new Set() };

export function elementsOf(facts: PodNetworkFacts): PodNetworkElements {
  const named = (isOfFamily: (address: string) => boolean): ReadonlySet<string> =>
    new Set([
      ...facts.own.filter(isOfFamily).map((range) => `own-pods ${range}`),
      ...facts.zone.filter(isOfFamily).map((range) => `all-pods ${range}`),
      ...facts.gone.filter(isOfFamily).map((range) => `gone ${range}`),
      ...facts.members.filter(isOfFamily).map((address) => `members ${address}`),
      // The port is closed to unknown senders in both IP families, even while there is no other machine.
      ...(facts.lanPort === undefined ? [] : [`lan-port ${facts.lanPort}`]),
    ]);
  return {
    ip: named((address) => !address.includes(':')),
    ip6: named((address) => address.includes(':')),
  };
}

export function elementChanges(
  old: ReadonlySet<string>,
  next: ReadonlySet<string>,
): readonly RulesetChange[] {
  const change = (type: 'element' | 'no-element') => (text: string) => {
    const [set = '', key = ''] = text.split(' ');
    return { type, in: set, key };
  };
  return [
    ...[...old].filter((text) => !next.has(text)).map(change('no-element')),
    ...[...next].filter((text) => !old.has(text)).map(change('element')),
  ];
}
