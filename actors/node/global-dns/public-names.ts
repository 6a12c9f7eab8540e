// The host names of a delegated domain, from the routes of Ingresses and Gateways and from namespaces. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import { isWithin, type DelegatedDomain } from '../../objects/global-dns/delegated-domain.ts';
import { whyNotServed } from '../../objects/global-dns/domains.ts';
import { ownerName, type HttpRoutes, type ListenPort } from '../../objects/ingress/http-routes.ts';
import type { ProbePort } from './name-server.ts';

export interface PublicName {
  /** A wildcard begins with `*.`. */
  readonly name: string;
  readonly namespace: string;
  /** The object that the name comes from, such as `Ingress shop/web`. */
  readonly source: string;
  readonly probe: ProbePort;
  /** Why the name does not resolve. */
  readonly excluded?: string | undefined;
}

/** Only HTTP shows which machine responds, and plain HTTP costs least. */
const PROBE_ORDER: readonly ListenPort['type'][] = ['http', 'https', 'tls', 'tcp'];
const HTTP: ListenPort = { port: 80, shown: 80, type: 'http' };

const probeOf = ({ port, type }: ListenPort): ProbePort => ({
  port,
  protocol: type === 'tls' ? 'tcp' : type,
});

/** Sorted by name. Of several sources for one name, the first that is served counts. */
export function publicNames(
  records: Pick<StoreView, 'get'>,
  domain: DelegatedDomain,
  { hosts, streams, doors }: Pick<HttpRoutes, 'hosts' | 'streams' | 'doors'>,
  namespaces: readonly string[],
): readonly PublicName[] {
  const listeners = doors.toSorted(
    (a, b) => PROBE_ORDER.indexOf(a.type) - PROBE_ORDER.indexOf(b.type),
  );
  const routes = [...hosts.flatMap((host) => host.routes), ...streams].filter(({ host }) =>
    isWithin(host, domain.name),
  );
  const names = new Map<string, PublicName>();
  const add = (next: PublicName): void => {
    const known = names.get(next.name);
    const isBetter = known === undefined || (known.excluded !== undefined && !next.excluded);
    if (isBetter) names.set(next.name, next);
  };
  const portOfNamespace = new Map<string, ListenPort>();
  for (const listener of listeners) {
    for (const { host, owner } of routes.filter(({ port }) => port === listener.port)) {
      const { namespace } = owner;
      const name = host.replace('**', '*');
      const excluded = domain.servers.some((server) => server.name === name)
        ? 'this is the name of a name server: choose another host'
        : listener.port === listener.shown
          ? whyNotServed(records, domain, namespace)
          : 'its Gateway has an address from the pool, and is not served at the public endpoints';
      if (!excluded && !portOfNamespace.has(namespace)) portOfNamespace.set(namespace, listener);
      add({ name, namespace, source: ownerName(owner), probe: probeOf(listener), excluded });
    }
  }
  for (const namespace of namespaces) {
    const name = `${namespace}.${domain.name}`;
    const isReserved =
      namespace.startsWith('kube-') || domain.servers.some((one) => one.name === name);
    if (isReserved || whyNotServed(records, domain, namespace)) continue;
    const listener =
      portOfNamespace.get(namespace) ?? listeners.find((one) => one.port === one.shown);
    add({ name, namespace, source: `Namespace ${namespace}`, probe: probeOf(listener ?? HTTP) });
  }
  return [...names.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}
