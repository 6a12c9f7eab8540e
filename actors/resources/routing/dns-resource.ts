// The zone's DNS settings as an API resource: a single object named `zone`.

import type { Store } from '../../../consensus/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import {
  changedDnsSettings,
  DNS_SETTINGS,
  dnsSettings,
  dnsSettingsChange,
  dnsSettingsRecord,
} from '../../objects/routing/dns-settings.ts';
import { dnsAddressOf, networkOf } from '../../objects/routing/zone-network.ts';
import { zoneSettings, type SettingsObject } from '../zone-settings.ts';

export const dnsResource = (store: Pick<Store, 'view' | 'transact'>): ExtraResource =>
  zoneSettings(store, {
    plural: DNS_SETTINGS,
    singular: 'dnssetting',
    kind: 'DNSSettings',
    description:
      'Custom host names and forwarded domains of [cluster DNS](../concepts/services.md#custom-names); one ' +
      'object, named `zone`. `hosts` maps a name to its addresses or to one other name, and `forwards` maps a ' +
      'domain to its resolvers. An empty list removes an entry.',
    record: dnsSettingsRecord,
    spec: dnsSettingsChange,
    show: () => ({ spec: dnsSettings(store.view) }),
    change: (change) =>
      changedDnsSettings(dnsSettings(store.view), change, dnsAddressOf(networkOf(store.view))),
  });

export type DnsSettingsObject = SettingsObject<{ spec: ReturnType<typeof dnsSettings> }>;
