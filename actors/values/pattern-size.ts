// Estimates what a regular expression in RE2 syntax costs, before it is compiled: `a{1000}` has 1,000 instructions.

/** Compiling `\pL` copies a large table. */
const UNICODE_CLASS_SIZE = 20;
/** Compiling `(?i)[a-\x{ffff}]` folds each character of the range. */
const FOLDED_RANGE_SIZE = 1_000;

/** Flags, a quoted text, an escape, a class, a counted repetition, or one character. Closing brackets may be missing. */
const TOKENS =
  /\(\?[a-zA-Z-]*\)|\\Q.*?(?:\\E|$)|\\[pPx]\{[^}]*\}?|\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*\]?|\{(\d+)(?:,(\d*))?\}|./gs;

export interface PatternSize {
  /** Matching takes up to so many steps for each character of the text. */
  readonly instructions: number;
  /** The instructions, and a surcharge for classes that are slow to compile. */
  readonly size: number;
}

const countOf = (text: string, part: RegExp): number => text.match(part)?.length ?? 0;

/** Counting stops above this size, which exceeds every caller's limit. */
const COUNTED_LIMIT = 1_000_000;

export function patternSize(pattern: string): PatternSize {
  const isFolded = /\(\?[msU]*i/.test(pattern);
  /** The instructions before each open group. */
  const opened: number[] = [];
  let instructions = 0;
  /** The instruction count of the last item, which a following repetition would repeat. */
  let last = 0;
  let surcharge = countOf(pattern, /\\p/gi) * UNICODE_CLASS_SIZE;
  for (const [token, least, most] of pattern.matchAll(TOKENS)) {
    if (token.startsWith('(?') || token === '\\Q\\E') continue;
    if (least !== undefined) {
      const times = Math.min(COUNTED_LIMIT, Math.max(1, Number(least), Number(most ?? 0)));
      // Each optional repetition needs a branch.
      const repeated = times * (most === undefined ? last : last + 1);
      instructions += repeated - last;
      last = repeated;
    } else if (token === '(') opened.push(instructions++);
    else if (token === ')') last = ++instructions - (opened.pop() ?? 0);
    else if ('*+?'.includes(token)) {
      instructions = instructions + 1;
      last = last + 1;
    } else {
      instructions = instructions + (token.startsWith('\\Q') ? token.length : 1);
      last = 1;
    }
    if (isFolded && token.startsWith('[') && /\\x|[^ -~]/.test(token)) {
      surcharge += countOf(token, /-/g) * FOLDED_RANGE_SIZE;
    }
    if (instructions > COUNTED_LIMIT) break;
  }
  return { instructions, size: instructions + surcharge };
}
