// The order of sources from which a peer requests a blob. Pure.
//
//   peers that have the image --> the peer assigned to fetch this blob, and a second one --> the registry, directly
//   while the registry is unreachable: peers that have the image --> all other peers

import { createHash } from 'node:crypto';

/** A peer that has an image usually has all of its blobs. */
const HOLDERS_LIMIT = 3;
const FETCHERS_LIMIT = 2;
export const LOADED_IMAGE_REPLICAS = 2;
const OTHERS_LIMIT = 32;

export interface BlobSourceInputs {
  readonly digest: string;
  readonly self: string;
  /** All live peers that have a container engine, this one included. */
  readonly peers: readonly string[];
  /** A light peer fetches for no other peer, because it cannot check that the other's pods use the image. */
  readonly isLight?: (peer: string) => boolean;
  /** The peers known to have the image, best first. */
  readonly holders: readonly string[];
  readonly isRegistryAway: boolean;
}

export type BlobStep =
  | { readonly type: 'peer'; readonly peer: string; readonly mayFetch: boolean }
  | { readonly type: 'registry' };

const weightOf = (digest: string, peer: string): string =>
  createHash('sha256').update(`${digest} ${peer}`).digest('hex');

/** Rendezvous hashing: all peers with the same member list compute the same order, which differs for each blob. */
export const rankPeers = (digest: string, peers: readonly string[]): readonly string[] =>
  peers
    .map((peer) => ({ peer, weight: weightOf(digest, peer) }))
    .sort((a, b) => (a.weight < b.weight ? -1 : 1))
    .map(({ peer }) => peer);

/** The peers that store an image that a user has loaded. */
export const loadedImageHolders = (digest: string, peers: readonly string[]): readonly string[] =>
  rankPeers(digest, peers).slice(0, LOADED_IMAGE_REPLICAS);

/** Whether `self` is among `loadedImageHolders`, with a logarithmic number of hashes on average. */
export function holdsLoadedImage(digest: string, self: string, peers: readonly string[]): boolean {
  const own = weightOf(digest, self);
  let before = 0;
  for (const peer of peers) {
    if (weightOf(digest, peer) < own && ++before === LOADED_IMAGE_REPLICAS) return false;
  }
  return peers.includes(self);
}

export function blobOrder(inputs: BlobSourceInputs): readonly BlobStep[] {
  const { digest, self, peers, isRegistryAway } = inputs;
  const living = new Set(peers);
  const holders = inputs.holders
    .filter((peer) => peer !== self && living.has(peer))
    .slice(0, HOLDERS_LIMIT);
  const given = holders.map((peer) => ({ type: 'peer', peer, mayFetch: false }) as const);
  const turns = rankPeers(digest, peers);
  if (isRegistryAway) {
    const others = turns.filter((peer) => peer !== self && !holders.includes(peer));
    return [
      ...given,
      ...others
        .slice(0, OTHERS_LIMIT)
        .map((peer) => ({ type: 'peer', peer, mayFetch: false }) as const),
    ];
  }
  const first = turns.filter((peer) => inputs.isLight?.(peer) !== true).slice(0, FETCHERS_LIMIT);
  const own = first.indexOf(self);
  // Peers ranked after this peer are not asked: they would only fetch from the registry, which this peer can do itself.
  const fetchers = own === -1 ? first : first.slice(0, own);
  return [
    ...given,
    ...fetchers.map((peer) => ({ type: 'peer', peer, mayFetch: true }) as const),
    { type: 'registry' },
  ];
}
