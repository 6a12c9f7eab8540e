// The labels under which a request is counted in metrics, from a bounded set whatever clients ask for.

import type { Attributes } from './authorization/attributes.ts';
import type { GroupVersion } from './discovery/catalog.ts';
import type { PresentCatalog } from './discovery/current-catalog.ts';

export interface RequestLabels {
  /** The verb in Kubernetes' metrics: `GET`, `LIST`, `WATCH`, `POST`, `CONNECT` and so on. */
  readonly verb: string;
  /** Group, resource and subresource are empty for non-resource paths and for unknown resources. */
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
}

export interface AnsweredRequest extends RequestLabels {
  readonly code: number;
  /** The time until the response began. */
  readonly seconds: number;
}

const VERBS: Readonly<Record<string, string>> = {
  get: 'GET',
  list: 'LIST',
  watch: 'WATCH',
  create: 'POST',
  post: 'POST',
  update: 'PUT',
  put: 'PUT',
  patch: 'PATCH',
  delete: 'DELETE',
  deletecollection: 'DELETECOLLECTION',
};

const CONNECTS: ReadonlySet<string> = new Set(['attach', 'exec', 'portforward', 'proxy']);

const NOTHING = { group: '', resource: '', subresource: '' };

function placesOf(catalog: readonly GroupVersion[]): ReadonlySet<string> {
  const places = new Set<string>();
  for (const { group, resources } of catalog) {
    for (const { plural, subresources } of resources) {
      places.add(`${group}/${plural}/`);
      for (const { name } of subresources) places.add(`${group}/${plural}/${name}`);
    }
  }
  return places;
}

/** Makes a function that returns the metric labels of a request. The route is undefined for an invalid path. */
export function createRequestAccount(
  catalog: PresentCatalog,
): (asked: Attributes | undefined) => RequestLabels {
  let counted = { of: catalog(), served: placesOf(catalog()) };
  return (asked) => {
    const known = Object.hasOwn(VERBS, asked?.verb ?? '') ? VERBS[asked!.verb]! : 'OTHER';
    if (asked?.type !== 'resource') return { verb: known, ...NOTHING };
    const { group, resource, subresource } = asked;
    const now = catalog();
    if (counted.of !== now) counted = { of: now, served: placesOf(now) };
    if (!counted.served.has(`${group}/${resource}/${subresource}`))
      return { verb: known, ...NOTHING };
    const verb = CONNECTS.has(subresource) ? 'CONNECT' : known;
    return { verb, group, resource, subresource };
  };
}
