// Reads the objects of -f, and finds the kind and the namespace of each.

import { eachOf, type Invocation } from '../../shell/command.ts';
import { indexResources, type Resource } from '../../client/resources.ts';
import { placeManifest, type Placed } from './apply-manifest.ts';
import { readManifests, type Manifest } from './manifests.ts';
import type { FlagDefinitions } from '../../shell/flags.ts';

/** The flags of commands that read manifests. */
export const fileFlags: FlagDefinitions = {
  filename: {
    short: 'f',
    value: 'FILE',
    repeatable: true,
    help: 'a file, a directory, an http address, or - for standard input',
  },
  recursive: { short: 'R', help: 'also read subdirectories' },
};

interface Choice {
  readonly isWanted?: (manifest: Manifest) => boolean;
  /** Accepts objects with `generateName` and no name. */
  readonly mayLackName?: boolean;
}

interface Definition {
  readonly spec?: {
    readonly group?: string;
    readonly scope?: string;
    readonly names?: {
      readonly kind?: string;
      readonly plural?: string;
      readonly singular?: string;
    };
    readonly versions?: readonly { readonly name?: string }[];
  };
}

/**
 * The resources that the server serves once it has these definitions, so that one file may hold a kind and its objects.
 * Validating them is left to the server.
 */
const definedKinds = (manifests: readonly Manifest[]): readonly Resource[] =>
  manifests
    .filter(({ kind }) => kind === 'CustomResourceDefinition')
    .flatMap(({ object }) => {
      const { group = '', scope, names = {}, versions = [] } = (object as Definition).spec ?? {};
      return versions.map(({ name = '' }) => ({
        group,
        version: name,
        plural: names.plural ?? '',
        singular: names.singular ?? (names.kind ?? '').toLowerCase(),
        kind: names.kind ?? '',
        shortNames: [],
        categories: [],
        namespaced: scope === 'Namespaced',
        verbs: ['create', 'delete', 'get', 'patch'],
      }));
    });

/** Returns the objects in order. An object of an unknown kind is reported and skipped. */
export async function filedObjects(
  invocation: Invocation,
  { isWanted = () => true, mayLackName = false }: Choice = {},
): Promise<readonly Placed[]> {
  const { args, terminal } = invocation;
  const isRecursive = args.isSet('recursive') === true;
  const files = args.texts('filename');
  const manifests = await readManifests(files, isRecursive, terminal);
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
