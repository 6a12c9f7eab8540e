// Finds the target of pods/NAME/proxy and services/NAME/proxy: which pod, which port, with or without TLS.

import type { Pod, Service } from 'kubernetes-types/core/v1.d.ts';
import { readyBackends, type Backend } from '../../objects/routing/services/service-backend.ts';
import { slicesOfService } from '../../objects/routing/service-slices.ts';
import type { Exchange } from '../exchange.ts';
import { readNewest } from '../reads/get.ts';
import type { ApiResponse, ProxyTarget } from '../request/api-request.ts';
import type { ResourceRoute } from '../request/route.ts';
import { badRequest, methodNotAllowed, noSuchPath, unavailable } from '../status.ts';
import { admitConnection } from './connection-admission.ts';
import { podTarget } from './pod-log.ts';
import { portNumber } from './port-forward.ts';

/** The default port if neither the request nor the pod names a port. */
const HTTP_PORT = 80;

/** Parses `[SCHEME:]NAME[:PORT]` in a path. Throws 400. */
export function proxiedName(text: string): {
  readonly name: string;
  readonly port: string;
  readonly isSecure: boolean;
} {
  const parts = text.split(':');
  const [scheme, name, port] =
    parts.length === 3 ? parts : parts.length === 2 ? ['', ...parts] : ['', text, ''];
  const isScheme = scheme === '' || scheme === 'http' || scheme === 'https';
  if (parts.length > 3 || !isScheme || name === undefined || name === '') {
    throw badRequest(
      `invalid proxy request ${JSON.stringify(text)}: [SCHEME:]NAME[:PORT] is needed`,
    );
  }
  return { name, port: port ?? '', isSecure: scheme === 'https' };
}

/** The port in the path, or the first one that the pod declares. Throws 400. */
function podPort(pod: Readonly<Pod>, text: string): number {
  if (text === '') {
    const declared = (pod.spec?.containers ?? []).flatMap(({ ports }) => ports ?? []);
    return declared[0]?.containerPort ?? HTTP_PORT;
  }
  const port = portNumber(text);
  if (port === undefined) throw badRequest(`invalid port ${JSON.stringify(text)} of a pod`);
  return port;
}

/** One of the pods behind a port of the Service. Throws 503 when there is none. */
function servicePod({ gateway }: Exchange, service: Readonly<Service>, text: string): Backend {
  const name = service.metadata?.name ?? '';
  const number = portNumber(text);
  const ports = service.spec?.ports ?? [];
  const named = number === undefined ? text : ports.find(({ port }) => port === number)?.name;
  if (number !== undefined && !ports.some(({ port }) => port === number)) {
    throw unavailable(`no service port ${number} found for service ${JSON.stringify(name)}`);
  }
  const slices = slicesOfService(gateway.objects.view, service.metadata?.namespace ?? '', name);
  const ready = readyBackends(slices, named ?? '');
  const chosen = ready[gateway.random.integer(Math.max(1, ready.length))];
  if (chosen !== undefined) return chosen;
  throw unavailable(`no endpoints available for service ${JSON.stringify(name)}`);
}

/** Throws a StatusError when the target cannot be reached, and for nodes. */
export async function proxyTarget(exchange: Exchange): Promise<ProxyTarget> {
  const { gateway, route, definition, request } = exchange;
  const { id: kind } = definition;
  if (kind === 'Node') {
    throw methodNotAllowed(
      "a connection to a node cannot be upgraded: use a pod's log, exec, portforward or proxy subresource",
    );
  }
  if (kind !== 'Pod' && kind !== 'Service') throw noSuchPath();
  const { name, port, isSecure } = proxiedName(route.name);
  const { proxyPath: path = '' } = (await admitConnection(exchange)).route;
  // The query is meant for the proxy's target, so it is ignored, as for a write.
  const named: ResourceRoute = { ...route, name, verb: 'create' };
  const object = await readNewest({ ...exchange, route: named });
  const found =
    kind === 'Pod'
      ? { target: podTarget(object as Pod), port: podPort(object as Pod, port) }
      : servicePod(exchange, object as Service, port);
  return {
    dial: () => gateway.streams.connect(found.target, found.port),
    isSecure,
    path: path === '' ? '/' : path,
    base: request.path.slice(0, request.path.length - (route.proxyPath ?? '').length),
  };
}

/** Serves a proxy request without an upgrade. A path that ends with `proxy` is redirected to `proxy/`. */
export async function answerProxy(exchange: Exchange): Promise<ApiResponse> {
  const { request, route } = exchange;
  const target = await proxyTarget(exchange);
  if ((route.proxyPath ?? '') === '' && (request.method === 'GET' || request.method === 'HEAD')) {
    const query = request.query.toString();
    const location = `${request.path}/${query === '' ? '' : `?${query}`}`;
    return { type: 'text', status: 301, headers: { location }, text: '' };
  }
  return { type: 'proxy', status: 200, headers: {}, target };
}
