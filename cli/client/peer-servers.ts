// Chooses between the internal and the public API addresses of peers. Reads this computer's addresses.

import { networkInterfaces } from 'node:os';
import type { Client } from './client.ts';
import type { PeerObject } from '../../actors/index.ts';

export interface PeerServer {
  readonly name: string;
  readonly server: string;
  /** Whether it is the peer that the client asks. */
  readonly isAsked: boolean;
}

interface ListedPeer {
  readonly metadata?: Partial<PeerObject['metadata']>;
  readonly status?: Partial<PeerObject['status']>;
}

/** `here`: for this computer. `elsewhere`: for a kubeconfig or a credential that is taken to another one. */
export type ServerUse = 'here' | 'elsewhere' | 'internal';

function isOnThisComputer(server: string): boolean {
  const host = new URL(server).hostname.replaceAll(/^\[|\]$/g, '');
  return Object.values(networkInterfaces()).some((all) =>
    all?.some(({ address }) => address === host),
  );
}

/** A client that has come by an internal address goes on using those, unless it runs on that machine for another. */
export function serversOf(
  peers: readonly ListedPeer[],
  asked: string,
  use: ServerUse,
): readonly PeerServer[] {
  const isInside = peers.some(({ status }) => status?.api === asked && status.publicApi !== asked);
  const isInternal =
    use === 'internal' || (isInside && (use === 'here' || !isOnThisComputer(asked)));
  return peers.flatMap(({ metadata, status: { state, api, publicApi } = {} }) =>
    !api || state === 'left' || state === 'removed'
      ? []
      : {
          name: metadata?.name ?? '',
          server: isInternal ? api : (publicApi ?? api),
          isAsked: asked === api || asked === publicApi,
        },
  );
}

export async function peerServers(client: Client, use: ServerUse): Promise<readonly PeerServer[]> {
  return serversOf(await client.api.peers.list(), client.peer().server, use);
}
