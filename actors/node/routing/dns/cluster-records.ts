// The DNS records of Services and pods, by Kubernetes' DNS-based service discovery, version 1.1.0. Pure.
//
//   SERVICE.NAMESPACE.svc                   its cluster addresses; headless: its ready pods; ExternalName: a CNAME
//   ALIAS.NAMESPACE.svc                     the same, for a name in the Service's annotation
//   NAME.NAMESPACE.svc                      the same, for a Service of another namespace on a shared network
//   HOST.SERVICE.NAMESPACE.svc              one pod of the Service
//   _PORT._PROTOCOL.SERVICE.NAMESPACE.svc   the SRV record of a named port
//   A-B-C-D.NAMESPACE.pod                   the address A.B.C.D; likewise for IPv6

import type { Endpoint } from 'kubernetes-types/discovery/v1.d.ts';
import type { SrvData } from 'dns-packet';
import { CLUSTER_DOMAIN } from '../../../objects/routing/cluster-addresses.ts';
import { isIpAddress, isIpv4, isIpv6, withoutLeadingZeros } from '../../../values/ip-addresses.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  ALIAS_LABELS_LIMIT,
  sharedNetworksIn,
  LEADS_TO_INGRESS,
} from '../../../kinds/core/service-annotations.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { RemoteZones } from '../federation/remote-zones.ts';
import { slicesForDns } from '../federation/spread-routes.ts';

export type ClusterRecord =
  | { readonly type: 'A' | 'AAAA' | 'PTR' | 'TXT'; readonly data: string }
  | { readonly type: 'CNAME'; readonly data: string }
  | { readonly type: 'SRV'; readonly data: SrvData };

export interface NameView extends Pick<
  ObjectView,
  'get' | 'getByUid' | 'listSelected' | 'listLeadingTo'
> {
  /** Adds the pods of other zones. */
  readonly remoteZones?: RemoteZones | undefined;
  /** The addresses that replace the pods' in answers for a headless Service. Default: none. */
  readonly virtualIpsOf?: (service: Stored<'Service'>) => readonly string[];
}

const SCHEMA_VERSION = '1.1.0';

/** The longest name that can exist, without the cluster's domain: `ALIAS.NAMESPACE.svc`. */
const LABELS_LIMIT = ALIAS_LABELS_LIMIT + 2;

/**
 * All records of a name, which is given by its labels without the cluster's domain. Empty when only names below it
 * exist; undefined when there is no such name.
 */
export function recordsAt(
  labels: readonly string[],
  view: NameView,
): readonly ClusterRecord[] | undefined {
  if (labels.length > LABELS_LIMIT) return undefined;
  const [tree, namespace, name, ...inside] = labels.toReversed();
  if (tree === undefined) return [];
  if (tree === 'dns-version') {
    return namespace === undefined ? [{ type: 'TXT', data: SCHEMA_VERSION }] : undefined;
  }
  if (tree !== 'svc' && tree !== 'pod') return undefined;
  if (namespace === undefined) return [];
  const isPort = inside.length === 2 && inside.every((label) => label.startsWith('_'));
  // Resolvers first try each external name with the cluster's search domains. These need only a lookup in one index.
  if (inside.length > 1 && !isPort) return aliasRecords(labels, view);
  if (view.get('Namespace', '', namespace) === undefined) return undefined;
  if (name === undefined) return [];
  if (tree === 'pod') return inside.length === 0 ? podRecords(name) : undefined;
  const service = view.get('Service', namespace, name);
  const records = service && serviceRecords(service, inside, view);
  if (records !== undefined || (service && ownsName(service, inside, view))) return records;
  const isShort = inside.length === 0;
  return aliasRecords(labels, view) ?? (isShort ? sharedRecords(name, namespace, view) : undefined);
}

/** Only for names without a dot, so that no project can take over another's lookups of an outside host. */
function sharedRecords(
  name: string,
  namespace: string,
  view: NameView,
): readonly ClusterRecord[] | undefined {
  const own = view.listLeadingTo('Service', { sharedFrom: namespace });
  const [oldest] = [...new Set(own.flatMap(sharedNetworksIn))]
    .flatMap((network) => view.listLeadingTo('Service', { sharedName: `${name} ${network}` }))
    .toSorted((a, b) => (seniorityOf(a) < seniorityOf(b) ? -1 : 1));
  return oldest && serviceRecords(oldest, [], view);
}

function aliasRecords(
  labels: readonly string[],
  view: NameView,
): readonly ClusterRecord[] | undefined {
  if (labels.at(-1) !== 'svc') return undefined;
  const [oldest] = view
    .listLeadingTo('Service', { dnsAlias: labels.slice(0, -1).join('.') })
    .toSorted((a, b) => (seniorityOf(a) < seniorityOf(b) ? -1 : 1));
  return oldest && serviceRecords(oldest, [], view);
}

/** Creation times have whole seconds, so the name breaks ties. */
const seniorityOf = ({ metadata }: Stored<'Service'>): string =>
  `${metadata.creationTimestamp} ${metadata.name}`;

/** A Service and its pods keep their names while they are not ready, so that no alias gets their clients. */
const ownsName = (service: Stored<'Service'>, [host]: readonly string[], view: NameView): boolean =>
  host === undefined ||
  slicesForDns(view, view.remoteZones, service).some(({ endpoints }) =>
    endpoints.some((one) => one.addresses.some((address) => hostOf(one, address) === host)),
  );

function podRecords(label: string): readonly ClusterRecord[] | undefined {
  const records = addressRecords([label.replaceAll('-', '.'), label.replaceAll('-', ':')]);
  return records.length === 0 ? undefined : records;
}

/** `inside` are the labels before the Service's, the nearest first: none, a pod, a protocol, or also a port. */
function serviceRecords(
  service: Stored<'Service'>,
  [first, port]: readonly string[],
  view: NameView,
): readonly ClusterRecord[] | undefined {
  const { type, clusterIP = '', clusterIPs = [clusterIP], externalName = '' } = service.spec ?? {};
  if (type === 'ExternalName') {
    // An IP address cannot be the target of a CNAME.
    const isName = first === undefined && !isIpAddress(externalName);
    return isName ? [{ type: 'CNAME', data: externalName }] : undefined;
  }
  const ingress = service.metadata.annotations?.[LEADS_TO_INGRESS];
  if (ingress !== undefined && first === undefined) {
    const { status } = view.get('Ingress', service.metadata.namespace, ingress) ?? {};
    return addressRecords((status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []));
  }
  const isHeadless = clusterIP === 'None';
  const ports = (): readonly NamedPort[] =>
    isHeadless ? podPorts(service, view) : ownPorts(service);
  if (first?.startsWith('_') === true) {
    const named = ports().filter(({ protocol }) => `_${protocol.toLowerCase()}` === first);
    const asked = named.filter((each) => port === undefined || `_${each.port}` === port);
    if (asked.length === 0) return undefined;
    return port === undefined ? [] : asked.map(srvRecord);
  }
  if (first === undefined && !isHeadless) {
    return [...addressRecords(clusterIPs), ...ports().map(srvRecord)];
  }
  const virtual = first === undefined ? (view.virtualIpsOf?.(service) ?? []) : [];
  if (virtual.length > 0) return [...addressRecords(virtual), ...ports().map(srvRecord)];
  const pods = readyPods(service, view).filter(({ host }) => first === undefined || host === first);
  // By the specification, a headless Service without any ready pod has no name.
  if (pods.length === 0) return undefined;
  const addresses = addressRecords(pods.map(({ address }) => address));
  return first === undefined ? [...addresses, ...ports().map(srvRecord)] : addresses;
}

const addressRecords = (addresses: readonly string[]): readonly ClusterRecord[] =>
  [...new Set(addresses.map(withoutLeadingZeros))].flatMap((data): readonly ClusterRecord[] => {
    if (isIpv4(data)) return [{ type: 'A', data }];
    return isIpv6(data) ? [{ type: 'AAAA', data }] : [];
  });

interface NamedPort {
  readonly port: string;
  readonly protocol: string;
  readonly data: SrvData;
}

const srvRecord = ({ data }: NamedPort): ClusterRecord => ({ type: 'SRV', data });

const srv = (port: number, target: string): SrvData => ({ priority: 0, weight: 100, port, target });

function ownPorts(service: Stored<'Service'>): readonly NamedPort[] {
  return (service.spec?.ports ?? []).flatMap(({ name = '', protocol = 'TCP', port }) =>
    name === '' ? [] : [{ port: name, protocol, data: srv(port, domainOf(service)) }],
  );
}

function podPorts(service: Stored<'Service'>, view: NameView): readonly NamedPort[] {
  return readyPods(service, view).flatMap(({ host, ports }) =>
    ports.flatMap(({ name = '', protocol = 'TCP', port }) =>
      name === '' || port === undefined
        ? []
        : [{ port: name, protocol, data: srv(port, `${host}.${domainOf(service)}`) }],
    ),
  );
}

/** A pod's name below its headless Service: its hostname, or else its address. */
export const hostOf = ({ hostname }: Endpoint, address: string): string =>
  hostname ?? address.replaceAll(/[.:]/g, '-');

/** Without a trailing dot. */
export const domainOf = ({ metadata }: Stored<'Service'>): string =>
  `${metadata.name}.${metadata.namespace}.svc.${CLUSTER_DOMAIN}`;

function readyPods(service: Stored<'Service'>, view: NameView) {
  return slicesForDns(view, view.remoteZones, service).flatMap(({ endpoints, ports = [] }) =>
    endpoints
      .filter(({ conditions }) => conditions?.ready !== false)
      .flatMap((endpoint) =>
        endpoint.addresses.map((address) => ({ host: hostOf(endpoint, address), address, ports })),
      ),
  );
}
