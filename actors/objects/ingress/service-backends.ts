// Resolves the backends of Ingresses: a Service's port, or the target of an ExternalName Service. Pure.

import type { ServiceBackendPort } from 'kubernetes-types/networking/v1.d.ts';
import type { ObjectView } from '../objects.ts';
import { CLUSTER_DOMAIN } from '../routing/cluster-addresses.ts';
import type { HttpBackend } from './http-routes.ts';

export type ResolvedBackend = HttpBackend | { readonly problem: string };

type View = Pick<ObjectView, 'get'>;

/** The most ExternalName Services that may lead from one to the next. */
const CHAIN_LIMIT = 4;

export function serviceBackend(
  view: View,
  namespace: string,
  service: string,
  { name = '', number }: ServiceBackendPort,
  depth = 0,
): ResolvedBackend {
  const { spec } = view.get('Service', namespace, service) ?? {};
  if (spec === undefined) return { problem: `there is no Service ${service}` };
  const port = spec.ports?.find((one) => (name === '' ? one.port === number : one.name === name));
  const missing = { problem: `Service ${service} has no port ${name === '' ? number : name}` };
  if (spec.type !== 'ExternalName') {
    return port === undefined ? missing : { namespace, service, port: port.port, weight: 1 };
  }
  // An ExternalName Service need not list its ports.
  const target = Number(port?.targetPort) || (port?.port ?? number);
  if (target === undefined) return missing;
  if (depth === CHAIN_LIMIT) return { problem: `the ExternalName Service ${service} is in a loop` };
  const host = spec.externalName ?? '';
  // ingress-nginx finds SERVICE.NAMESPACE through the search domains of its pod.
  const [, first = '', second = ''] = /^([^.]+)\.([^.]+)$/.exec(host) ?? [];
  const isShort = view.get('Service', second, first) !== undefined;
  return hostBackend(view, namespace, isShort ? `${host}.svc` : host, target, depth + 1);
}

/** The backend for a host name that an object of `client` refers to: a Service's DNS name, or an external host. */
export function hostBackend(
  view: View,
  client: string,
  name: string,
  port: number,
  depth = 0,
): ResolvedBackend {
  const host = name.toLowerCase().replace(/\.$/, '');
  const local = host.replace(`.svc.${CLUSTER_DOMAIN}`, '.svc');
  const [, service, namespace] = /^([^.]+)\.([^.]+)\.svc$/.exec(local) ?? [];
  if (service !== undefined && namespace !== undefined) {
    const found = serviceBackend(view, namespace, service, { number: port }, depth);
    return 'problem' in found ? { problem: `${host}: ${found.problem}` } : { ...found, client };
  }
  if (local.endsWith('.svc') || host.endsWith(`.${CLUSTER_DOMAIN}`)) {
    return { problem: `${host} is not a Service: use SERVICE.NAMESPACE.svc.${CLUSTER_DOMAIN}` };
  }
  return { namespace: client, service: 'external', port, weight: 1, client, externalHost: host };
}
