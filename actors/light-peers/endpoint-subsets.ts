// Chooses the endpoints of a large Service that one light peer routes to. Pure.
//
// A machine keeps its own pods, and each other pod if a hash of both names falls below a fraction. The fraction is a
// power of two, so it changes only when the Service halves or doubles.

import { wantsVirtualIp } from '../kinds/core/service-annotations.ts';
import type { Stored } from '../kinds/kinds.ts';
import { hash32 } from '../kinds/values/stable-hash.ts';
import type { ObjectView } from '../objects/objects.ts';
import { slicesOfService } from '../objects/routing/service-slices.ts';
import { isHandWritten } from './zone-needs.ts';

/** A machine keeps between this many ready endpoints of a Service and twice as many, on average. */
const KEPT_ENDPOINTS = 32;

type EndpointSlice = Stored<'EndpointSlice'>;

/**
 * A light peer keeps one in this many endpoints of a Service. It is 1 where every endpoint matters: for DNS records of
 * pods, session affinity and topology, and where the traffic of all clients may enter through one machine.
 */
export function divisorOf(view: ObjectView, path: string, backends: ReadonlySet<string>): number {
  const [namespace = '', name = ''] = path.split('/');
  const service = view.get('Service', namespace, name);
  const { type = 'ClusterIP', clusterIP, sessionAffinity, externalIPs = [] } = service?.spec ?? {};
  const isInner = type === 'ClusterIP' && externalIPs.length === 0 && !backends.has(path);
  const isPlain = clusterIP !== 'None' && sessionAffinity !== 'ClientIP';
  if (service === undefined || !isInner || !isPlain || wantsVirtualIp(service)) return 1;
  // Pods with other ports, or another IP family, are in other slices. Each such group must keep enough.
  const groups = new Map<string, number>();
  for (const slice of slicesOfService(view, namespace, name)) {
    // The hash needs the uid of a pod, which hand-written endpoints may lack. With topology hints, a subset might have
    // no endpoint in the node's topology zone.
    if (isHandWritten(slice) || slice.endpoints.some(({ hints }) => hints !== undefined)) return 1;
    const group = JSON.stringify([slice.addressType, slice.ports]);
    const ready = slice.endpoints.filter(({ conditions }) => conditions?.ready !== false).length;
    groups.set(group, (groups.get(group) ?? 0) + ready);
  }
  // Only ready endpoints count, or a Service with few ready pods among many could leave a node with none.
  const fewest = groups.size === 0 ? 0 : Math.min(...groups.values());
  return 2 ** Math.max(0, Math.floor(Math.log2(fewest / KEPT_ENDPOINTS)));
}

/** The slice as a node keeps it. It keeps an empty one too, by which a resumed stream knows that it is a subset. */
export function subsetOf(slice: EndpointSlice, divisor: number, node: string): object {
  // Seeded by the node, or all light peers would choose the same pods and the others would get no traffic from them.
  const seed = hash32(node);
  // The node's own pods always stay, because the traffic policy `Local` can use no others.
  const endpoints = slice.endpoints.filter(
    ({ nodeName, targetRef }) =>
      nodeName === node || mixed(hash32(targetRef?.uid ?? '', seed)) % divisor === 0,
  );
  // Without the fields that change with every write, the subset changes only with its own endpoints.
  const { name, namespace, uid, labels, ownerReferences } = slice.metadata;
  return { ...slice, metadata: { name, namespace, uid, labels, ownerReferences }, endpoints };
}

/** The low bits of FNV-1a depend only on the low bits of its input. */
const mixed = (hash: number): number => Math.imul(hash ^ (hash >>> 16), 0x85ebca6b) >>> 13;
