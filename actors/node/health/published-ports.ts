// The ports at which Services and pods accept clients from outside the cluster. Pure.

import type { ObjectView } from '../../objects/objects.ts';
import { podClaims } from '../../objects/routing/port-claims.ts';
import type { Stored } from '../../kinds/kinds.ts';
import {
  familiesOf,
  defaultAccess,
  type DefaultAccess,
  exceptionFor,
} from '../../objects/routing/firewall-defaults.ts';
import { grantedTo } from '../../objects/access/namespace-grants.ts';

/** A port of a Service or pod at an address outside the cluster network. */
export interface PublishedPort {
  /** Such as `Service shop/db`. */
  readonly owner: string;
  readonly namespace: string;
  readonly protocol: string;
  readonly port: number;
  /** The ports behind it, by which a database is recognised at any node port. */
  readonly behind: readonly number[];
  readonly families: readonly string[];
  /** Whether `loadBalancerSourceRanges` applies. */
  readonly hasSourceRanges: boolean;
  /** The node of a host port. Other ports are on all nodes. */
  readonly node?: string | undefined;
}

const DATABASES: ReadonlyMap<number, string> = new Map([
  [1433, 'SQL Server'],
  [1521, 'Oracle'],
  [2379, 'etcd'],
  [3306, 'MySQL'],
  [5432, 'PostgreSQL'],
  [5984, 'CouchDB'],
  [6379, 'Redis'],
  [8123, 'ClickHouse'],
  [9042, 'Cassandra'],
  [9200, 'Elasticsearch'],
  [11211, 'Memcached'],
  [26257, 'CockroachDB'],
  [27017, 'MongoDB'],
]);

/** The most ports that are compared with each machine's firewall. Databases come first. */
const PORTS_LIMIT = 200;

export const databaseOf = ({ port, behind }: PublishedPort): string | undefined =>
  [port, ...behind].map((one) => DATABASES.get(one)).find((name) => name !== undefined);

export function portsPublishedBy(
  services: readonly Stored<'Service'>[],
  pods: readonly Stored<'Pod'>[],
): readonly PublishedPort[] {
  const ofServices = services.flatMap((service) => {
    const { metadata, spec = {}, status } = service;
    const hasExternalIPs = (spec.externalIPs ?? []).length > 0;
    const hasAddress = hasExternalIPs || (status?.loadBalancer?.ingress ?? []).length > 0;
    return (spec.ports ?? []).flatMap(
      ({ port, nodePort, targetPort, protocol = 'TCP' }): readonly PublishedPort[] => {
        if (!hasAddress && !nodePort) return [];
        const common = {
          owner: `Service ${metadata.namespace}/${metadata.name}`,
          namespace: metadata.namespace,
          protocol,
          behind: typeof targetPort === 'number' ? [port, targetPort] : [port],
          families: familiesOf(service),
        };
        const hasSourceRanges = !hasExternalIPs && (spec.loadBalancerSourceRanges ?? []).length > 0;
        return [
          ...(hasAddress ? [{ ...common, port, hasSourceRanges }] : []),
          ...(nodePort ? [{ ...common, port: nodePort, hasSourceRanges: false }] : []),
        ];
      },
    );
  });
  const ofPods = pods.flatMap((pod) => {
    // The firewall treats a pod in the host network like any other process.
    if (pod.spec?.hostNetwork === true) return [];
    return podClaims(pod)
      .filter(({ address = '' }) => !/^(127\.|::1$)/.test(address))
      .map(({ claimant, protocol, port, node }): PublishedPort => ({
        owner: claimant,
        namespace: pod.metadata.namespace,
        protocol,
        port,
        node,
        behind: (pod.spec?.containers ?? [])
          .flatMap(({ ports = [] }) => ports)
          .flatMap((one) => (one.hostPort === port ? [one.containerPort] : [])),
        families: (pod.status?.podIPs ?? [{ ip: '' }]).map(({ ip = '' }) =>
          ip.includes(':') ? 'ip6' : 'ip',
        ),
        hasSourceRanges: false,
      }));
  });
  return [...ofServices, ...ofPods];
}

export interface ExaminedPort extends PublishedPort {
  /** By node, what the default of its firewall does to the port. Nodes that leave it open are absent. */
  readonly byDefault: ReadonlyMap<string, DefaultAccess>;
}

/** `honoursDefaults` is false until an upgraded zone has recorded its exceptions. */
export function publishedPorts(
  view: Pick<ObjectView, 'get' | 'list'>,
  honoursDefaults: boolean,
): readonly ExaminedPort[] {
  const all = portsPublishedBy(view.list('Service'), view.list('Pod'));
  const nodes = honoursDefaults ? view.list('Node') : [];
  return [
    ...all.filter((one) => databaseOf(one) !== undefined),
    ...all.filter((one) => databaseOf(one) === undefined),
  ]
    .slice(0, PORTS_LIMIT)
    .map((one) => {
      const exceptions = grantedTo(view.get('Namespace', '', one.namespace), 'firewall-exceptions');
      const accesses = (exceptions.includes(exceptionFor(one)) ? [] : nodes)
        .map((node) => [node.metadata.name, defaultAccess(node, one)] as const)
        .filter(([, access]) => access !== 'open');
      return { ...one, byDefault: new Map(accesses) };
    });
}
