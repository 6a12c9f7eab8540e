// Which namespaces the alert commands are about, by `-n`, `-A` and the user's rights.

import type { Api } from '../client/api/api.ts';
import type { Collection, ListOf } from '../client/api/collection.ts';
import type { Invocation } from '../shell/command.ts';
import { isAllowed } from '../client/access-review.ts';
import { listEverywhere } from '../client/own-namespaces.ts';
import { requireNamespace } from '../objects/bare-names.ts';

/** Lists the namespace of `-n`. Without `-n`, lists all namespaces, or the user's own if the user may not. */
export async function listInScope<T>(
  { args, terminal, session }: Invocation,
  resource: (api: Api) => (namespace: string) => Pick<Collection<T>, 'listing'>,
  what: string,
): Promise<ListOf<T>> {
  const { client, namespace } = await session();
  let list: ListOf<T> = { items: [] };
  const ask = async (within: string): Promise<readonly T[]> => {
    list = await resource(client.api)(within).listing();
    return list.items;
  };
  if (args.text('namespace') !== undefined && args.isSet('all-namespaces') !== true) {
    await requireNamespace(client, namespace);
    await ask(namespace);
    return list;
  }
  const { items, within } = await listEverywhere(await session(), ask);
  if (within !== undefined)
    terminal.err(
      `You may not list the ${what} of the whole cluster; showing those of ${within}.\n`,
    );
  return { ...list, items };
}

/**
 * The namespace whose receivers or silences a command is about: that of `-n`, or the context's for a user who may not
 * act on the whole zone. Undefined for the whole zone.
 */
export async function scopeOf(
  { args, session }: Invocation,
  verb: string,
  zoneResource: string,
): Promise<string | undefined> {
  const { client, namespace } = await session();
  if (args.text('namespace') !== undefined) return namespace;
  const attributes = { group: 'skein.dev', resource: zoneResource, verb };
  return (await isAllowed(client, attributes)) ? undefined : namespace;
}
