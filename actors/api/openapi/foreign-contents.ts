// Extracts one group and version from the OpenAPI v2 document of an extension API server. Pure.

import { isObject, parseJson } from '../../../runtime/index.ts';
import type { JsonObject } from '../request/json-object.ts';

export interface ForeignPart {
  readonly name: string;
  readonly value: JsonObject;
}

export interface ForeignContents {
  readonly paths: readonly ForeignPart[];
  readonly definitions: readonly ForeignPart[];
}

const DEFINITION = '#/definitions/';
const PARAMETER = '#/parameters/';

/** Visits every reference in a value. */
function eachReference(value: unknown, visit: (reference: string) => void): void {
  if (typeof value !== 'object' || value === null) return;
  for (const [name, inner] of Object.entries(value)) {
    if (name === '$ref' && typeof inner === 'string') visit(inner);
    else eachReference(inner, visit);
  }
}

/** Parameters that several operations share are inlined, because the merged document does not define them. */
function withParameters(value: unknown, shared: JsonObject): unknown {
  if (Array.isArray(value)) return value.map((one) => withParameters(one, shared));
  if (!isObject(value)) return value;
  const reference = value['$ref'];
  if (typeof reference === 'string' && reference.startsWith(PARAMETER)) {
    return shared[reference.slice(PARAMETER.length)] ?? value;
  }
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [name, withParameters(inner, shared)]),
  );
}

const objectIn = (value: JsonObject, field: string): JsonObject => {
  const found = value[field];
  return isObject(found) ? found : {};
};

/** Undefined for a document that cannot be read. */
export function foreignContents(
  text: string,
  group: string,
  version: string,
): ForeignContents | undefined {
  const document = parseJson(text);
  if (!isObject(document)) return undefined;
  const all = objectIn(document, 'definitions');
  const shared = objectIn(document, 'parameters');
  const paths = Object.entries(objectIn(document, 'paths')).flatMap(([name, item]) => {
    const value = withParameters(item, shared);
    return name.startsWith(`/apis/${group}/${version}/`) && isObject(value)
      ? [{ name, value }]
      : [];
  });
  const wanted = new Set<string>();
  const want = (reference: string): void => void wanted.add(reference.slice(DEFINITION.length));
  eachReference(paths, want);
  // The loop also visits elements that are added to the set meanwhile.
  for (const name of wanted) eachReference(all[name], want);
  const definitions = [...wanted].toSorted().flatMap((name) => {
    const value = all[name];
    return isObject(value) ? [{ name, value }] : [];
  });
  // One dangling reference would break the whole document for old clients.
  return definitions.length === wanted.size ? { paths, definitions } : undefined;
}

/** The contents without the definitions that the merged document already has. */
export const withoutKnown = (
  { paths, definitions }: ForeignContents,
  known: ReadonlySet<string>,
): ForeignContents => ({
  paths,
  definitions: definitions.filter(({ name }) => !known.has(name)),
});
