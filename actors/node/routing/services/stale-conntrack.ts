// Finds stale conntrack entries: flows that still go to a removed endpoint, or that began when there was no endpoint.
// Pure.
//
//   flow: udp 10.96.0.9 80 -> 10.244.1.2 8080          the frontend, and its DNAT target

import type { Family } from '../nftables/ruleset.ts';

export interface Flow {
  readonly protocol: string;
  readonly address: string;
  readonly port: string;
  /** `ADDRESS PORT`. */
  readonly target: string;
}

/** TCP connections end by themselves, except those whose SYN is unanswered. */
const UNANSWERED = '--state SYN_SENT';

const FLOW =
  's/^\\([a-z]*\\) .*src=[^ ]* dst=\\([^ ]*\\) sport=[0-9]* dport=\\([0-9]*\\).* src=\\([^ ]*\\) dst=[^ ]* sport=\\([0-9]*\\) .*/\\1 \\2 \\3 \\4 \\5/p';

/** Prints each pair of frontend and target once, however many flows use it. */
export const listFlows = (family: Family, protocols: Iterable<string>): string => {
  const lists = Array.from(protocols, (protocol) => {
    const state = protocol === 'tcp' ? ` ${UNANSWERED}` : '';
    return `conntrack -L -f ${family === 'ip' ? 'ipv4' : 'ipv6'} -p ${protocol}${state}`;
  });
  return `{ ${lists.join('; ')}; } | sed -n '${FLOW}' | sort -u`;
};

/** `leadsTo` returns the targets of a frontend, as `ADDRESS PORT`; undefined if it belongs to no Service. */
export function staleFlows(
  printed: string,
  leadsTo: (frontend: Omit<Flow, 'target'>) => ReadonlySet<string> | undefined,
): readonly Flow[] {
  return printed.split('\n').flatMap((line) => {
    const [protocol = '', address = '', port = '', ...answering] = line.trim().split(' ');
    if (answering.length !== 2) return [];
    const target = answering.join(' ');
    const targets = leadsTo({ protocol, address, port });
    if (targets === undefined || targets.has(target)) return [];
    // If there is still no endpoint, a new flow would be the same.
    return targets.size === 0 && target === `${address} ${port}`
      ? []
      : [{ protocol, address, port, target }];
  });
}

export function deleteFlow({ protocol, address, port, target }: Flow): string {
  const family = address.includes(':') ? 'ipv6' : 'ipv4';
  const state = protocol === 'tcp' ? ` ${UNANSWERED}` : '';
  const [from, at] = target.split(' ');
  const flow = `--orig-dst ${address} --orig-port-dst ${port} --reply-src ${from} --reply-port-src ${at}`;
  return `conntrack -D -f ${family} -p ${protocol} ${flow}${state} >/dev/null`;
}
