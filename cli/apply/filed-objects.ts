// Reads the objects of -f, and finds the kind and the namespace of each.

import type { Invocation } from '../shell/command.ts';
import { eachOf } from '../shell/command.ts';
import { indexResources } from '../client/resources.ts';
import type { Placed } from './apply-manifest.ts';
import { placeManifest } from './apply-manifest.ts';
import { definedKinds } from './defined-kinds.ts';
import type { Manifest } from './manifests.ts';
import { readManifests } from './manifests.ts';

interface Choice {
  readonly isWanted?: (manifest: Manifest) => boolean;
  /** Accepts objects with `generateName` and no name. */
  readonly mayLackName?: boolean;
}

/** Returns the objects in order. An object of an unknown kind is reported and skipped. */
export async function filedObjects(
  invocation: Invocation,
  { isWanted = () => true, mayLackName = false }: Choice = {},
): Promise<readonly Placed[]> {
  const { args, terminal, command } = invocation;
  const isRecursive = args.isSet('recursive') === true;
  const files = args.texts('filename');
  const manifests = await readManifests(files, isRecursive, terminal, command.name);
  const { resources, namespace } = await invocation.session();
  const served = await resources();
  const defined = definedKinds(manifests);
  const scope = {
    resources: defined.length === 0 ? served : indexResources([...served.all, ...defined]),
    namespace,
    isNamespaceGiven: args.text('namespace') !== undefined,
    mayLackName,
  };
  const placed: Placed[] = [];
  await eachOf(invocation, manifests.filter(isWanted), async (manifest) => {
    placed.push(placeManifest(manifest, scope));
  });
  return placed;
}
