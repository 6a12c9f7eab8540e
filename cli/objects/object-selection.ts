// Reads selected objects of any kind: one by name, or a list page by page.

import type { Client } from '../client/client.ts';
import type { Found } from '../output/object-output.ts';
import { groupVersion, pathOf, type Target } from '../client/resources.ts';
import type { ApiList, ApiObject } from '../client/watch.ts';
import { withQuery } from '../client/api/collection.ts';

/** The page size for long lists. */
const PAGE = 500;

/** A single object, or all objects of a kind if the name is empty. */
export interface Asked extends Target {
  /** Empty for all namespaces. */
  readonly namespace: string;
}

export interface Selection {
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
  /** How much of each object a table row contains. */
  readonly includeObject?: 'Object' | 'None' | undefined;
}

interface Page {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
}

/** Yields the pages of a list, or the single object. */
export async function* pagesOf<T extends Page>(
  client: Client,
  { resource, name, namespace }: Asked,
  { includeObject, ...selectors }: Selection,
  accept = 'application/json',
): AsyncGenerator<T> {
  const path = pathOf(resource, namespace, name);
  if (name !== '') {
    yield await client.json<T>({ path: withQuery(path, { includeObject }), accept });
    return;
  }
  const ask = (from: string | undefined): Promise<T> => {
    const query = { ...selectors, includeObject, limit: PAGE, continue: from };
    return client.json<T>({ path: withQuery(path, query), accept });
  };
  let coming: Promise<T> | undefined = ask(undefined);
  while (coming !== undefined) {
    const page: T = await coming;
    const next = page.metadata?.continue ?? '';
    // The next page is requested while the current page is printed.
    coming = next === '' ? undefined : ask(next);
    coming?.catch(() => undefined);
    yield page;
  }
}

/** Returns the objects, and adds the kind to each, because lists omit it. */
export async function objectsOf(
  client: Client,
  asked: Asked,
  selection: Selection = {},
): Promise<readonly Found[]> {
  const { resource, name } = asked;
  const typed = { apiVersion: groupVersion(resource), kind: resource.kind };
  const found: Found[] = [];
  for await (const page of pagesOf<ApiObject & ApiList>(client, asked, selection)) {
    const objects = name === '' ? page.items : [page];
    found.push(...objects.map((object) => ({ resource, object: { ...typed, ...object } })));
  }
  return found;
}
