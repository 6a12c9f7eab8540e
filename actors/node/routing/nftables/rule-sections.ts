// The sections of this peer's nftables tables, one per part of routing, in the order in which a packet traverses them.

import { dnsRuleSection } from '../dns/dns-rules.ts';
import { podNetworkRuleSection } from '../pod-network/pod-network-rules.ts';
import { policyRuleSection } from '../policies/base-rules.ts';
import { serviceRuleSection } from '../services/base-rules.ts';
import { firewallRuleSection } from './firewall-openings.ts';
import { metadataRuleSection } from './metadata-rules.ts';
import type { RuleSection } from './ruleset.ts';

export const ruleSections: readonly RuleSection[] = [
  metadataRuleSection,
  firewallRuleSection,
  dnsRuleSection,
  serviceRuleSection,
  podNetworkRuleSection,
  policyRuleSection,
];
