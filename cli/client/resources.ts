// Finds a kind that the cluster serves by any of its names: po, pod, pods, Pod, deployments.apps.

import { closestTo, type ServedResource } from '../../actors/index.ts';
import type { Client } from './client.ts';
import { CommandFailure, refused, wrongUsage } from '../shell/failure.ts';

export type Resource = Omit<ServedResource, 'subresources' | 'storageVersionHash'>;

export interface Resources {
  readonly all: readonly Resource[];
  /**
   * Finds a resource by plural, singular, short name or kind, optionally with `.group` or `.version.group`. Throws for
   * an unknown one.
   */
  readonly named: (name: string) => Resource;
  /** Finds the resource of a manifest; undefined when it is not served. */
  readonly ofKind: (apiVersion: string, kind: string) => Resource | undefined;
}

/** One object, or all objects of a kind when the name is ''. */
export interface Target {
  readonly resource: Resource;
  readonly name: string;
}

const AGGREGATED =
  'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json';

interface DiscoveryList {
  readonly items?: readonly {
    readonly metadata?: { readonly name?: string };
    readonly versions?: readonly {
      readonly version: string;
      readonly resources?: readonly {
        readonly resource: string;
        readonly responseKind?: { readonly kind?: string };
        readonly scope?: string;
        readonly singularResource?: string;
        readonly shortNames?: readonly string[];
        readonly categories?: readonly string[];
        readonly verbs?: readonly string[];
      }[];
    }[];
  }[];
}

const resourcesOf = (list: DiscoveryList): Resource[] =>
  (list.items ?? []).flatMap(({ metadata, versions = [] }) =>
    versions.flatMap(({ version, resources = [] }) =>
      resources.map((one) => ({
        group: metadata?.name ?? '',
        version,
        plural: one.resource,
        singular: one.singularResource ?? '',
        kind: one.responseKind?.kind ?? '',
        shortNames: one.shortNames ?? [],
        categories: one.categories ?? [],
        namespaced: one.scope === 'Namespaced',
        verbs: one.verbs ?? [],
      })),
    ),
  );

/** Reads the aggregated discovery documents. */
export async function discoverResources(client: Client): Promise<Resources> {
  const read = async (path: string): Promise<readonly Resource[]> =>
    resourcesOf(await client.json<DiscoveryList>({ path, accept: AGGREGATED }));
  const [core, others] = await Promise.all([
    read('/api'),
    read('/apis').catch((error: unknown) => {
      if (error instanceof CommandFailure && error.status?.code === 503) return error;
      throw error;
    }),
  ]);
  return others instanceof CommandFailure
    ? onlyCore(core, others)
    : indexResources([...core, ...others]);
}

/** A light peer without a full peer serves only the core group. Whatever needs another group fails with `failure`. */
function onlyCore(core: readonly Resource[], failure: CommandFailure): Resources {
  const fail = (): never => {
    throw failure;
  };
  // A category, such as `all`, spans groups.
  const { all, ofKind } = indexResources(core.map((one) => ({ ...one, categories: [] })));
  return {
    all,
    named: (name) => all.find((one) => namesOf(one).includes(name.toLowerCase())) ?? fail(),
    ofKind: (apiVersion, kind) => ofKind(apiVersion, kind) ?? fail(),
  };
}

const namesOf = ({ plural, singular, kind, shortNames }: Resource): readonly string[] => [
  plural,
  singular,
  kind.toLowerCase(),
  ...shortNames,
];

/** If several resources have the same name, the first one counts, so the core group comes first. */
export function indexResources(all: readonly Resource[]): Resources {
  const find = (name: string): Resource | undefined => {
    const [short = '', ...qualifier] = name.toLowerCase().split('.');
    const wanted = qualifier.join('.');
    return all.find(
      (one) =>
        namesOf(one).includes(short) &&
        (wanted === '' || wanted === one.group || wanted === `${one.version}.${one.group}`),
    );
  };
  return {
    all,
    named: (name) => {
      const found = find(name);
      if (found !== undefined) return found;
      const known = [...new Set(all.map(({ plural }) => plural))];
      const meant = closestTo(name, known, String) ?? closestTo(`${name}s`, known, String);
      const hint =
        meant === undefined ? `Known kinds: ${known.sort().join(', ')}.` : `Did you mean ${meant}?`;
      throw refused(`Unknown kind ${JSON.stringify(name)}. ${hint}`);
    },
    ofKind: (apiVersion, kind) =>
      all.find((one) => groupVersion(one) === apiVersion && one.kind === kind),
  };
}

/** The API version as text: `v1`, `apps/v1`. */
export const groupVersion = ({ group, version }: Resource): string =>
  group === '' ? version : `${group}/${version}`;

/** The name in messages and with -o name: `pod/web`, `deployment.apps/web`. */
export const fullName = ({ singular, group }: Resource, name: string): string =>
  `${singular}${group === '' ? '' : `.${group}`}/${name}`;

/** The path of a collection, or of an object in it. An empty namespace means all namespaces. */
export function pathOf(resource: Resource, namespace: string, name = '', subresource = ''): string {
  const root = resource.group === '' ? '/api' : `/apis/${resource.group}`;
  const inside =
    resource.namespaced && namespace !== '' ? `/namespaces/${encodeURIComponent(namespace)}` : '';
  const object = name === '' ? '' : `/${encodeURIComponent(name)}`;
  const below = subresource === '' ? '' : `/${subresource}`;
  return `${root}/${resource.version}${inside}/${resource.plural}${object}${below}`;
}

/** Resolves lists such as `pods,services`, and the word `all`. */
function kindsOf(resources: Resources, args: string): readonly Resource[] {
  const found = args.split(',').flatMap((arg) => {
    const inCategory = resources.all.filter(({ categories }) => categories.includes(arg));
    return inCategory.length > 0 ? inCategory : [resources.named(arg)];
  });
  return [...new Set(found)];
}

/** Parses `KIND`, `KIND NAME…`, `KIND/NAME…` and `KIND,KIND`. Throws a usage error when they are mixed. */
export function targetsOf(resources: Resources, args: readonly string[]): readonly Target[] {
  const [first, ...names] = args;
  if (first === undefined) throw wrongUsage('Specify a kind, such as pods.');
  if (!args.some((arg) => arg.includes('/'))) {
    const kinds = kindsOf(resources, first);
    if (names.length === 0) return kinds.map((resource) => ({ resource, name: '' }));
    return kinds.flatMap((resource) => names.map((name) => ({ resource, name })));
  }
  return args.map((arg) => {
    const [kind, name, ...more] = arg.split('/');
    if (kind === undefined || name === undefined || kind === '' || name === '' || more.length > 0) {
      throw wrongUsage(
        `${JSON.stringify(arg)} is not KIND/NAME; names and KIND/NAME cannot be mixed.`,
      );
    }
    return { resource: resources.named(kind), name };
  });
}
