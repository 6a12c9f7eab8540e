// The sections of this peer's nftables tables, one per part of routing, in the order in which a packet traverses them.

import { namePackets } from '../dns/dns-rules.ts';
import { podPackets } from '../pod-network/pod-network-rules.ts';
import { policyPart } from '../policies/base-rules.ts';
import { servicePart } from '../services/base-rules.ts';
import type { PacketPart } from './ruleset.ts';

export const packetParts: readonly PacketPart[] = [
  namePackets,
  servicePart,
  podPackets,
  policyPart,
];
