// Parses JSON where YAML is expected: one value, or several objects in a row as `jq '.items[]'` prints them. Pure.

import { orUndefined } from '../errors.ts';
import { endOfBrackets } from './margins.ts';

const parsed = (text: string): readonly unknown[] | undefined =>
  orUndefined(() => [JSON.parse(text)]);

/** Undefined if the text is not completely JSON. It may still be YAML. */
export function readJson(text: string): readonly unknown[] | undefined {
  if (!/^\s*[{[]/.test(text)) return undefined;
  const whole = parsed(text);
  if (whole !== undefined) return whole;
  const values: unknown[] = [];
  for (let at = text.search(/\S/); at < text.length;) {
    if (text[at] !== '{') return undefined;
    const end = endOfBrackets(text, at);
    const value = parsed(text.slice(at, end));
    if (value === undefined) return undefined;
    values.push(...value);
    at = end + text.slice(end).search(/\S|$/);
  }
  return values;
}
