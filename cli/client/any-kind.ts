// The requests for the objects of a kind that is only known at run time, as in `skein label KIND NAME`.

import { createCollection, type Collection } from './api/collection.ts';
import type { Client } from './client.ts';
import type { Resource } from './resources.ts';
import type { ApiObject } from './watch.ts';

/** The namespace is ignored for a kind that has none. An empty one means all namespaces. */
export function collectionOf(
  client: Pick<Client, 'json'>,
  { group, version, kind, plural, namespaced }: Resource,
  namespace: string,
): Collection<ApiObject, object> {
  const apiVersion = group === '' ? version : `${group}/${version}`;
  return createCollection(client.json, { apiVersion, kind, plural }, namespaced ? namespace : '');
}
