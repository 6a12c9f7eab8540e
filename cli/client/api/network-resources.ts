// The API resources for networks, DNS and ingress.

import { createCollection, skeinCollection, type SendJson } from './collection.ts';
import type {
  DnsSettingsObject,
  DomainObject,
  HoldReport,
  IngressSetting,
  NetworkObject,
  ResponseReport,
} from '../../../actors/index.ts';

/** The used fields of a custom resource that each zone has. */
export interface ClusterPolicy {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly tier: string;
    readonly egress?: readonly { readonly action: string }[];
  };
}

export const networkResources = (send: SendJson) => ({
  networks: skeinCollection<NetworkObject>(send, 'Network', 'networks'),
  dnsSettings: skeinCollection<DnsSettingsObject>(send, 'DNSSettings', 'dnssettings'),
  delegatedDomains: skeinCollection<DomainObject>(send, 'DelegatedDomain', 'delegateddomains'),
  ingressSettings: skeinCollection<IngressSetting>(send, 'IngressSetting', 'ingresssettings'),
  holdReports: (namespace: string) =>
    skeinCollection<HoldReport>(send, 'HoldReport', 'holdreports', namespace),
  responseReports: (namespace: string) =>
    skeinCollection<ResponseReport>(send, 'ResponseReport', 'responsereports', namespace),
  clusterNetworkPolicies: createCollection<ClusterPolicy>(
    send,
    {
      apiVersion: 'policy.networking.k8s.io/v1alpha2',
      kind: 'ClusterNetworkPolicy',
      plural: 'clusternetworkpolicies',
    },
    '',
  ),
});
