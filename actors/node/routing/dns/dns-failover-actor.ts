// The actor for DNS failover: tells the kernel which machines answer queries while this peer is down.

import type { Actor } from '../../../../runtime/index.ts';
import type { Ruleset } from '../nftables/ruleset.ts';
import { tunnelAddress } from '../pod-network/route-plan.ts';
import type { PodPaths } from '../pod-network/pod-paths.ts';
import { dnsRuleChanges } from './dns-rules.ts';

export interface DnsFailoverOptions {
  /** The name of this peer's Node. */
  readonly node: string;
  /** The address of the cluster's DNS server. */
  readonly address: string;
  readonly podPaths: PodPaths;
  readonly rules: Ruleset;
}

export interface DnsFailoverMessage {
  readonly type: 'changed';
}

interface DnsFailoverState extends DnsFailoverOptions {
  readonly stop: () => void;
}

export const dnsFailoverActor: Actor<DnsFailoverMessage, DnsFailoverState, DnsFailoverOptions> = {
  start: (options, ctx) => {
    const changed = (): void => ctx.self.tell({ type: 'changed' });
    changed();
    return { ...options, stop: options.podPaths.onChange(changed) };
  },
  receive: (state) => {
    const { node, address, podPaths, rules } = state;
    // Each machine starts with its successor by name, so that the load is spread.
    const sorted = [...podPaths.lasting()].sort(([a], [b]) => (a < b ? -1 : 1));
    const after = sorted.filter(([name]) => name > node);
    const others = [...after, ...sorted.filter(([name]) => name < node)].flatMap(([, ranges]) =>
      ranges.map(tunnelAddress),
    );
    for (const family of ['ip', 'ip6'] as const) {
      rules.change(family, dnsRuleChanges(family, address, others));
    }
    return state;
  },
  stopped: ({ stop }) => stop(),
};
