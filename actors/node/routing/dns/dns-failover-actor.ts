// The actor for DNS failover: tells the kernel which machines answer queries while this peer is down.

import type { Actor } from '../../../../runtime/index.ts';
import type { Ruleset } from '../nftables/ruleset.ts';
import { tunnelAddress } from '../pod-network/route-plan.ts';
import type { PodPaths } from '../pod-network/pod-paths.ts';
import { successorsOf } from '../pod-network/probe-rounds.ts';
import { dnsRuleChanges, SLOTS } from './dns-rules.ts';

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
  readonly nodes: readonly string[];
}

interface DnsFailoverState extends DnsFailoverOptions {
  readonly stop: () => void;
  /** The last of the chosen machines; undefined while there are fewer machines than slots. */
  last: string | undefined;
}

export const dnsFailoverActor: Actor<DnsFailoverMessage, DnsFailoverState, DnsFailoverOptions> = {
  start: (options, ctx) => {
    const changed = (nodes: readonly string[]): void => ctx.self.tell({ type: 'changed', nodes });
    changed([]);
    return { ...options, last: undefined, stop: options.podPaths.onChange(changed) };
  },
  receive: (state, { nodes }) => {
    const { node, address, podPaths, rules, last } = state;
    const isBeyondLast = last !== undefined && !nodes.includes(last);
    if (isBeyondLast && successorsOf(node, [last, ...nodes])[0] === last) return state;
    // Each machine starts with its successor by name, so that the load is spread.
    const lasting = podPaths.lasting();
    const chosen = successorsOf(node, [...lasting.keys()]).slice(0, SLOTS);
    state.last = chosen[SLOTS - 1];
    const others = chosen.flatMap((name) => lasting.get(name)!.map(tunnelAddress));
    for (const family of ['ip', 'ip6'] as const) {
      rules.change(family, dnsRuleChanges(family, address, others));
    }
    return state;
  },
  stopped: ({ stop }) => stop(),
};
