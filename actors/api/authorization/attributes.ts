// The type of an authorization request: which user wants to do which verb on which resource.

import { SKEIN_GROUP } from '../../kinds/skein/placement.ts';
import { selectedName } from '../../kinds/values/field-selectors.ts';
import type { UserAction } from '../../objects/store/write-origin.ts';
import type { User } from '../request/api-request.ts';
import type { Route } from '../request/route.ts';

/** A request for a resource. `*` in a field stands for all values, which reviews may ask about. */
export interface ResourceAttributes extends UserAction {
  readonly type: 'resource';
  /** The selectors of requests for several objects; '' for none. */
  readonly fieldSelector?: string;
}

/** A request for a path without a resource. */
export interface PathAttributes {
  readonly type: 'path';
  readonly verb: string;
  readonly path: string;
}

export type Attributes = ResourceAttributes | PathAttributes;

export interface Decision {
  readonly allowed: boolean;
  /** The human-readable reason for the decision; may be empty. */
  readonly reason: string;
}

/** Decides who may do what. Synchronous, because it is called for every request. */
export type Authorizer = (user: User, attributes: Attributes) => Decision;

/** The namespace of a Namespace object is its own name, so that users with rights in that namespace only may read it. */
const NAMESPACES = 'namespaces';

/** Requests for these subresources are authorized as `create`, whether they are sent as GET or POST. */
const STARTED: ReadonlySet<string> = new Set(['attach', 'exec', 'portforward']);

/**
 * The attributes of a request. `method` is only used for paths. A list that selects one name counts as a request for
 * that object, so that a user who may read nothing else can still watch it.
 */
export function attributesOf(route: Route, method: string, query: URLSearchParams): Attributes {
  if (route.type === 'path') {
    const verb = method === 'HEAD' ? 'get' : method.toLowerCase();
    return { type: 'path', verb, path: route.path };
  }
  const { verb, group, plural, subresource, namespace, name } = route;
  const isNamespace = group === '' && plural === NAMESPACES;
  const fieldSelector = query.get('fieldSelector') ?? '';
  const isSeveral = name === '' && (verb === 'list' || verb === 'watch');
  // Skein's own resources ignore selectors and always list everything, so a name selector must not narrow the check.
  const only = isSeveral && group !== SKEIN_GROUP ? selectedName(fieldSelector) : undefined;
  return {
    type: 'resource',
    verb: STARTED.has(subresource) && verb === 'get' ? 'create' : verb,
    group,
    resource: plural,
    subresource,
    namespace: isNamespace ? name : namespace,
    name: only ?? name,
    fieldSelector,
  };
}
