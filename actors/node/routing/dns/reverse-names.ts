// Reverse DNS: the names of Services' addresses, and of pods behind headless Services. Pure.

import { cidrContains, formatAddress, parseAddress, parseCidr } from '../../../values/cidr.ts';
import { SERVICE_LABEL } from '../../../objects/routing/service-slices.ts';
import { slicesForDns } from '../federation/spread-routes.ts';
import { domainOf, hostOf, type NameView } from './cluster-records.ts';

/** The names of an address; undefined when it has none. */
export function namesOf(address: string, view: NameView): readonly string[] | undefined {
  const services = view.listLeadingTo('Service', { address }).map(domainOf);
  const { remoteZones } = view;
  const owners = view.listLeadingTo('EndpointSlice', { address }).map(({ metadata }) => {
    const { namespace, labels } = metadata;
    return view.get('Service', namespace, labels?.[SERVICE_LABEL] ?? '');
  });
  const holder = view.getByUid('Service', remoteZones?.holderOf(address) ?? '');
  const pods = [...owners, holder].flatMap((service) => {
    if (service?.spec?.clusterIP !== 'None') return [];
    return slicesForDns(view, remoteZones, service)
      .flatMap(({ endpoints }) => endpoints)
      .filter((one) => one.conditions?.ready !== false && one.addresses.includes(address))
      .map((one) => `${hostOf(one, address)}.${domainOf(service)}`);
  });
  const virtual = holder && view.virtualIpsOf?.(holder).includes(address) ? [domainOf(holder)] : [];
  const names = [...new Set([...services, ...virtual, ...pods])];
  return names.length === 0 ? undefined : names;
}

/** The domain and the address of a reverse name, such as `4.3.2.1.in-addr.arpa`; undefined for anything else. */
export function parseReverseName(
  name: string,
): { readonly zone: string; readonly address: string } | undefined {
  const [, reversed = '', zone = ''] = /^([\da-f.]+)\.(in-addr\.arpa|ip6\.arpa)$/.exec(name) ?? [];
  const parts = reversed.split('.').toReversed();
  const isWhole = zone === 'in-addr.arpa' ? parts.length === 4 : parts.length === 32;
  const text =
    zone === 'in-addr.arpa' ? parts.join('.') : parts.join('').replaceAll(/.{4}(?=.)/g, '$&:');
  const address = isWhole ? parseAddress(text) : undefined;
  return address && { zone, address: formatAddress(address) };
}

/** Whether an address is in one of these ranges. */
export function isWithin(address: string, ranges: readonly string[]): boolean {
  const asked = parseCidr(`${address}/${address.includes(':') ? 128 : 32}`);
  return asked !== undefined && ranges.some((range) => cidrContains(parseCidr(range)!, asked));
}
