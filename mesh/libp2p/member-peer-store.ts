// Keeps only members in libp2p's peer store.
//
// By itself it stores every id that ever named a protocol to it, for hours, and a stranger can make up as many ids as
// it likes.

import type { Peer, PeerStore } from '@libp2p/interface';

/** After this call, the peer store keeps nothing about peers that are not members. */
export function rememberOnlyMembers(store: PeerStore, isMember: (peer: string) => boolean): void {
  const merge = store.merge.bind(store);
  store.merge = async (id, data, options): Promise<Peer> =>
    isMember(id.toString())
      ? await merge(id, data, options)
      : { id, addresses: [], protocols: [], metadata: new Map(), tags: new Map() };
}
