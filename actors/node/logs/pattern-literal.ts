// Extracts a literal that every match of a regular expression must contain, so that most lines can be skipped. Pure.

/** Characters that are literal outside of a group. */
const PLAIN = /[\w !"#%&',/:;<=>@`~-]/;
const ESCAPED = /[^\w\s]/;

/** The longest literal that every match of the pattern must contain; empty if there is none. */
export function literalIn(pattern: string): string {
  // Alternatives and flags change what the rest means.
  if (pattern.includes('|') || pattern.includes('(?')) return '';
  let longest = '';
  let run = '';
  let depth = 0;
  const end = (): void => {
    if (run.length > longest.length) longest = run;
    run = '';
  };
  for (let at = 0; at < pattern.length; at++) {
    const character = pattern[at]!;
    if (character === '[') {
      end();
      // A closing bracket in first position is literal.
      const first = pattern[at + 1] === '^' ? at + 2 : at + 1;
      at = closing(pattern, first + 1);
    } else if (character === '\\') {
      const next = pattern[++at] ?? '';
      // \Q quotes what follows; the others specify a character by its code, or a class in braces.
      if (/[QpPx0-9]/.test(next)) return '';
      if (ESCAPED.test(next) && depth === 0) run += next;
      else end();
    } else if (character === '(' || character === ')') {
      end();
      depth += character === '(' ? 1 : -1;
    } else if (character === '*' || character === '?' || character === '{') {
      // The quantifier may make the previous character optional.
      run = run.slice(0, -1);
      end();
      if (character === '{') at = Math.max(at, pattern.indexOf('}', at));
    } else if (PLAIN.test(character) && depth === 0) {
      run += character;
    } else {
      end();
    }
  }
  end();
  return longest;
}

/** The end of a character class. */
function closing(pattern: string, from: number): number {
  for (let at = from; at < pattern.length; at++) {
    if (pattern[at] === '\\') at++;
    else if (pattern.startsWith('[:', at)) at = pattern.indexOf(':]', at) + 1 || pattern.length;
    else if (pattern[at] === ']') return at;
  }
  return pattern.length;
}
