// Prepares a zone's objects and Tables for a merged response: each names its zone, and mirrors are left out. Pure.

import { isObject } from '../../../runtime/index.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { isMirrorable, isOptionalKind } from '../../objects/federation/mirrored-kinds.ts';
import { kindsAgreedBy } from '../../objects/federation/optional-kinds.ts';
import { userDefinedKind } from '../federation/custom-holder.ts';
import type { ApiRequest } from '../request/api-request.ts';
import type { JsonObject } from '../request/json-object.ts';
import type { ResourceRoute } from '../request/route.ts';
import type { ListSource } from './merged-version.ts';
import { textIn, type ZoneClient } from './zone-client.ts';
import type { ZoneRequest } from './zone-http.ts';
import { shownZone, spreadZonesOf, type SpreadZones } from './zone-scope.ts';

/** Responses have this annotation; it is never stored. */
export const ZONE_ANNOTATION = 'skein.dev/zone';

const ZONE_COLUMN = {
  name: 'Zone',
  type: 'string',
  format: '',
  description: 'The zone that has this object.',
  priority: 0,
};

/** A request for objects of several zones. */
export interface ZonesExchange {
  readonly client: ZoneClient;
  readonly request: ApiRequest;
  readonly route: ResourceRoute;
  /** `computed` for resources that are not stored, such as metrics; `unknown` for kinds that this zone lacks. */
  readonly kind: KindId | 'computed' | 'unknown';
}

export const metadataOf = (object: unknown): JsonObject =>
  isObject(object) && isObject(object['metadata']) ? object['metadata'] : {};

export const isTable = (body: JsonObject): boolean => body['kind'] === 'Table';

/** The rows of a Table, or the items of a list. */
export function entriesOf(list: JsonObject): readonly JsonObject[] {
  const entries = list[isTable(list) ? 'rows' : 'items'];
  return Array.isArray(entries) ? entries.filter(isObject) : [];
}

/** The path of the route's collection in a namespace, or with '' in all. */
export function collectionPath(
  { group, version, plural }: ResourceRoute,
  namespace: string,
): string {
  const root = group === '' ? ['api'] : ['apis', group];
  const within = namespace === '' ? [] : ['namespaces', namespace];
  return `/${[...root, version, ...within, plural].map(encodeURIComponent).join('/')}`;
}

/** The client's request for one zone. It asks for JSON, and for the metadata by which mirrors are recognised. */
export function zoneRequest(
  { request }: ZonesExchange,
  path: string,
  changes: Readonly<Record<string, string>> = {},
): ZoneRequest {
  const query = new URLSearchParams(request.query);
  if (query.get('includeObject') === 'None') query.delete('includeObject');
  for (const [name, value] of Object.entries(changes)) {
    if (value === '') query.delete(name);
    else query.set(name, value);
  }
  const accept = request.headers['accept']?.replaceAll(
    /application\/(vnd\.kubernetes\.protobuf|yaml)/g,
    'application/json',
  );
  return { target: query.size === 0 ? path : `${path}?${query.toString()}`, headers: { accept } };
}

/** The zones in which this object is one and the same; undefined if it belongs to a single zone. */
export function mirroredIn(
  { client, kind: served, route }: ZonesExchange,
  object: unknown,
): SpreadZones | undefined {
  const { deletionTimestamp: _ending, ...metadata } = metadataOf(object);
  const kind = served === 'unknown' ? userDefinedKind(route) : served;
  const namespace = textIn(metadata[kind === 'Namespace' ? 'name' : 'namespace']);
  const spread = spreadZonesOf(client.view, namespace);
  if (spread === undefined || kind === undefined || kind === 'computed') return undefined;
  const { home } = spread;
  const zones = spread.zones.filter(
    (zone) =>
      !isOptionalKind(kind) ||
      kindsAgreedBy(client.view.records, namespace, [home, zone]).includes(kind),
  );
  if (isOptionalKind(kind) && zones.length < 2) return undefined;
  const { ownerReferences: owners, managedFields: fields } = metadata;
  const isWellFormed = [owners ?? [], fields ?? []].every(
    (list) => Array.isArray(list) && list.every(isObject),
  );
  const living = { ...(object as JsonObject), metadata } as KubernetesObject;
  return isWellFormed && isMirrorable(kind, living) ? { home, zones } : undefined;
}

function isShown(
  exchange: ZonesExchange,
  sources: readonly ListSource[],
  source: ListSource,
  object: unknown,
): boolean {
  const { namespace } = metadataOf(object);
  if (source.namespace !== '' && namespace !== source.namespace) return false;
  const spread = mirroredIn(exchange, object);
  if (spread?.zones.includes(source.zone) !== true) return true;
  const candidates = sources
    .filter((one) => spread.zones.includes(one.zone) && ['', namespace].includes(one.namespace))
    .map(({ zone }) => zone);
  return shownZone(exchange.client.view, spread, candidates) === source.zone;
}

export function withMetadata(object: unknown, more: JsonObject): JsonObject {
  return { ...(object as JsonObject), metadata: { ...metadataOf(object), ...more } };
}

function annotated(object: unknown, zone: string): JsonObject {
  const { annotations } = metadataOf(object);
  const others = isObject(annotations) ? annotations : {};
  return withMetadata(object, { annotations: { ...others, [ZONE_ANNOTATION]: zone } });
}

function rowInZone({ request }: ZonesExchange, row: JsonObject, zone: string): JsonObject {
  const { cells, object, ...rest } = row;
  return {
    ...rest,
    cells: [...(Array.isArray(cells) ? (cells as unknown[]) : []), zone],
    ...(request.query.get('includeObject') !== 'None' && { object: annotated(object, zone) }),
  };
}

/** The entries of a source's list that the merged list shows. */
export const shownEntries = (
  exchange: ZonesExchange,
  sources: readonly ListSource[],
  source: ListSource,
  list: JsonObject,
): readonly JsonObject[] =>
  entriesOf(list)
    .filter((entry) => isShown(exchange, sources, source, isTable(list) ? entry['object'] : entry))
    .map((entry) =>
      isTable(list) ? rowInZone(exchange, entry, source.zone) : annotated(entry, source.zone),
    );

/** A list or Table without its entries. A Table gains the zone column. */
export function headOf(list: JsonObject): JsonObject {
  const { kind, apiVersion, metadata, columnDefinitions: columns } = list;
  const head = { kind, apiVersion, metadata };
  return Array.isArray(columns)
    ? { ...head, columnDefinitions: [...(columns as unknown[]), ZONE_COLUMN] }
    : head;
}

/** A single object, or the Table of one, with its zone. */
export function objectInZone(exchange: ZonesExchange, body: JsonObject, zone: string): JsonObject {
  if (!isTable(body)) return body['kind'] === 'Status' ? body : annotated(body, zone);
  return { ...headOf(body), rows: entriesOf(body).map((row) => rowInZone(exchange, row, zone)) };
}
