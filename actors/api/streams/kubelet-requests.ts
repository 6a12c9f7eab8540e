// Serves the read endpoints of the kubelet's API, at a node's kubelet port and through nodes/NAME/proxy.

import type { Node } from 'kubernetes-types/core/v1.d.ts';
import {
  KUBELET_PATHS,
  KUBELET_PORT,
  parseKubeletPath,
} from '../../objects/metrics/kubelet-api.ts';
import type { Attributes } from '../authorization/attributes.ts';
import type { Exchange } from '../exchange.ts';
import { readNewest } from '../reads/get.ts';
import { text, type ApiRequest, type ApiResponse } from '../request/api-request.ts';
import { parseRoute, type Route } from '../request/route.ts';
import { badRequest, methodNotAllowed, StatusError, unavailable } from '../status.ts';
import { admitConnection } from './connection-admission.ts';
import { proxiedName } from './proxy-target.ts';

/** By the first segment of a path, the subresources of nodes that each permit it, as at a kubelet. Default: `proxy`. */
const SUBRESOURCES: ReadonlyMap<string, readonly string[]> = new Map([
  ['healthz', ['healthz', 'proxy']],
  ['metrics', ['metrics']],
  ['pods', ['pods', 'proxy']],
  ['stats', ['stats']],
]);

/** A request to the kubelet's port has the route of the same request through nodes/NAME/proxy. */
export const routeOf = ({ method, path, query, kubeletOf }: ApiRequest): Route =>
  parseRoute(
    method,
    kubeletOf === undefined ? path : `/api/v1/nodes/${kubeletOf}/proxy/${path.replace(/^\//, '')}`,
    query,
  );

/** What to authorize: at the kubelet's port the subresource of the path, and otherwise `asked`. */
export function withKubeletSubresource(
  asked: Attributes,
  { path, kubeletOf }: ApiRequest,
  isAllowed: (asked: Attributes) => boolean,
): Attributes {
  if (kubeletOf === undefined || asked.type !== 'resource') return asked;
  const [first] = path.replace(/^\//, '').split('/');
  const choices = (SUBRESOURCES.get(first!) ?? []).map((subresource) => ({
    ...asked,
    subresource,
  }));
  return choices.find(isAllowed) ?? choices.at(-1) ?? asked;
}

/** The node and the path of a request through the API. Throws 400, 403 or 404. */
async function proxiedPage(exchange: Exchange): Promise<readonly [string, string]> {
  const { name, port } = proxiedName(exchange.route.name);
  const { proxyPath = '' } = (await admitConnection(exchange)).route;
  // The query is meant for the node, so it is ignored, as for a write.
  const route = { ...exchange.route, name, verb: 'create' } as const;
  const { status } = (await readNewest({ ...exchange, route })) as Node;
  const own = status?.daemonEndpoints?.kubeletEndpoint?.Port;
  if (port !== '' && Number(port) !== own && Number(port) !== KUBELET_PORT) {
    throw badRequest(
      `cannot proxy to port ${JSON.stringify(port)} of a node: omit the port, or use the proxy of a pod or Service`,
    );
  }
  return [name, proxyPath];
}

/** Throws a StatusError. */
export async function answerKubelet(exchange: Exchange): Promise<ApiResponse> {
  const { gateway, request, route } = exchange;
  const [node, asked = ''] =
    request.kubeletOf === undefined ? await proxiedPage(exchange) : [route.name, route.proxyPath];
  const path = parseKubeletPath(asked);
  if (path === undefined) {
    const served = `a node serves only ${KUBELET_PATHS.join(', ')}`;
    throw new StatusError(404, 'NotFound', `there is no path ${JSON.stringify(asked)}: ${served}`);
  }
  if (request.method !== 'GET' && request.method !== 'HEAD') throw methodNotAllowed();
  const page = await gateway.readKubeletPage?.(node, path);
  if (page?.ok !== true) throw unavailable(page?.error.message ?? 'this server reaches no nodes');
  return text(page.value.text, 200, { 'content-type': page.value.contentType });
}
