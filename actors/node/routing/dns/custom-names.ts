// Looks up a name in the zone's DNS settings: its custom records, and the resolvers of its domain. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import { dnsSettings, dnsSettingsKey, ROOT_DOMAIN } from '../../../objects/routing/dns-settings.ts';
import type { DnsSettings } from '../../../objects/routing/dns-settings.ts';
import { isIpv4, isIpv6 } from '../../../values/ip-addresses.ts';
import type { ClusterRecord } from './cluster-records.ts';

export interface CustomNames {
  /** Undefined if the zone does not define the name. */
  readonly recordsOf: (name: string) => readonly ClusterRecord[] | undefined;
  /** Those of the longest forwarded domain that contains the name. The list is the same until the settings change. */
  readonly resolversOf: (name: string) => readonly string[] | undefined;
}

/** The domains above a name, the nearest first. */
const parentsOf = (name: string): readonly string[] =>
  [...name.matchAll(/\./g)].map(({ index }) => name.slice(index + 1));

function firstEntry(
  entries: DnsSettings['hosts'],
  keys: readonly string[],
): readonly string[] | undefined {
  const key = keys.find((one) => Object.hasOwn(entries, one));
  return key === undefined ? undefined : entries[key];
}

const recordOf = (data: string): ClusterRecord =>
  isIpv4(data) || isIpv6(data)
    ? { type: isIpv4(data) ? 'A' : 'AAAA', data }
    : { type: 'CNAME', data };

export function createCustomNames(records: Pick<StoreView, 'get'>): CustomNames {
  let parsed: { readonly revision: number | undefined; readonly settings: DnsSettings } | undefined;
  const current = (): DnsSettings => {
    const revision = records.get(dnsSettingsKey)?.modRevision;
    if (parsed === undefined || parsed.revision !== revision) {
      parsed = { revision, settings: dnsSettings(records) };
    }
    return parsed.settings;
  };
  return {
    recordsOf: (name) => {
      const wildcards = parentsOf(name).map((parent) => `*.${parent}`);
      const { hosts } = current();
      const values = firstEntry(hosts, [name, ...wildcards]);
      // `*.example.com` may be an alias for `lb.example.com`, which other servers know.
      return values?.[0] === name ? undefined : values?.map(recordOf);
    },
    resolversOf: (name) => firstEntry(current().forwards, [name, ...parentsOf(name), ROOT_DOMAIN]),
  };
}
