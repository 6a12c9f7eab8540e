// The public addresses of Ingresses, Gateways and LoadBalancers, which the zones of a spread namespace report to each
// other and list in the status of their mirrors. Pure.
//
//   own status --public addresses only--> report --mirrored--> status in other zones, while this zone is reachable

import { z } from 'zod';
import { prefixEnd, watchAlways } from '../../../consensus/index.ts';
import type { Store } from '../../../consensus/index.ts';
import { ENDPOINTS_LIMIT, PUBLIC_ADDRESSES_LIMIT } from '../../../mesh/index.ts';
import type { FederationLinks } from '../../../mesh/index.ts';
import type { KindId, KubernetesObject, Stored } from '../../kinds/kinds.ts';
import { isIpAddress } from '../../values/ip-addresses.ts';
import { charterOf, charterRecord, spreadOf } from '../federation/charter.ts';
import { namespaceReport, reportedName } from '../federation/namespace-reports.ts';
import type { NamespaceReport } from '../federation/namespace-reports.ts';
import { GATEWAY_KINDS } from '../ingress/gateway/gateway-kinds.ts';
import type { ObjectView } from '../objects.ts';
import { DETECTED_KEY, isPrivate, publicAddressesOf } from '../routing/machine-ports.ts';
import { interleave } from './interleave.ts';
import { PROBE_PATH } from './delegated-domain.ts';
import { ALL_COUNTS_PREFIX } from '../federation/record-prefixes.ts';

const KINDS: readonly KindId[] = ['Ingress', 'Service', GATEWAY_KINDS.Gateway];
const ADDRESSES_LIMIT = ENDPOINTS_LIMIT * PUBLIC_ADDRESSES_LIMIT;

/** The addresses by KIND/NAME. */
type ReportedAddresses = Readonly<Record<string, readonly string[]>>;

export const addressesReport: NamespaceReport<ReportedAddresses> = namespaceReport(
  'addresses',
  z.record(reportedName, z.array(z.string().refine(isIpAddress)).max(ADDRESSES_LIMIT)),
);

type Nodes = Pick<ObjectView, 'list'>;

const publicAddressesIn = (view: Nodes): ReadonlySet<string> =>
  new Set(view.list('Node').flatMap(publicAddressesOf));

/** The addresses in the status of an Ingress, a Service or a Gateway; none for other kinds. */
export function listedAddresses(kind: KindId, object: KubernetesObject | undefined): string[] {
  if (object === undefined || !KINDS.includes(kind)) return [];
  const { status } = object as Pick<Stored<'Ingress'>, 'status'> & {
    readonly status?: { readonly addresses?: readonly { readonly value: string }[] };
  };
  return (
    status?.addresses?.map(({ value }) => value) ??
    (status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? [])
  );
}

/** This zone's report about a namespace. */
export function reportedAddresses(view: Nodes, namespace: string): ReportedAddresses {
  const own = publicAddressesIn(view);
  const entries = KINDS.flatMap((kind) =>
    (view.list(kind, namespace) as readonly KubernetesObject[]).flatMap((object) => {
      const addresses = listedAddresses(kind, object).filter((address) => own.has(address));
      const key = `${kind}/${object.metadata?.name}`;
      return addresses.length === 0 ? [] : [[key, addresses.slice(0, ADDRESSES_LIMIT)] as const];
    }),
  );
  return Object.fromEntries(entries);
}

export interface RemoteAddresses {
  /** An object's public addresses in each other zone that is reachable and not drained. */
  readonly of: (kind: KindId, object: KubernetesObject) => readonly (readonly string[])[];
  /** Calls back when the result of `of` may have changed. Returns a function that stops watching. */
  readonly watch: (changed: () => void) => () => void;
}

export const NO_REMOTE_ADDRESSES: RemoteAddresses = { of: () => [], watch: () => () => undefined };

export const createRemoteAddresses = (
  store: Pick<Store, 'view' | 'watch'>,
  links: Pick<FederationLinks, 'zones' | 'onZones'>,
): RemoteAddresses => ({
  of: (kind, { metadata: { namespace = '', name } = {} }) => {
    const { view: records } = store;
    const { among = [] } = spreadOf(records, namespace) ?? {};
    return links
      .zones()
      .filter((zone) => zone.isReachable && among.includes(zone.name))
      .filter((zone) => charterOf(records)?.zones[zone.name]?.isDrained !== true)
      .map((zone) => addressesReport.read(records, zone.name, namespace)?.[`${kind}/${name}`] ?? [])
      .filter((addresses) => addresses.length > 0);
  },
  watch: (changed) => {
    const stops = [
      links.onZones(changed),
      charterRecord.watch(store, changed),
      watchAlways(store, ALL_COUNTS_PREFIX, prefixEnd(ALL_COUNTS_PREFIX), {
        events: (events) => {
          if (events.some(({ kv }) => addressesReport.namespaceOf(kv.key) !== undefined)) changed();
        },
        skipped: changed,
      }),
    ];
    return () => stops.forEach((stop) => stop());
  },
});

/**
 * The public ones among addresses of this zone's machines, or all if none is public. A machine whose internal address is
 * public counts too, unless the user has chosen the public machines with `--public-ip`.
 */
export function preferPublic(view: Nodes, addresses: readonly string[]): readonly string[] {
  const known = publicAddressesIn(view);
  const found = addresses.filter((address) => known.has(address));
  if (found.length === 0) return addresses;
  const isChosen = view
    .list('Node')
    .some(
      (node) =>
        publicAddressesOf(node).length > 0 &&
        node.metadata.annotations?.[DETECTED_KEY] === undefined,
    );
  return isChosen ? found : addresses.filter((address) => !isPrivate(address));
}

/** The most addresses that the status of a Gateway may have. Ingresses get the same, to keep DNS responses small. */
const STATUS_LIMIT = 16;

/** The addresses for the status of an Ingress or Gateway. Private addresses are listed only if there are no others. */
export function statusAddresses(
  view: Nodes,
  own: readonly string[],
  remote: readonly (readonly string[])[],
): readonly string[] {
  if (remote.length === 0) return preferPublic(view, own);
  const known = publicAddressesIn(view);
  const all = interleave([own.filter((address) => known.has(address)), ...remote]);
  return [...new Set(all)].slice(0, STATUS_LIMIT).sort();
}

/** Adds the response to the name servers' probes to the proxy's fixed responses, if its machine is a public endpoint. */
export const withProbeResponse = (
  { view, nodeName }: { readonly view: Pick<ObjectView, 'get'>; readonly nodeName: string },
  responses: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> =>
  publicAddressesOf(view.get('Node', '', nodeName)).length === 0
    ? responses
    : { ...responses, [PROBE_PATH]: nodeName };
