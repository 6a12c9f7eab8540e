// GET of one object.

import { decodeObject } from '../../objects/store/object-codec.ts';
import { storeKey } from '../../objects/store/object-keys.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { inAskedVersion } from '../conversion.ts';
import { answerObject, namesOf, type Exchange } from '../exchange.ts';
import type { ApiResponse } from '../request/api-request.ts';
import { versionBound } from '../request/parameters.ts';
import { notFound } from '../status.ts';
import { nodeLeases } from './node-leases.ts';
import { awaitFreshness } from './revisions.ts';

/** The object as this peer knows it; read from the store when the parsed view is behind. */
export function lookUp(
  { gateway }: Pick<Exchange, 'gateway'>,
  kind: KindId,
  namespace: string,
  name: string,
  atLeast: number,
): KubernetesObject | undefined {
  const { view } = gateway.objects;
  if (view.revision() >= atLeast) return view.get(kind, namespace, name);
  const kv = gateway.store.view.get(storeKey({ kind, namespace, name }));
  return kv && decodeObject(kv);
}

/** The newest state of the requested object, with a warning if this peer's data may be outdated. Throws 404. */
export async function readNewest(exchange: Exchange): Promise<KubernetesObject> {
  const { gateway, route, definition, request } = exchange;
  const bound =
    route.verb === 'get' ? versionBound(request.query) : { revision: undefined, exact: false };
  const fresh = await awaitFreshness(gateway.store, gateway.clock, bound);
  if (fresh.warning !== undefined) exchange.warnings.push(fresh.warning);
  const { id: kind } = definition;
  const found =
    lookUp(exchange, kind, route.namespace, route.name, fresh.atLeast) ??
    (route.verb === 'get' ? nodeLeases(exchange)[0] : undefined);
  if (found === undefined) throw notFound(namesOf(exchange), route.name);
  const [shown] = await inAskedVersion(exchange, [found]);
  return shown!;
}

/** Answers a get. */
export const get = async (exchange: Exchange): Promise<ApiResponse> =>
  answerObject(exchange, await readNewest(exchange));
