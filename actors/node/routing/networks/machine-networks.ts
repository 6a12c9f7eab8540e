// Adapter over /proc/net and iptables: the networks that this machine uses and the addresses that it is connected to.

import { readFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { runProgram } from '../../../../runtime/index.ts';
import { isPodLink } from '../../../../mesh/index.ts';
import type { UsedNetwork } from '../../../objects/routing/range-choice.ts';
import {
  outsideLocalRanges,
  connectedIn,
  localRangesIn,
  networks6In,
  networksIn,
} from './kernel-networks.ts';

const PROGRAM_TIMEOUT_MS = 5_000;

/** On systems other than Linux, only the machine's own addresses are known. */
export async function networksInUse(): Promise<readonly UsedNetwork[]> {
  const routes = networksIn(await table('route'));
  // An address routed over a pod link is a pod, not a third-party server.
  const pods = routes.filter(({ at }) => isPodLink(at)).map(({ network }) => network);
  const inside = [...localRangesIn(await table('fib_trie')), ...pods];
  const connected = outsideLocalRanges(inside, connectedIn(await table('tcp')));
  return [
    ...ownAddresses(),
    ...routes,
    ...networks6In(await table('ipv6_route')),
    ...connected,
    ...(await proxiedAddresses()),
  ];
}

const table = (name: string): Promise<string> =>
  readFile(`/proc/net/${name}`, 'latin1').catch(() => '');

const ownAddresses = (): readonly UsedNetwork[] =>
  Object.entries(networkInterfaces()).flatMap(([at, addresses = []]) =>
    addresses.map(({ address, family }) => ({
      network: `${address}/${family === 'IPv4' ? 32 : 128}`,
      at,
    })),
  );

/** The Services of a Kubernetes node on this machine, past or present, whose addresses kube-proxy redirects. */
async function proxiedAddresses(): Promise<readonly UsedNetwork[]> {
  if (process.getuid?.() !== 0) return [];
  const args = ['-w', '-t', 'nat', '-S', 'KUBE-SERVICES'];
  const rules = await runProgram('iptables', args, { timeoutMs: PROGRAM_TIMEOUT_MS });
  // Without iptables, or without kube-proxy's chain, no addresses are redirected.
  if (!rules.ok) return [];
  return [...rules.value.matchAll(/ -d (\S+)/g)].map(([, network]) => ({
    network: network!,
    at: 'kube-proxy',
  }));
}
