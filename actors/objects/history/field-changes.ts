// Compares two specs or pod templates field by field, for people to read. Pure; the dashboard uses it too.

export interface FieldChange {
  /** Such as `replicas`, `main.image` or `main.env.LOG_LEVEL`. */
  readonly field: string;
  /** Undefined if the field was not set. */
  readonly before?: string | undefined;
  readonly after?: string | undefined;
  /** For a key without values: the names of the Secrets or ConfigMaps that had the old and the new one. */
  readonly sources?: { readonly before: string; readonly after: string } | undefined;
}

/** The leaves of a value by their paths. List items are identified by their names, and lists of text are one leaf. */
function leavesOf(value: unknown, path: string): readonly (readonly [string, string])[] {
  if (value === null || value === undefined) return [];
  if (typeof value !== 'object')
    return [[path, typeof value === 'string' ? value : JSON.stringify(value)]];
  if (Array.isArray(value) && typeof value[0] === 'string') return [[path, value.join(' ')]];
  return Object.entries(value).flatMap(([key, child]: [string, unknown]) => {
    if (!Array.isArray(value)) return leavesOf(child, `${path}.${key}`);
    const { name, ...rest } = Object(child) as { readonly name?: string };
    const isNamed = name !== undefined && Object.keys(rest).length > 0;
    return isNamed ? leavesOf(rest, `${path}.${name}`) : leavesOf(child, `${path}.${key}`);
  });
}

const shortField = (path: string): string =>
  path
    .replace(/^(\.jobTemplate\.spec)?(\.template)?\.(spec\.containers|spec|metadata)\./, '')
    .replace(/^\./, '')
    .replace(/(\.env\.[^.]+)\.value$/, '$1')
    .replace('annotations.kubectl.kubernetes.io/restartedAt', 'restarted');

/** These only repeat that something else has changed. */
const DERIVED = /(skein\.dev\/compose-revision|\/last-applied-configuration)$/;

export function fieldChanges(earlier: unknown, later: unknown): readonly FieldChange[] {
  const before = new Map(leavesOf(earlier, ''));
  const after = new Map(leavesOf(later, ''));
  return [...new Set([...after.keys(), ...before.keys()])]
    .filter((path) => before.get(path) !== after.get(path) && !DERIVED.test(path))
    .map((path) => ({ field: shortField(path), before: before.get(path), after: after.get(path) }));
}

/** Such as `main.image web:1 → web:2`. A change without values is that of a key whose value is not recorded. */
export function fieldText({ field, before, after }: FieldChange): string {
  if (field === 'restarted' || (before ?? after) === undefined) return field;
  if (after === undefined) return `${field} removed`;
  return before === undefined ? `${field} set to ${after}` : `${field} ${before} → ${after}`;
}
