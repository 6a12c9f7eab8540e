// Session affinity in nftables: the kernel remembers each client's endpoint for a time, even when endpoints are added.
// Pure.
//
//   stay-…   a client in the set clients-A -> at-A, one in clients-B -> at-B. A new client goes by a hash of its
//            address, or at random if the affinity timeout is shorter than the default
//   at-A     adds the client to clients-A, and DNATs it to POD . PORT
//
// All peers use the same hash, so a new client reaches the same endpoint through any machine.

import { createHash } from 'node:crypto';
import { hash32 } from '../../../kinds/values/stable-hash.ts';
import type { Family, RulesetChange } from '../nftables/ruleset.ts';
import { DEFAULT_AFFINITY_SECONDS } from '../route-table.ts';
import { textOf, type Target } from './frontend-targets.ts';

/** The number of hash buckets for new clients: two per endpoint, within these limits. */
const BUCKETS = { least: 64, most: 512 };

export interface AffinityFrontend {
  readonly family: Family;
  /** In nft syntax: `tcp`. */
  readonly protocol: string;
  /** The frontend's owner. All frontends of one owner share their affinity entries. */
  readonly of: string;
  /** How long a client is remembered after its last connection began. */
  readonly seconds: number;
}

export type AffinityRule = Extract<RulesetChange, { type: 'chain' | 'set' }>;

/** The chain that selects the endpoint, and the chains and sets that it needs. */
export function affinitySelection(
  targets: readonly Target[],
  frontend: AffinityFrontend,
): { readonly chain: string; readonly kept: readonly AffinityRule[] } {
  const byTarget = new Map(
    targets.map((target) => [textOf(target), affinityTargetOf(target, frontend)]),
  );
  const known = [...byTarget.values()].map(
    ({ clients, at }) => `${frontend.family} saddr @${clients.name} goto ${at.name}`,
  );
  const choice = chainOf('stay', [...known, firstChoice(targets, byTarget, frontend)]);
  const objects = [...byTarget.values()].flatMap(({ clients, at }) => [clients, at]);
  return { chain: choice.name, kept: [...objects, choice] };
}

interface AffinityTarget {
  readonly clients: Extract<AffinityRule, { type: 'set' }>;
  readonly at: Extract<AffinityRule, { type: 'chain' }>;
}

function affinityTargetOf(
  target: Target,
  { family, protocol, of, seconds }: AffinityFrontend,
): AffinityTarget {
  const { among, identity, address, port } = target;
  // A proxy listener gets a new port at each start of its peer, and its clients must keep their affinity.
  const owner = among === undefined ? 'front' : `${identity} ${port}`;
  const type = family === 'ip' ? 'ipv4_addr' : 'ipv6_addr';
  const clients = {
    type: 'set',
    name: nameOf('clients', [of, protocol, owner]),
    holds: `type ${type}; flags dynamic,timeout;`,
  } as const;
  const host = family === 'ip' ? address : `[${address}]`;
  const at = chainOf('at', [
    // A separate rule, so that the client is still routed if the set is full.
    `update @${clients.name} { ${family} saddr timeout ${seconds}s }`,
    `meta l4proto ${protocol} dnat ${family} to ${host}:${port}`,
  ]);
  return { clients, at };
}

function firstChoice(
  targets: readonly Target[],
  byTarget: ReadonlyMap<string, AffinityTarget>,
  { family, seconds }: AffinityFrontend,
): string {
  const goTo = (target: Target): string => `goto ${byTarget.get(textOf(target))!.at.name}`;
  if (byTarget.size === 1) return goTo(targets[0]!);
  const wanted = 2 ** Math.ceil(Math.log2(targets.length * 2));
  const count = Math.min(BUCKETS.most, Math.max(BUCKETS.least, wanted));
  const parts = Array.from(
    { length: count },
    (_, part) => `${part} : ${goTo(firstFor(part, targets))}`,
  );
  const part =
    seconds < DEFAULT_AFFINITY_SECONDS
      ? `numgen random mod ${count}`
      : `jhash ${family} saddr mod ${count} seed 0x5ce1`;
  return `${part} vmap { ${parts.join(', ')} }`;
}

/**
 * Rendezvous hashing: when an endpoint is removed, only its own buckets move. The most variable input comes first in
 * the hash.
 */
const firstFor = (part: number, targets: readonly Target[]): Target =>
  targets
    .map((target) => ({ target, rank: hash32(`${part} ${target.identity}`) }))
    .reduce((best, next) => (next.rank < best.rank ? next : best)).target;

/** Named by its content, so that frontends with the same rules share the chain. */
const chainOf = (what: string, rules: readonly string[]): AffinityTarget['at'] => ({
  type: 'chain',
  name: nameOf(what, rules),
  rules,
});

const nameOf = (what: string, content: readonly string[]): string =>
  `${what}-${createHash('sha256').update(content.join('\n')).digest('hex').slice(0, 20)}`;
