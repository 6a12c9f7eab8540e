// The addresses of external backends, such as the targets of ExternalName Services, as this machine resolves them.

import type { HttpBackend, HttpRoutes, RouteOwner } from '../../objects/ingress/http-routes.ts';
import { backendsOfRoute } from '../../objects/ingress/ingress-routes.ts';
import type { Rejection } from '../../objects/ingress/rejections.ts';
import type { ProxyServer } from './proxy-site.ts';

/** The port for name resolution. */
export interface HostResolver {
  /** Empty if the name does not exist, and undefined if DNS gives no answer. */
  readonly resolve: (host: string) => Promise<readonly string[] | undefined>;
  /** The addresses of all of this machine's interfaces. */
  readonly ownAddresses: () => readonly string[];
}

export type HostAddresses = ReadonlyMap<string, readonly string[]>;

export interface ExternalUse {
  readonly owner: RouteOwner;
  readonly backend: HttpBackend;
  readonly host: string;
}

const ADDRESSES_LIMIT = 16;

export const externalUses = ({ hosts, fallback, streams }: HttpRoutes): readonly ExternalUse[] =>
  [
    ...[...hosts.flatMap(({ routes }) => routes), ...(fallback ? [fallback] : [])].map((route) => ({
      owner: route.owner,
      backends: backendsOfRoute(route),
    })),
    ...streams,
  ].flatMap(({ owner, backends }) =>
    backends.flatMap((backend) =>
      backend.externalHost === undefined ? [] : { owner, backend, host: backend.externalHost },
    ),
  );

/** A host keeps its known addresses while DNS gives no answer. */
export async function resolveHosts(
  resolver: HostResolver | undefined,
  hosts: readonly string[],
  known: HostAddresses,
): Promise<HostAddresses> {
  const resolve = async (host: string): Promise<readonly [string, readonly string[]]> => {
    const found = (await resolver?.resolve(host)) ?? known.get(host) ?? [];
    return [host, found.toSorted().slice(0, ADDRESSES_LIMIT)];
  };
  return new Map(await Promise.all(hosts.map(resolve)));
}

/** The objects with an external backend that has been looked up and has no usable address. */
export const unreachableUses = (
  uses: readonly ExternalUse[],
  known: HostAddresses,
  serversOf: (backend: HttpBackend) => readonly ProxyServer[],
): readonly Rejection[] =>
  uses
    .filter(({ host, backend }) => known.has(host) && serversOf(backend).length === 0)
    .map(({ owner }) => ({ owner, part: 'address' }));
