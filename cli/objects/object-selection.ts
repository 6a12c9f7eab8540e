// Finds the objects that a command line names: by kind and name, by labels, or by files that contain them.

import { filedObjects } from './apply/file-flags.ts';
import type { Client } from '../client/client.ts';
import type { Invocation } from '../shell/command.ts';
import { wrongUsage } from '../shell/failure.ts';
import type { Found } from '../output/object-output.ts';
import { groupVersion, pathOf, targetsOf, type Target } from '../client/resources.ts';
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

/**
 * The objects in the files of -f, or else the objects that the arguments name. Throws a usage error if both are given.
 */
export async function askedObjects(invocation: Invocation): Promise<readonly Asked[]> {
  const { args, command } = invocation;
  const isByFile = args.texts('filename').length > 0;
  const isEverywhere = args.isSet('all-namespaces') === true;
  if (isByFile && args.positionals.length > 0) {
    throw wrongUsage('Give -f FILE or KIND NAME, not both.', command.name);
  }
  if (isByFile) {
    const placed = await filedObjects(invocation);
    return placed.map(({ resource, namespace, manifest }) => ({
      resource,
      namespace,
      name: manifest.name,
    }));
  }
  const session = await invocation.session();
  const targets = targetsOf(await session.resources(), args.positionals, command.name);
  if (isEverywhere && targets.some(({ name, resource }) => name !== '' && resource.namespaced)) {
    throw wrongUsage('A name cannot be combined with -A: omit one of them.', command.name);
  }
  const namespace = isEverywhere ? '' : session.namespace;
  return targets.map((target) => ({ ...target, namespace }));
}

/** Like `askedObjects`, but each object must have a name. Throws a usage error for a kind alone. */
export async function askedByName(invocation: Invocation): Promise<readonly Asked[]> {
  const all = await askedObjects(invocation);
  const unnamed = all.find(({ name }) => name === '');
  if (unnamed === undefined) return all;
  const { plural, singular } = unnamed.resource;
  throw wrongUsage(`Specify ${plural} by name: ${singular}/NAME.`, invocation.command.name);
}
