// The API requests that buttons send, and the permission that each needs.

import type { RemedyRequest } from '../../actors/objects/health/finding.ts';

/** The resource attributes of an access review. */
export type Permission = Readonly<
  Record<'verb' | 'group' | 'namespace' | 'resource' | 'name' | 'subresource', string>
>;

const VERBS = { POST: 'create', PATCH: 'patch', DELETE: 'delete' } as const;

/** A path segment. It begins with a letter or digit, so it cannot be `..`, and it has no escape except for a colon. */
const PART = String.raw`\w(?:[\w.:-]|%3A)*`;
const RESOURCE_PATH = new RegExp(
  String.raw`^/(?:api|apis/(${PART}))/${PART}(?:/namespaces/(${PART})(?=/))?/(${PART})(?:/(${PART}))?(?:/(${PART}))?(?:\?[\w=&.-]*)?$`,
);

/** Undefined unless the path names a resource of this origin's API. Such a request must not be sent. */
export function permissionFor({
  method,
  path,
}: Pick<RemedyRequest, 'method' | 'path'>): Permission | undefined {
  const match = RESOURCE_PATH.exec(path);
  if (match === null || !Object.hasOwn(VERBS, method)) return undefined;
  const [, group = '', namespace = '', resource = '', name = '', subresource = ''] = match;
  const verb = method === 'DELETE' && name === '' ? 'deletecollection' : VERBS[method];
  return { verb, group, namespace, resource, name: decodeURIComponent(name), subresource };
}

export const mergePatch = (label: string, path: string, body: unknown): RemedyRequest => ({
  label,
  method: 'PATCH',
  path,
  contentType: 'application/merge-patch+json',
  body,
});
