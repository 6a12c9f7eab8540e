// Finds the objects that a command line names: by kind and name, or by files that contain them.

import { filedObjects } from './apply/file-flags.ts';
import type { Invocation } from '../shell/command.ts';
import { wrongUsage } from '../shell/failure.ts';
import { targetsOf } from '../client/resources.ts';
import type { Asked } from './object-selection.ts';

/**
 * The objects in the files of -f, or else the objects that the arguments name. Throws a usage error if both are given.
 */
export async function askedObjects(invocation: Invocation): Promise<readonly Asked[]> {
  const { args } = invocation;
  const isByFile = args.texts('filename').length > 0;
  const isEverywhere = args.isSet('all-namespaces') === true;
  if (isByFile && args.positionals.length > 0) {
    throw wrongUsage('Give -f FILE or KIND NAME, not both.');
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
  const targets = targetsOf(await session.resources(), args.positionals);
  if (isEverywhere && targets.some(({ name, resource }) => name !== '' && resource.namespaced)) {
    throw wrongUsage('A name cannot be combined with -A: omit one of them.');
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
  throw wrongUsage(`Specify ${plural} by name: ${singular}/NAME.`);
}
