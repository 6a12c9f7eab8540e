// Creates the Service `kube-dns`, by whose name charts find the cluster's DNS server. It has no endpoints, because every
// peer serves its address for the pods of its own machine.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import { DNS_SERVICE } from '../../../objects/routing/cluster-addresses.ts';
import { familyOf } from '../../../objects/routing/range-rules.ts';
import { dnsAddressOf, networkOf } from '../../../objects/routing/zone-network.ts';
import { NO_PLAN, type Controller } from '../../duties/controller.ts';
import { contentPlan } from '../access/namespace-content.ts';
import { hasEngine } from './api-endpoints-controller.ts';

const { namespace, name, port } = DNS_SERVICE;

const serviceAt = (clusterIP: string): Service => ({
  metadata: {
    name,
    namespace,
    labels: { 'k8s-app': name, 'kubernetes.io/cluster-service': 'true' },
  },
  spec: {
    clusterIP,
    clusterIPs: [clusterIP],
    ipFamilyPolicy: 'SingleStack',
    ipFamilies: [familyOf(clusterIP)],
    ports: [
      { name: 'dns', port, protocol: 'UDP' },
      { name: 'dns-tcp', port, protocol: 'TCP' },
    ],
  },
});

/** A Service of that name that users have created stays as it is. */
export const dnsServiceController = (records: Pick<StoreView, 'get'>): Controller => ({
  name: 'dns-service',
  writes: { Service: ['create'] },
  kinds: ['Node', 'Namespace', 'Service'],
  keysOf: ({ kind, key }) =>
    kind === 'Node' || key.name === namespace || key.name === name ? [name] : [],
  allKeys: () => [name],
  reconcile: (view, _key, moment) => {
    if (view.get('Service', namespace, name) !== undefined) return NO_PLAN;
    if (!view.list('Node').some(hasEngine)) return NO_PLAN;
    const service = serviceAt(dnsAddressOf(networkOf(records)));
    return contentPlan(view, 'Service', service, namespace, moment);
  },
});
