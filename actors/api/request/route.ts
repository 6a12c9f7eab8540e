// Parses the method and path of a request into a route.

import { pathSegmentProblems } from '../../values/name-rules.ts';
import { badRequest, methodNotAllowed } from '../status.ts';

export type Verb =
  | 'get'
  | 'list'
  | 'watch'
  | 'create'
  | 'update'
  | 'patch'
  | 'delete'
  | 'deletecollection';

/** A request for objects of one kind. */
export interface ResourceRoute {
  readonly type: 'resource';
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  /** Empty when the path has no namespace. */
  readonly namespace: string;
  /** Empty for the collection. */
  readonly name: string;
  /** Empty for the object itself. */
  readonly subresource: string;
  readonly verb: Verb;
  /** For the subresource proxy: the rest of the path as it was sent; '' for none. */
  readonly proxyPath?: string;
  /** The path continues after the subresource, which only extension API servers understand. */
  readonly isDeep?: true;
}

export type Route =
  | ResourceRoute
  /** A path without a resource, such as /version, /healthz, /api or /apis/G/V; without a trailing slash. */
  | { readonly type: 'path'; readonly path: string };

/** The longest path; a name has at most 253 characters. */
const PATH_LENGTH_LIMIT = 2_048;

/** A namespace's subresources. In a path they have the same position as the plurals of namespaced resources. */
const NAMESPACE_SUBRESOURCES: ReadonlySet<string> = new Set(['status', 'finalize']);

function decode(segment: string): string {
  let name: string;
  try {
    name = segment.includes('%') ? decodeURIComponent(segment) : segment;
  } catch {
    throw badRequest(`the path segment ${JSON.stringify(segment)} is not valid percent-encoding`);
  }
  const [problem] = pathSegmentProblems(name);
  if (problem !== undefined) {
    throw badRequest(`the path segment ${JSON.stringify(name)} ${problem}`);
  }
  return name;
}

function verbOf(method: string, named: boolean, watches: boolean): Verb {
  switch (method) {
    case 'GET':
    case 'HEAD':
      if (watches) return 'watch';
      return named ? 'get' : 'list';
    case 'POST':
      return 'create';
    case 'PUT':
      return 'update';
    case 'PATCH':
      return 'patch';
    case 'DELETE':
      return named ? 'delete' : 'deletecollection';
    default:
      throw methodNotAllowed(`the API does not support the method ${JSON.stringify(method)}`);
  }
}

/** Splits the path after the version into namespace, plural, name and subresource. */
function parseResourcePath(rest: readonly string[]): {
  namespace: string;
  plural: string;
  name: string;
  subresource: string;
  isDeep?: true;
} {
  const [first = '', second = '', third = ''] = rest;
  const inNamespace =
    first === 'namespaces' && rest.length > 2 && !NAMESPACE_SUBRESOURCES.has(third);
  const namespace = inNamespace ? second : '';
  const [plural = '', name = '', subresource = '', ...more] = inNamespace ? rest.slice(2) : rest;
  const found = { namespace, plural, name, subresource };
  return more.length === 0 ? found : { ...found, isDeep: true };
}

/** A path with the subresource proxy; everything after that belongs to the target. */
const PROXY = /^(\/api\/v1\/(?:namespaces\/[^/]+\/)?(?:pods|services|nodes)\/[^/]+\/proxy)(\/.*)?$/;

/** Parses method and path. Throws a StatusError when they cannot belong to the API. */
export function parseRoute(method: string, path: string, query: URLSearchParams): Route {
  const [, proxy, proxyPath = ''] = PROXY.exec(path) ?? [];
  if (proxy === undefined) return parseOwn(method, path, query);
  // The query string is meant for the proxy's target, so it is not parsed.
  const route = parseOwn(method === 'OPTIONS' ? 'GET' : method, proxy, new URLSearchParams());
  return route.type === 'resource' ? { ...route, proxyPath } : route;
}

function parseOwn(method: string, path: string, query: URLSearchParams): Route {
  if (path.length > PATH_LENGTH_LIMIT) {
    throw badRequest(`the path has ${path.length} characters; ${PATH_LENGTH_LIMIT} are allowed`);
  }
  const segments = path.split('/').filter((segment) => segment !== '');
  const [root, ...tail] = segments;
  const isResource = (root === 'api' && tail.length >= 2) || (root === 'apis' && tail.length >= 3);
  if (!isResource) return { type: 'path', path: `/${segments.join('/')}` };
  const names = tail.map(decode);
  const [group, version, rest] =
    root === 'api' ? ['', names[0]!, names.slice(1)] : [names[0]!, names[1]!, names.slice(2)];
  const placed = parseResourcePath(rest);
  const { name, subresource } = placed;
  // A HEAD request has no body that could carry events.
  const watches = method === 'GET' && ['1', 'true'].includes(query.get('watch') ?? '');
  const verb = verbOf(method, name !== '', watches && subresource === '');
  return { type: 'resource', group, version, ...placed, verb };
}
