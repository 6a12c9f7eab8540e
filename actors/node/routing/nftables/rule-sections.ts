// The parts of routing that have a share in this peer's tables, in the order in which a packet meets them.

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
