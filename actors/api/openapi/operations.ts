// The paths and operations of a resource, independent of the OpenAPI version.

import type { GroupVersionKind } from '../../admission/admission-request.ts';
import type { ServedResource, ServedSubresource } from '../discovery/catalog.ts';
import { schemaFields } from '../../kinds/schema/schema.ts';
import { SKEIN_GROUP } from '../../kinds/skein/placement.ts';
import { patchTypesFor } from '../patch/apply-patch.ts';
import { definitionOf } from './definition-names.ts';
import { parametersOf, pathParameter, streamParametersOf, type Parameter } from './parameters.ts';

type Method = 'get' | 'put' | 'post' | 'delete' | 'patch';

export interface Operation {
  readonly method: Method;
  readonly operationId: string;
  readonly tag: string;
  /** Kubernetes' name of the action: get, list, post, put, patch, delete, deletecollection, connect. */
  readonly action: string;
  readonly kind: GroupVersionKind;
  /** The OpenAPI definition of the operation's kind. */
  readonly definition: string;
  readonly parameters: readonly Parameter[];
  /** The definition of the request body; undefined for none. */
  readonly body: string | undefined;
  readonly consumes: readonly string[];
  readonly produces: readonly string[];
  /** The definition of the response body; undefined for plain text. */
  readonly answer: string | undefined;
  readonly codes: readonly number[];
}

export interface Path {
  readonly path: string;
  readonly parameters: readonly Parameter[];
  readonly operations: readonly Operation[];
}

const STATUS = 'meta.v1.Status';
const JSON_ONLY = ['application/json'] as const;
const WATCHED = ['application/json', 'application/json;stream=watch'] as const;
const TEXT = ['text/plain'] as const;

const capital = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1);

/** The group and version in an operation's id, such as `RbacAuthorizationV1`. */
const camelGroup = ({ group, version }: GroupVersionKind): string =>
  (group === '' ? 'core' : group.replace(/\.k8s\.io$/, '')).split('.').map(capital).join('') +
  capital(version);

const tagOf = ({ group, version }: GroupVersionKind): string => {
  const camel = camelGroup({ group, version, kind: '' });
  return `${camel.charAt(0).toLowerCase()}${camel.slice(1, -version.length)}_${version}`;
};

/**
 * For each verb of discovery: the HTTP method, Kubernetes' action, the start of the operation's id, and the status
 * codes.
 */
const ACTIONS: Readonly<Record<string, readonly [Method, string, string, readonly number[]]>> = {
  get: ['get', 'get', 'read', [200]],
  list: ['get', 'list', 'list', [200]],
  create: ['post', 'post', 'create', [200, 201, 202]],
  update: ['put', 'put', 'replace', [200, 201]],
  patch: ['patch', 'patch', 'patch', [200, 201]],
  delete: ['delete', 'delete', 'delete', [200, 202]],
  deletecollection: ['delete', 'deletecollection', 'delete', [200]],
};

/**
 * The published query parameters, without the ineffective ones: Scale and Eviction ignore fieldValidation, and Skein's
 * own resources take no options unless they are stored.
 */
function promised(asked: GroupVersionKind, action: string): readonly Parameter[] {
  const { group, kind } = asked;
  if (group === SKEIN_GROUP && schemaFields(definitionOf(asked)) === undefined) return [];
  const parameters = parametersOf(action);
  return kind === 'Scale' || kind === 'Eviction'
    ? parameters.filter(({ name }) => name !== 'fieldValidation')
    : parameters;
}

interface OperationTarget {
  readonly resource: ServedResource;
  readonly kind: GroupVersionKind;
  readonly definition: string;
  /** The part of the operation's id that names the path. */
  readonly words: string;
}

function operation(
  verb: string,
  { resource, kind, definition, words }: OperationTarget,
): Operation {
  const [method, action, begin, codes] = ACTIONS[verb]!;
  const isDelete = method === 'delete';
  const bodyOf = isDelete
    ? 'meta.v1.DeleteOptions'
    : action === 'patch'
      ? 'meta.v1.Patch'
      : definition;
  const responseType = action === 'list' ? `${definition}List` : isDelete ? STATUS : definition;
  const collection = action === 'deletecollection' ? 'Collection' : '';
  return {
    method,
    operationId: `${begin}${camelGroup(resource)}${collection}${words}`,
    tag: tagOf(resource),
    action,
    kind,
    definition,
    parameters: promised(kind, action),
    body: method === 'get' ? undefined : bodyOf,
    consumes: action === 'patch' ? patchTypesFor(resource.customSchema !== undefined) : ['*/*'],
    produces: action === 'list' ? WATCHED : JSON_ONLY,
    answer: responseType,
    codes,
  };
}

/** The operations for those verbs that the resource supports. */
const served = (
  target: OperationTarget,
  verbs: readonly string[],
  wanted: readonly string[],
): Operation[] =>
  wanted.filter((verb) => verbs.includes(verb)).map((verb) => operation(verb, target));

function subresourcePath(base: string, target: OperationTarget, sub: ServedSubresource): Path {
  const { resource } = target;
  const kind = {
    group: sub.group ?? resource.group,
    version: sub.version ?? resource.version,
    kind: sub.kind,
  };
  const isOwn = kind.group === resource.group && kind.kind === resource.kind;
  const isText = sub.name === 'log';
  const isConnect = kind.kind.endsWith('Options');
  const inner: OperationTarget = {
    resource,
    kind,
    definition: isOwn ? target.definition : definitionOf(kind),
    words: target.words + capital(sub.name),
  };
  const operations = served(inner, sub.verbs, Object.keys(ACTIONS)).map((made) =>
    isText || isConnect ? asText(made, sub.name, isConnect) : made,
  );
  return { path: `${base}/${sub.name}`, parameters: [pathParameter('name')], operations };
}

/** Logs and streams are not JSON. */
function asText(made: Operation, name: string, isConnect: boolean): Operation {
  const operationId = made.operationId.replace(/^(read|create)/, (word) =>
    isConnect ? `connect${word === 'read' ? 'Get' : 'Post'}` : word,
  );
  return {
    ...made,
    body: undefined,
    operationId,
    action: isConnect ? 'connect' : made.action,
    parameters: streamParametersOf(name),
    produces: isConnect ? ['*/*'] : TEXT,
    answer: undefined,
    codes: [200],
  };
}

/** All paths of a resource. */
export function pathsOf(resource: ServedResource): readonly Path[] {
  const { group, version, plural, namespaced, verbs, kind: name } = resource;
  const kind = { group, version, kind: name };
  const definition = resource.customSchema ? definitionOf(kind, true) : definitionOf(kind);
  const root = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
  const scope = namespaced ? `${root}/namespaces/{namespace}` : root;
  const target: OperationTarget = {
    resource,
    kind,
    definition,
    words: (namespaced ? 'Namespaced' : '') + name,
  };
  const everywhere: OperationTarget = { ...target, words: `${name}ForAllNamespaces` };
  const inNamespace = (path: Path): Path =>
    namespaced ? { ...path, parameters: [...path.parameters, pathParameter('namespace')] } : path;
  const base = `${scope}/${plural}/{name}`;
  const paths = [
    inNamespace({
      path: `${scope}/${plural}`,
      parameters: [],
      operations: served(target, verbs, ['list', 'create', 'deletecollection']),
    }),
    inNamespace({
      path: base,
      parameters: [pathParameter('name')],
      operations: served(target, verbs, ['get', 'update', 'patch', 'delete']),
    }),
    ...resource.subresources.map((sub) => inNamespace(subresourcePath(base, target, sub))),
    ...(namespaced
      ? [
          {
            path: `${root}/${plural}`,
            parameters: [],
            operations: served(everywhere, verbs, ['list']),
          },
        ]
      : []),
  ];
  return paths.filter(({ operations }) => operations.length > 0);
}
