// Datagrams beside a link, used only where both ends see each other's own address.

import type { Connection } from '@libp2p/interface';
import type { Datagrams } from '../datagram/datagrams.ts';
import type { DatagramSession } from '../datagram/datagram-session.ts';
import { fromMultiaddr } from './multiaddrs.ts';
import type { LinkTerms } from './link-terms.ts';

/** Undefined on a relayed link, whose address belongs to the relay. */
export function openLinkDatagrams(
  datagrams: Datagrams,
  { remoteAddr, remotePeer }: Connection,
  { own, other }: LinkTerms,
  received: (bytes: Uint8Array) => void,
): DatagramSession | undefined {
  if (remoteAddr.toString().includes('/p2p-circuit')) return undefined;
  const host = fromMultiaddr(remoteAddr)?.host;
  if (host === undefined) return undefined;
  return datagrams.open({ peer: remotePeer.toString(), own, other, host, received });
}
