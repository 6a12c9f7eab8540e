// The API resources for networks, DNS and ingress.

import { skeinCollection, type SendJson, type WithNewerStatus } from './collection.ts';
import type {
  DnsSettingsObject,
  DomainObject,
  IngressSetting,
  NetworkObject,
} from '../../../actors/index.ts';

export const networkResources = (send: SendJson) => ({
  networks: skeinCollection<WithNewerStatus<NetworkObject, 'willGrow' | 'notGiven'>>(
    send,
    'Network',
    'networks',
  ),
  dnsSettings: skeinCollection<DnsSettingsObject>(send, 'DNSSettings', 'dnssettings'),
  delegatedDomains: skeinCollection<DomainObject>(send, 'DelegatedDomain', 'delegateddomains'),
  ingressSettings: skeinCollection<IngressSetting>(send, 'IngressSetting', 'ingresssettings'),
});
