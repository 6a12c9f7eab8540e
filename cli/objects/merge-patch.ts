// JSON Merge Patch (RFC 7396): fields of the patch replace those of the object, and null removes them.

type Fields = Readonly<Record<string, unknown>>;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Returns the patched value. */
export function mergePatched(value: unknown, patch: unknown): unknown {
  if (!isFields(patch)) return patch;
  const before = isFields(value) ? value : {};
  const merged = Object.entries(patch).map(([key, inner]) => [
    key,
    mergePatched(before[key], inner),
  ]);
  const all = { ...before, ...(Object.fromEntries(merged) as Fields) };
  return Object.fromEntries(Object.entries(all).filter(([key]) => patch[key] !== null));
}
