// API aggregation: proxies requests to the extension API servers that APIServices name.
//
//   request --> authenticate, authorize (here) --> APIService of its group and version? --> the server, with the user

import { AVAILABLE } from '../../kinds/apiregistration/api-service.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { findCondition } from '../../kinds/meta/conditions.ts';
import type { ObjectView } from '../../objects/objects.ts';
import {
  identityHeaders,
  serviceOfServer,
  tlsOfServer,
} from '../../objects/routing/services/extension-server.ts';
import { frontProxySecret } from '../../objects/routing/services/front-proxy.ts';
import { chooseBackend } from '../../objects/routing/services/service-backend.ts';
import type { ApiOptions } from '../options.ts';
import type { ApiRequest, ProxyTarget, User } from '../request/api-request.ts';
import type { Route } from '../request/route.ts';
import { unavailable } from '../status.ts';

export type ExtensionServer = Stored<'APIService'>;

export interface ExtensionServers {
  /** The extension server for this route; undefined if this API server handles it. */
  readonly at: (route: Route) => ExtensionServer | undefined;
  /** All extension API servers, the highest priority first. */
  readonly all: () => readonly ExtensionServer[];
}

const nameOf = (group: string, version: string): string => `${version}.${group}`;

function inOrder(one: ExtensionServer, other: ExtensionServer): number {
  const a = one.spec!;
  const b = other.spec!;
  const byName = one.metadata.name < other.metadata.name ? -1 : 1;
  return (
    b.groupPriorityMinimum - a.groupPriorityMinimum ||
    b.versionPriority - a.versionPriority ||
    byName
  );
}

/** Matches `/apis/GROUP/VERSION`, and the path of that version's OpenAPI document. */
const OF_VERSION = /^(?:\/openapi\/v3)?\/apis\/([^/]+)\/([^/]+)$/;

/** Watches the view for as long as it exists. Without APIServices, a request costs one lookup in an empty map. */
export function createExtensionServers(view: Pick<ObjectView, 'list' | 'watch'>): ExtensionServers {
  const servers = new Map<string, ExtensionServer>();
  let sorted: readonly ExtensionServer[] | undefined;
  const learn = (name: string, service: ExtensionServer | undefined): void => {
    if (service !== undefined && serviceOfServer(service) !== undefined) servers.set(name, service);
    else servers.delete(name);
    sorted = undefined;
  };
  view.watch(['APIService'], ({ key, object }) =>
    learn(key.name, object as ExtensionServer | undefined),
  );
  for (const service of view.list('APIService')) learn(service.metadata.name, service);
  return {
    at: (route) => {
      if (servers.size === 0) return undefined;
      if (route.type === 'resource') return servers.get(nameOf(route.group, route.version));
      const [, group, version] = OF_VERSION.exec(route.path) ?? [];
      return version === undefined ? undefined : servers.get(nameOf(group!, version));
    },
    all: () => (sorted ??= [...servers.values()].toSorted(inOrder)),
  };
}

/** Throws 503 with the reason while the server is unavailable. */
export function targetOf(
  { objects: { view }, streams, random }: Pick<ApiOptions, 'objects' | 'streams' | 'random'>,
  server: ExtensionServer,
  request: ApiRequest,
  user: User,
): ProxyTarget {
  const refuse = (why: string) =>
    unavailable(`the API server of ${server.metadata.name} is not available: ${why}`);
  const target = serviceOfServer(server)!;
  const backend = chooseBackend(view, target, random);
  if ('reason' in backend) throw refuse(backend.message);
  const condition = findCondition(server.status?.conditions, AVAILABLE);
  // Refused until the Available condition exists, since a client that gets a response may read the condition next.
  if (condition === undefined) throw refuse('it has not been probed yet');
  // The server's pods may have come back since, so only a failed discovery check refuses the request.
  if (condition?.status === 'False' && condition.reason === 'FailedDiscoveryCheck') {
    throw refuse(condition.message ?? '');
  }
  return {
    dial: () => streams.connect(backend.target, backend.port),
    isSecure: true,
    path: request.path,
    base: '',
    server: {
      key: [server, frontProxySecret(view)]
        .map((object) => object?.metadata.resourceVersion)
        .concat(backend.target.uid, String(backend.port))
        .join(),
      tls: tlsOfServer(view, server, target),
      identity: identityHeaders(user),
    },
  };
}
