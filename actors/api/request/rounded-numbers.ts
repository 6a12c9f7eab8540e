// Finds integers in a JSON text that change when JavaScript parses and serialises them.

import { endOfString } from './duplicate-fields.ts';
import { withInt64Bounds } from '../../../runtime/index.ts';

const WHOLE = /^-?\d{16,300}$/;

function isRounded(digits: string): boolean {
  const printed = String(Number(digits));
  return printed !== digits && withInt64Bounds(printed) !== digits;
}

/** The integers that would be rounded, as written and without duplicates. YAML bodies are not searched. */
export function roundedNumbers(text: string): readonly string[] {
  // The smallest integer that can be rounded has 16 digits, and almost no body has that many digits in a row.
  if (!/\d{16}/.test(text) || !/^\s*[{[]/.test(text)) return [];
  const found = new Set<string>();
  const number = /[-+.\deE]+/y;
  for (let at = 0; at < text.length;) {
    if (text[at] === '"') {
      at = endOfString(text, at);
      continue;
    }
    number.lastIndex = at;
    const [token = ''] = number.exec(text) ?? [];
    if (WHOLE.test(token) && isRounded(token)) found.add(token);
    at += token.length || 1;
  }
  return [...found];
}
