// Recognises PromQL queries whose results are bytes, or bytes per second. Pure.

export type QueryUnit = 'bytes' | 'bytes/s';

/** Functions and operators whose results have the unit of their arguments. */
const KEEPS_UNIT =
  /^(sum|avg|min|max|topk|bottomk|quantile|abs|ceil|floor|round|sort(_desc)?|increase|i?delta|(sum|avg|min|max|last|quantile)_over_time|or|and|unless)$/;
const PER_SECOND = /^(i?rate|deriv)$/;
const BYTES = /_bytes(_total)?$/;
/** Strings, matchers, ranges, groupings and offsets, which do not affect the unit. */
const STRINGS = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`/g;
const MODIFIERS =
  /(?<=\w)\{[^}]*\}|\[[^\]]*\]|\b(?:by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)|\boffset\s+\S+?\b/g;

/** Undefined unless the unit is certain. A query that multiplies or divides may give anything. */
export function unitOfQuery(text: string): QueryUnit | undefined {
  const bare = text.replaceAll(STRINGS, '').replaceAll(MODIFIERS, ' ');
  if (/[*/%^{]/.test(bare)) return undefined;
  const names = bare.match(/\b[a-z_][\w:]*/gi) ?? [];
  const metrics = names.filter((name) => !KEEPS_UNIT.test(name) && !PER_SECOND.test(name));
  if (metrics.length === 0 || !metrics.every((name) => BYTES.test(name))) return undefined;
  const rates = names.filter((name) => PER_SECOND.test(name)).length;
  if (rates === 0) return 'bytes';
  return rates === metrics.length ? 'bytes/s' : undefined;
}
