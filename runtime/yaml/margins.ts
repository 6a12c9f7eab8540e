// Rewrites YAML that kubectl accepts but the YAML library refuses: lines in quotes or brackets that start at the left
// margin, tabs as separators in brackets, and comments without a space before them. Pure.

const KEY = String.raw`(?:"(?:[^"\\\n]|\\.)*"[ \t]*|'(?:[^'\n]|'')*'[ \t]*|[^\s"'[\]{},#&*!|>%@\x60][^\n]*?)`;
const MARKS = String.raw`(?:(?:---|[-?:])[ \t]+)*`;
const PROPERTIES = String.raw`(?:[!&]\S*[ \t]+)*`;
/**
 * Matches the part of a line before its value: [1] the indentation and marks of the value's parent, [2] the key, if
 * there is one.
 */
const BEFORE_VALUE = new RegExp(String.raw`([ \t]*${MARKS})(${KEY}:[ \t]+)?${PROPERTIES}`, 'y');

/** The position after the closing quote, or the end of the text. */
function endOfQuotes(text: string, start: number): number {
  const quote = text[start]!;
  let at = start + 1;
  while (at < text.length) {
    if (text[at] === '\\' && quote === '"') at++;
    else if (text[at] === quote) {
      if (quote === '"' || text[at + 1] !== quote) return at + 1;
      at++;
    }
    at++;
  }
  return at;
}

const endOfLine = (text: string, start: number): number => {
  const end = text.indexOf('\n', start);
  return end < 0 ? text.length : end + 1;
};

/** The position after the bracket that closes the one at `start`, or the end of the text. */
export function endOfBrackets(text: string, start: number): number {
  let depth = 0;
  let at = start;
  while (at < text.length) {
    const character = text[at]!;
    const isFirst = '"\'#'.includes(character) && /[\s,:[{]/.test(text[at - 1] ?? ' ');
    if ((character === '"' || character === "'") && isFirst) {
      at = endOfQuotes(text, at);
      continue;
    }
    if (character === '#' && isFirst) {
      at = endOfLine(text, at);
      continue;
    }
    if (character === '[' || character === '{') depth++;
    if (character === ']' || character === '}') depth--;
    at++;
    if (depth === 0) return at;
  }
  return at;
}

/**
 * The position after a block scalar, which consists of empty lines and of lines with more indentation than its parent.
 */
function endOfBlock(text: string, header: number, parent: number): number {
  let at = endOfLine(text, header);
  while (at < text.length) {
    const end = endOfLine(text, at);
    const line = text.slice(at, end);
    if (line.trim() !== '' && line.search(/[^ ]/) <= parent) return at;
    at = end;
  }
  return at;
}

/** Line ends within a value. A marker for the end of the document also ends an open quote, which is an error. */
const INNER_LINE_END = /\n(?!(?:---|\.\.\.)(?:\s|$))/g;

/** Within brackets: a quoted text or a comment, which stays, or else [1] white space around a separator. */
const IN_BRACKETS =
  /(?<![^\s,:[{])(?:"(?:[^"\\]|\\.)*"?|'(?:[^']|'')*'?|#[^\n]*)|([,:[{\]}\n][ \t]*|(?<![ \t])[ \t]+(?=[,\]}]))/gs;

/** The same text in brackets, with spaces in place of tabs and before comments. */
const withSpaces = (inside: string): string =>
  inside.replaceAll(IN_BRACKETS, (found: string, separator: string | undefined, at: number) => {
    const isBeforeComment = inside[at + found.length] === '#' && separator !== ':';
    return `${separator?.replaceAll('\t', ' ') ?? found}${isBeforeComment ? ' ' : ''}`;
  });

/** The most spaces that are added, since many lines times a wide margin would fill the memory. */
const ADDED_LIMIT = 4 * 1024 * 1024;

/**
 * The same YAML, but every line in quotes or brackets is indented more than the line on which they begin. The text is
 * unchanged if that takes too many spaces.
 */
export function indentMargins(text: string): string {
  const parts: string[] = [];
  let added = 0;
  let at = 0;
  while (at < text.length) {
    BEFORE_VALUE.lastIndex = at;
    const [before = '', marks = '', key] = BEFORE_VALUE.exec(text) ?? [];
    const start = at + before.length;
    const first = text[start] ?? '';
    let end = start;
    if (first === '|' || first === '>') {
      end = endOfBlock(text, start, key === undefined ? marks.search(/\S|$/) : marks.length);
      const header = /^.[-+\d]{0,2}(?=#)/.exec(text.slice(start, start + 4))?.[0];
      if (header !== undefined) {
        parts.push(text.slice(at, start), header, ' ');
        at = start + header.length;
      }
    } else {
      const isFlow = first === '[' || first === '{';
      if (first === '"' || first === "'") end = endOfQuotes(text, start);
      else if (isFlow) end = endOfBrackets(text, start);
      const inside = text.slice(start, end);
      const lines = (isFlow ? withSpaces(inside) : inside).split(INNER_LINE_END);
      const width = marks.length + 1;
      added += (lines.length - 1) * width;
      if (added > ADDED_LIMIT) return text;
      const head = isFlow && key !== undefined ? `${before.trimEnd()} ` : before;
      parts.push(head, lines.join(`\n${' '.repeat(width)}`));
      if (end > start && text[end] === '#') parts.push(' ');
      at = end;
      end = endOfLine(text, end);
    }
    parts.push(text.slice(at, end));
    at = end;
  }
  return parts.join('');
}
