// Creates objects of any kind. The session opens on demand, because a client-side dry run needs no peer.

import type { WriteOptions } from '../write-flags.ts';
import { refused } from '../../shell/failure.ts';
import { fullName, type Resource } from '../../client/resources.ts';
import type { ApiObject } from '../../client/watch.ts';
import type { Found } from '../../output/object-output.ts';
import type { Session } from '../../client/session.ts';
import { collectionOf } from '../../client/any-kind.ts';

/** Creates the object, unless this is a client-side dry run, and prints the result. Throws the API's error. */
export async function makeObject(
  session: () => Promise<Session>,
  options: WriteOptions,
  { resource, object }: Found,
  done = 'created',
): Promise<void> {
  if (options.dryRun === 'client') {
    options.report({ resource, object }, done);
    return;
  }
  const { client, namespace } = await session();
  const within = object.metadata?.namespace ?? namespace;
  const made = await collectionOf(client, resource, within).create(object, {
    query: options.query,
  });
  options.report({ resource, object: made }, done);
}

/**
 * A stub resource with just enough to print the kind's name, because a dry run without a peer has no discovery data.
 */
function unservedKind({ apiVersion = '', kind = '' }: ApiObject): Resource {
  const [version = '', group = ''] = apiVersion.split('/').toReversed();
  const singular = kind.toLowerCase();
  const nothing = { shortNames: [], categories: [], verbs: [], plural: singular };
  return { ...nothing, group, version, kind, singular, namespaced: true };
}

/** Creates an object that was built from flags. Throws the API's error. */
export async function makeBuilt(
  session: () => Promise<Session>,
  built: readonly ApiObject[],
  writeOptions: WriteOptions,
  done?: string,
): Promise<void> {
  for (const object of built) {
    if (writeOptions.dryRun === 'client') {
      await makeObject(session, writeOptions, { resource: unservedKind(object), object }, done);
      continue;
    }
    const resources = await (await session()).resources();
    const resource = resources.ofKind(object.apiVersion ?? '', object.kind ?? '');
    if (resource === undefined) {
      const name = fullName(unservedKind(object), object.metadata?.name ?? '');
      throw refused(
        `Cannot create ${name}: this peer does not serve ${object.apiVersion} ${object.kind}.`,
      );
    }
    await makeObject(session, writeOptions, { resource, object }, done);
  }
}
