// Estimates the size of a regular expression's program before it is compiled: `a{1000}` has 1,000 instructions.

/** A Unicode class has hundreds of ranges. */
const UNICODE_CLASS_SIZE = 50;

/** Quoted text, an escape, a character class, a counted repetition with its bounds, or any other character. */
const TOKEN =
  /\\Q.*?(?:\\E|$)|\\[pPx]\{[^}]{0,40}\}|\\.|\[\^?\]?(?:\[:\^?[a-z]{1,8}:\]|\\.|[^\]])*\]?|\{(\d+)(?:,(\d*))?\}|./gs;

/** Close to the number of instructions, and never far below it. */
export function patternSize(pattern: string): number {
  /** The sizes of the enclosing groups, up to where the inner one begins. */
  const outer: number[] = [];
  let size = 0;
  /** The size of what a repetition would apply to. */
  let last = 0;
  for (const [token, least, most] of pattern.matchAll(TOKEN)) {
    if (least !== undefined) {
      const times = Math.max(1, Number(least), Number(most ?? 0));
      size += last * (times - 1);
      last *= times;
    } else if (token === '(') {
      outer.push(size);
      size = 0;
      last = 0;
    } else if (token === ')') {
      last = size + 1;
      size = (outer.pop() ?? 0) + last;
    } else if ('*+?'.includes(token)) {
      size++;
      last++;
    } else {
      const classes = token.split(/\\p/i).length - 1;
      last = token.startsWith('\\Q') ? token.length : 1 + classes * UNICODE_CLASS_SIZE;
      size += last;
    }
  }
  return outer.reduce((sum, part) => sum + part, size);
}
