// Gives a link's Raft log lane a dedicated connection if both ends can make one, which excludes relayed links.

import type { Socket } from 'node:net';
import type { SkeinError } from '../../runtime/index.ts';
import { deriveDedicatedKeys } from '../dedicated/dedicated-keys.ts';
import { createDedicatedLane } from '../dedicated/dedicated-lane.ts';
import type { ManagedLane, DedicatedLinks } from '../dedicated/dedicated-links.ts';
import type { PeerId } from '../transport.ts';
import { fromMultiaddr } from './multiaddrs.ts';
import { LANE_LIMIT_BYTES, type Lane } from './lane.ts';
import type { Link } from './link.ts';

export interface LinkDedicatedOptions {
  readonly self: PeerId;
  readonly express: DedicatedLinks<Socket>;
  readonly link: Link;
  readonly stream: Lane;
  readonly received: (frame: Uint8Array) => void;
  readonly tellOver: (receivedCount: number) => void;
  readonly broken: (error: SkeinError) => void;
}

/** Undefined if the lane cannot have a dedicated connection. */
export function openLinkDedicated(options: LinkDedicatedOptions): ManagedLane | undefined {
  const { self, express, link } = options;
  const { peer, terms, connection, via } = link;
  if (!terms.hasExpress || via !== undefined) return undefined;
  const own = { peer: self, secret: terms.own.secret };
  const keys = deriveDedicatedKeys(own, { peer, secret: terms.other.secret });
  // The side that dialled the link knows an address that works.
  const isDialler = connection.direction === 'outbound';
  const at = isDialler ? fromMultiaddr(connection.remoteAddr) : undefined;
  const lane = createDedicatedLane({ ...options, limitBytes: LANE_LIMIT_BYTES.log });
  return express.attend({ peer, keys, at }, lane);
}
