// Decides which zone answers a request for custom resources of a spread namespace, if their kind is not mirrored.
//
// All objects of such a kind are in one zone. That is the home zone, unless they were created before the home zone moved.

import type { CustomKind, KubernetesObject } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { spreadOf } from '../../objects/federation/charter.ts';
import { localReport } from '../../objects/federation/local-objects.ts';
import { mirrorModeIn } from '../../objects/federation/optional-kinds.ts';
import { spreadRowOf } from '../../objects/federation/spread-kinds.ts';
import type { ApiOptions } from '../options.ts';
import type { ApiRequest, User } from '../request/api-request.ts';
import type { ResourceRoute } from '../request/route.ts';
import { forwardingZones, type RemoteKinds } from './remote-kinds.ts';
import { isPerson } from './remote-user.ts';

export interface AdmittedRequest {
  readonly request: ApiRequest;
  readonly route: ResourceRoute;
  readonly user: User;
}

/** The kind of a route, if users may have defined it. */
export function userDefinedKind({
  group,
  plural,
}: Pick<ResourceRoute, 'group' | 'plural'>): CustomKind | undefined {
  const kind: CustomKind = `${plural}.${group}`;
  return group.includes('.') && spreadRowOf(kind) === undefined ? kind : undefined;
}

/** Undefined if this zone answers. Operators always get the objects of their own zone. */
export async function holderOf(
  { store, objects: { view } }: Pick<ApiOptions, 'store' | 'objects'>,
  kindsOf: RemoteKinds,
  { request, route, user }: AdmittedRequest,
): Promise<string | undefined> {
  const { namespace, name, group, version, plural } = route;
  const kind = userDefinedKind(route);
  const isForwarded = request.remoteOrigin !== undefined || request.forwardedBy !== undefined;
  // A read across zones asks each zone for its own objects.
  const isPart = request.isFromZone === true && request.method === 'GET';
  if (kind === undefined || isForwarded || isPart || !isPerson(user)) return undefined;
  const served = view.kinds().at(group, version, plural);
  if (served !== undefined && served.id !== kind) return undefined;
  const zones = forwardingZones(store.view, namespace);
  if (zones.length === 0 || mirrorModeIn(store.view, kind, namespace) !== 'own') return undefined;
  const local: readonly KubernetesObject[] = served === undefined ? [] : view.list(kind, namespace);
  // The objects that local operators have derived from others decide nothing, but can be read here.
  const isHere = (object: KubernetesObject): boolean =>
    object.metadata?.name === name || controllerOf(object) === undefined;
  if (local.some(isHere)) return undefined;
  const holder = zones.find(
    (zone) => localReport.read(store.view, zone, namespace)?.[kind] !== undefined,
  );
  if (holder !== undefined) return holder;
  const { home, isHome } = spreadOf(store.view, namespace)!;
  const candidates =
    served === undefined ? zones : isHome ? [] : zones.filter((zone) => zone === home);
  const kinds = await Promise.all(candidates.map(kindsOf));
  return candidates.find((_zone, at) =>
    kinds[at]!.some((one) => one.group === group && one.plural === plural),
  );
}
