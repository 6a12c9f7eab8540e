// The list of all served resources and subresources, from which discovery answers.

import { createHash } from 'node:crypto';
import type { ObjectSchema, SubresourceName } from '../../kinds/kind-definition.ts';
import { isCustom } from '../../kinds/kinds.ts';
import { compareVersions } from '../../kinds/rules/version-order.ts';
import type { ServedKind, ServedKinds } from '../../kinds/served-kinds.ts';
import { SKEIN_GROUP } from '../../kinds/skein/placement.ts';
import { extraGroupVersion, type ExtraResources } from '../extra-resources.ts';

export interface ServedSubresource {
  readonly name: string;
  readonly verbs: readonly string[];
  /** The kind of the subresource's objects, with its group if that differs from the resource's. */
  readonly kind: string;
  readonly group?: string;
  readonly version?: string;
}

/** The schema of a custom kind, as it was at a revision. */
export interface CustomSchema {
  readonly revision: number;
  readonly written: ObjectSchema['written'];
}

export interface ServedResource {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly singular: string;
  readonly kind: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
  readonly subresources: readonly ServedSubresource[];
  /** Changes when the resource's storage version changes. Absent for resources that are not stored. */
  readonly storageVersionHash?: string;
  /** Absent for built-in kinds. */
  readonly customSchema?: CustomSchema;
}

export interface GroupVersion {
  readonly group: string;
  readonly version: string;
  readonly resources: readonly ServedResource[];
  /** The group's extension API server did not respond last time. */
  readonly isStale?: true;
}

const OBJECT_VERBS: readonly string[] = [
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'update',
  'watch',
];

const READ_WRITE: readonly string[] = ['get', 'patch', 'update'];

type SubresourceRow = Omit<ServedSubresource, 'name'> | undefined;

/** The discovery entry of a subresource; undefined for subresources that this release does not serve. */
function subresourceRow(name: SubresourceName, kind: string): SubresourceRow {
  switch (name) {
    case 'ephemeralcontainers':
    case 'resize':
    case 'status':
    case 'approval':
      return { kind, verbs: READ_WRITE };
    case 'scale':
      return { kind: 'Scale', group: 'autoscaling', version: 'v1', verbs: READ_WRITE };
    case 'finalize':
      return { kind, verbs: ['update'] };
    case 'log':
      return { kind, verbs: ['get'] };
    case 'attach':
      return { kind: 'PodAttachOptions', verbs: ['create', 'get'] };
    case 'proxy':
      return {
        kind: `${kind}ProxyOptions`,
        verbs: ['create', 'delete', 'get', 'patch', 'update'],
      };
    case 'portforward':
      return { kind: 'PodPortForwardOptions', verbs: ['create', 'get'] };
    case 'exec':
      return { kind: 'PodExecOptions', verbs: ['create', 'get'] };
    case 'token':
      return {
        kind: 'TokenRequest',
        group: 'authentication.k8s.io',
        version: 'v1',
        verbs: ['create'],
      };
    case 'binding':
      return { kind: 'Binding', verbs: ['create'] };
    case 'eviction':
      return { kind: 'Eviction', group: 'policy', version: 'v1', verbs: ['create'] };
    default:
      return undefined;
  }
}

/** The storageVersionHash, computed as in Kubernetes. */
const storageHash = ({ group, version, kind }: ServedKind['names']): string =>
  createHash('sha256')
    .update(`${group}/${version}/${kind}`)
    .digest()
    .subarray(0, 8)
    .toString('base64');

function servedKind(definition: ServedKind, stored: ServedKind): ServedResource {
  const { names, subresources, schema, definedAt: revision = 0 } = definition;
  return {
    ...names,
    ...(typeof schema !== 'string' && { customSchema: { revision, written: schema.written } }),
    verbs: OBJECT_VERBS,
    storageVersionHash: storageHash(stored.names),
    subresources: subresources.flatMap((name) => {
      const row = subresourceRow(name, names.kind);
      return row === undefined ? [] : [{ name, ...row }];
    }),
  };
}

const rankOf = ({ group }: GroupVersion): number =>
  group === '' ? 0 : group === SKEIN_GROUP ? 2 : 1;

const isListed = ({ isUnlisted }: ExtraResources[number]): boolean => isUnlisted !== true;

/** The groups in the order in which clients search for a resource: core first, then Skein's own, then custom groups. */
export function buildCatalog(
  { all, stored }: ServedKinds,
  reviews: readonly ServedResource[],
  extras: ExtraResources,
): readonly GroupVersion[] {
  const served = (kind: ServedKind): ServedResource => servedKind(kind, stored(kind.id) ?? kind);
  const resources: ServedResource[] = [
    ...all.filter(({ id }) => !isCustom(id)).map(served),
    ...reviews,
    ...extras.filter(isListed).map((extra) => ({
      ...extraGroupVersion(extra),
      plural: extra.plural,
      singular: extra.singular,
      kind: extra.kind,
      shortNames: extra.shortNames ?? [],
      categories: [],
      namespaced: extra.namespaced ?? false,
      verbs: extra.verbs,
      subresources: [],
    })),
  ];
  const custom = all.filter(({ id }) => isCustom(id)).map(served);
  return [...grouped(resources).sort((a, b) => rankOf(a) - rankOf(b)), ...customGroups(custom)];
}

/** Custom groups are listed last, sorted by name and version, so the order does not depend on creation order. */
export const customGroups = (resources: readonly ServedResource[]): readonly GroupVersion[] =>
  grouped(resources).sort((a, b) =>
    a.group === b.group ? compareVersions(a.version, b.version) : a.group < b.group ? -1 : 1,
  );

function grouped(resources: readonly ServedResource[]): GroupVersion[] {
  const groups = Map.groupBy(resources, (resource) => `${resource.group}/${resource.version}`);
  return [...groups.values()].map(([first, ...rest]) => ({
    group: first!.group,
    version: first!.version,
    resources: [first!, ...rest].sort((a, b) => (a.plural < b.plural ? -1 : 1)),
  }));
}

export const groupVersionName = (group: string, version: string): string =>
  group === '' ? version : `${group}/${version}`;
