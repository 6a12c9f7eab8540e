// Keeps the Service `kubernetes`, by which containers reach the API, with every live peer as its endpoint. The
// Service of a published dashboard gets the same endpoints.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { Endpoint } from 'kubernetes-types/discovery/v1.d.ts';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';
import { API_SERVICE } from '../../../objects/routing/cluster-addresses.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { firstAddress, formatAddress, parseCidr } from '../../../values/cidr.ts';
import { isIpAddress } from '../../../values/ip-addresses.ts';
import { familyOf, type IpFamily } from '../../../objects/routing/range-rules.ts';
import { apiAddressOf, networkOf } from '../../../objects/routing/zone-network.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { SERVICE_LABEL } from '../../../objects/routing/service-slices.ts';
import { DASHBOARD } from '../../../objects/users/published-host.ts';
import { contentPlan } from '../access/namespace-content.ts';
import type { Backend } from './endpoint.ts';
import { serviceAsOwner, slicesOf, slicingPlan } from './endpoints-controller.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The maximum number of peers listed as endpoints. More would be useless, since each connection tries only a few. */
const PEERS_LIMIT = 100;

const PORT_NAME = 'https';
const KEY = workKey(API_SERVICE.namespace, API_SERVICE.name);
const KEYS = [KEY, workKey(DASHBOARD.namespace, DASHBOARD.name)];

const serviceAt = (clusterIP: string): Service => ({
  metadata: {
    name: API_SERVICE.name,
    namespace: API_SERVICE.namespace,
    labels: { component: 'apiserver', provider: 'kubernetes' },
  },
  spec: {
    clusterIP,
    clusterIPs: [clusterIP],
    ipFamilyPolicy: 'SingleStack',
    ipFamilies: [familyOf(clusterIP)],
    ports: [{ name: PORT_NAME, port: API_SERVICE.port, protocol: 'TCP' }],
  },
});

export const isApiService = (metadata: ObjectMeta | undefined): boolean =>
  metadata?.name === API_SERVICE.name && metadata.namespace === API_SERVICE.namespace;

/**
 * Whether the node has a container engine. Only containers use the Service `kubernetes`; pods that run as processes
 * call their own peer.
 */
export const hasEngine = ({ metadata }: Stored<'Node'>): boolean =>
  metadata.annotations?.['skein.dev/drivers']?.includes('cri') === true;

/** The address of the API of the peer on this node; undefined if that is a host name. */
function apiOf({
  metadata,
}: Stored<'Node'>): { readonly host: string; readonly port: number } | undefined {
  const [, host = '', port] =
    /^\[?(.*?)\]?:(\d+)$/.exec(metadata.annotations?.['skein.dev/api'] ?? '') ?? [];
  return isIpAddress(host) ? { host, port: Number(port) } : undefined;
}

/**
 * The peers of ready nodes. If some have IPv6 addresses, not every machine may reach every other's, so peers are listed
 * with their addresses in the pod network.
 */
function apiBackends(nodes: readonly Stored<'Node'>[], family: IpFamily): readonly Backend[] {
  const families = new Set(nodes.flatMap((node) => apiOf(node)?.host ?? []).map(familyOf));
  const usesPodNetwork = families.has('IPv6') && (family === 'IPv4' || families.has('IPv4'));
  return nodes.flatMap((node) => {
    const api = apiOf(node);
    if (api === undefined || findCondition(node.status?.conditions, 'Ready')?.status !== 'True')
      return [];
    const range =
      usesPodNetwork && hasEngine(node)
        ? parseCidr(node.spec?.podCIDRs?.find((one) => familyOf(one) === family) ?? '')
        : undefined;
    const endpoint: Endpoint = {
      addresses: [range === undefined ? api.host : formatAddress(firstAddress(range))],
      conditions: { ready: true },
      nodeName: node.metadata.name,
    };
    return [{ endpoint, ports: [{ name: PORT_NAME, port: api.port, protocol: 'TCP' }] }];
  });
}

function reconcileApiEndpoints(
  view: ObjectView,
  key: string,
  moment: Moment,
  records: Pick<StoreView, 'get'>,
  isAlwaysThere: boolean,
): Plan {
  const { namespace, name } = parseWorkKey(key);
  const known = view.get('Service', namespace, name);
  // The slices of a Service that has a selector, or is being deleted, belong to the EndpointSlice controller.
  const isOurs =
    !!known &&
    !known.metadata.deletionTimestamp &&
    !known.spec?.selector &&
    !known.spec?.externalName;
  if (key !== KEY && !isOurs) return NO_PLAN;
  const nodes = view.list('Node');
  if (known === undefined) {
    if (!isAlwaysThere && !nodes.some(hasEngine)) return NO_PLAN;
    const service = serviceAt(apiAddressOf(networkOf(records)));
    return contentPlan(view, 'Service', service, namespace, moment);
  }
  const backends = apiBackends(nodes, familyOf(apiAddressOf(networkOf(records)))).slice(
    0,
    PEERS_LIMIT,
  );
  const slices = slicesOf(view, namespace, name);
  return slicingPlan(serviceAsOwner(known), slices, backends, moment);
}

/**
 * `isAlwaysThere` maintains the Service even if no container needs it, for clients that expect it of every API server.
 */
export const apiEndpointsController = (
  records: Pick<StoreView, 'get'>,
  isAlwaysThere: boolean,
): Controller => ({
  name: 'api-endpoints',
  writes: { Service: ['create'], EndpointSlice: ['create', 'update', 'delete'] },
  kinds: ['Node', 'Namespace', 'Service', 'EndpointSlice'],
  keysOf: ({ kind, key, object, previous }) => {
    if (kind === 'Node') return KEYS;
    if (kind === 'Namespace') return key.name === API_SERVICE.namespace ? [KEY] : [];
    const metadata = (object ?? previous)?.metadata;
    const name = kind === 'Service' ? key.name : metadata?.labels?.[SERVICE_LABEL];
    return KEYS.filter((one) => one === workKey(key.namespace, name));
  },
  allKeys: () => KEYS,
  reconcile: (view, key, moment) =>
    reconcileApiEndpoints(view, key, moment, records, isAlwaysThere),
});
