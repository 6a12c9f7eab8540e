// Finds the zone that a request about one object belongs to.

import { StatusError, unavailable } from '../status.ts';
import { missingOf, missingText, type MissingZone } from './missing-zones.ts';
import { isSuccess } from './zone-client.ts';
import { collectionPath, mirroredIn, type ZonesExchange } from './zone-objects.ts';
import { shownZone, zonesFor } from './zone-scope.ts';

export interface ObjectLocation {
  /** Undefined if no zone shows the object to this user. */
  readonly zone: string | undefined;
  /** The zones that may have another object of this name. */
  readonly missing: readonly MissingZone[];
}

export const namespaceOf = ({ kind, route }: ZonesExchange): string =>
  kind === 'Namespace' ? route.name : route.namespace;

/** The proxy subresource names its object as `[SCHEME:]NAME[:PORT]`. */
function objectName({ route: { name, proxyPath } }: ZonesExchange): string {
  const parts = name.split(':');
  return proxyPath === undefined ? name : parts[parts.length === 3 ? 1 : 0]!;
}

/** Throws 409 if several zones have different objects of the name, and 503 if only an absent zone can have it. */
export async function locateObject(exchange: ZonesExchange): Promise<ObjectLocation> {
  const { client, route, request, kind } = exchange;
  const { view } = client;
  const name = objectName(exchange);
  const target = `${collectionPath(route, route.namespace)}/${encodeURIComponent(name)}`;
  const ask = (zones: readonly string[]) =>
    Promise.all(zones.map((zone) => client.json(zone, { target })));
  // Every zone has the namespace `default`, and clients read a namespace only to learn whether it exists.
  const prefersOwn = view.scope === 'spread' || (kind === 'Namespace' && request.method === 'GET');
  const first = await ask(prefersOwn ? [view.self] : []);
  if (first.some(isSuccess)) return { zone: view.self, missing: [] };
  const zones = zonesFor(view, namespaceOf(exchange));
  const answers = [...first, ...(await ask(zones.filter((zone) => zone !== first[0]?.zone)))];
  const found = answers.filter(isSuccess);
  const failed = answers.filter((answer) => !isSuccess(answer) && answer.status !== 404);
  const missing = failed.map(missingOf);
  const having = found.map(({ zone }) => zone);
  const spread = mirroredIn(exchange, found[0]?.body);
  if (spread !== undefined && having.every((zone) => spread.zones.includes(zone))) {
    return { zone: shownZone(view, spread, having), missing: [] };
  }
  if (having.length > 1) {
    const contexts = having.map((zone) => `--context ${zone}`).join(' or ');
    const message = `${route.plural} "${name}" exists in zones ${having.join(', ')}: use ${contexts}, or --zone with skein`;
    throw new StatusError(409, 'Conflict', message);
  }
  // Each zone of a spread namespace knows all its mirrored objects, so their absence is certain.
  const isCertain = mirroredIn(exchange, { metadata: { name, namespace: route.namespace } });
  const absent = missing.filter(({ reason }) => reason !== 'refused');
  if (having.length === 0 && absent.length > 0 && isCertain === undefined) {
    const why = absent.map((one) => missingText(one, client)).join('; ');
    throw unavailable(`${route.plural} "${name}" is in none of the zones that answered; ${why}`);
  }
  return {
    zone: having[0],
    missing: isCertain !== undefined && having.length === 0 ? [] : missing,
  };
}
