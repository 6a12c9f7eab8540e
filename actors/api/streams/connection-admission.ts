// Runs admission webhooks and policies on a connection to a pod or a Service before it is made.

import type { Exchange } from '../exchange.ts';
import type { JsonObject } from '../request/json-object.ts';
import { flag } from '../request/parameters.ts';
import { admitOther } from '../writes/admission-step.ts';
import { forwardedPorts } from './port-forward.ts';

const KINDS: Readonly<Record<string, string>> = {
  attach: 'PodAttachOptions',
  exec: 'PodExecOptions',
  portforward: 'PodPortForwardOptions',
};
const FLAGS = ['stdin', 'stdout', 'stderr', 'tty'];

/** The connect options in Kubernetes' format, with only the options that were requested. */
function optionsOf({ request: { query }, route }: Exchange): JsonObject {
  // The rest of a proxy request's query is meant for the target.
  if (route.proxyPath !== undefined) return route.proxyPath === '' ? {} : { path: route.proxyPath };
  const ports = forwardedPorts(query);
  const container = query.get('container') ?? '';
  return {
    ...Object.fromEntries(FLAGS.filter((name) => flag(query, name)).map((name) => [name, true])),
    ...(container !== '' && { container }),
    ...(query.has('command') && { command: query.getAll('command') }),
    ...(ports.length > 0 && { ports }),
  };
}

/** The request after mutation by admission webhooks and policies. Throws if admission refuses the request. */
export async function admitConnection(exchange: Exchange): Promise<Exchange> {
  const { request, route, definition } = exchange;
  const kind = KINDS[route.subresource] ?? `${definition.names.kind}ProxyOptions`;
  const asked = optionsOf(exchange);
  const options = await admitOther(exchange, 'CONNECT', { group: '', version: 'v1', kind }, asked);
  if (options === asked) return exchange;
  if (route.proxyPath !== undefined) {
    const { path } = options;
    const proxyPath = typeof path !== 'string' ? '' : path.startsWith('/') ? path : `/${path}`;
    return { ...exchange, route: { ...route, proxyPath } };
  }
  const query = new URLSearchParams(
    Object.entries(options).flatMap(([name, value]) =>
      [value].flat().map((one): [string, string] => [name, String(one)]),
    ),
  );
  return { ...exchange, request: { ...request, query } };
}
