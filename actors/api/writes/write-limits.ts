// Write limits: the memory that a write needs, and the limits on the shape of its object.

import { storeKey } from '../../objects/store/object-keys.ts';
import type { Exchange } from '../exchange.ts';
import { lookUp } from '../reads/get.ts';
import { limitsAround, SHAPE_LIMITS, type Shape } from '../request/body-shape.ts';
import { heapFor } from '../flow/large-requests.ts';
import type { ApiOptions } from '../options.ts';
import type { ApiRequest } from '../request/api-request.ts';
import type { ResourceRoute } from '../request/route.ts';

/** The stored text of the requested object; empty if the object does not exist. */
function storedText({ store, objects }: ApiOptions, route: ResourceRoute): string {
  const { group, version, plural, namespace, name } = route;
  const kind = name === '' ? undefined : objects.view.kinds().at(group, version, plural)?.id;
  const kv = kind && store.view.get(storeKey({ kind, namespace, name }));
  return kv?.value ?? '';
}

/** A stored object below this length needs too little heap to be worth a scan. */
const SCANNED_LENGTH = 3_000;

/** The heap that a write may need. A small patch of a large object costs as much as sending the whole object. */
export function heapOfWrite(
  gateway: ApiOptions,
  { body, headers }: ApiRequest,
  route: ResourceRoute,
): number {
  const stored = storedText(gateway, route);
  const storedHeap = stored.length < SCANNED_LENGTH ? 0 : heapFor(Buffer.from(stored));
  return heapFor(body, headers['content-type']) + storedHeap;
}

/** The usual shape limits, or wider limits for a stored object that exceeds them. */
export function limitsOf(exchange: Exchange): Shape {
  const { gateway, definition, route } = exchange;
  // An object that is shorter than the path length limit cannot exceed any limit. Secrets are stored compressed.
  const isSmall = storedText(gateway, route).length < SHAPE_LIMITS.pathLength;
  if (isSmall && definition.id !== 'Secret') return SHAPE_LIMITS;
  return limitsAround(lookUp(exchange, definition.id, route.namespace, route.name, 0));
}
