// Summarises a stopped peer's state for people: objects, keys, names, and which peers hold the cluster's CA keys.

import { prefixEnd, type StoreView } from '../../consensus/index.ts';
import { sealedAuthorityKey, storedPeers } from '../zone/pki/records.ts';
import { keyIdsIn, secretBoxKey } from '../zone/pki/secret-keys.ts';
import { parseStoreKey } from '../objects/store/object-keys.ts';

export interface StateSummary {
  /** The number of objects of all kinds. */
  readonly objects: number;
  /** The number of all keys: objects and everything else. */
  readonly keys: number;
  /** Names by peer ID. */
  readonly names: ReadonlyMap<string, string>;
  /** Whether the given peer can admit other peers and issue certificates. Only voters ever can. */
  readonly holdsAuthority: (peer: string) => boolean;
  /** Whether the given peer can decrypt Secrets without asking other peers. */
  readonly opensSecrets: (peer: string) => boolean;
}

const everything = '/';

export function summarizeState(view: StoreView): StateSummary {
  const { kvs } = view.range(everything, prefixEnd(everything));
  const peers = storedPeers(view);
  return {
    objects: kvs.filter(({ key }) => parseStoreKey(key) !== undefined).length,
    keys: kvs.length,
    names: new Map(peers.map(({ peer, name }) => [peer, name])),
    opensSecrets: (peer) =>
      keyIdsIn(view).every((id) => view.get(secretBoxKey(id, peer)) !== undefined),
    holdsAuthority: (peer) => view.get(sealedAuthorityKey(peer)) !== undefined,
  };
}
