// Splits the line of a bash prompt into words without quotes, and quotes candidates for bash.

interface Split {
  readonly words: readonly string[];
  /** The quote that is still open at the end of the line. Empty if no quote is open. */
  readonly quote: string;
}

/** Splits a line as a shell does. The closing quote of the last word may be missing. */
function split(line: string): Split {
  const words: string[] = [];
  let word = '';
  let quote = '';
  let isOpen = true;
  for (let at = 0; at < line.length; at++) {
    const one = line[at]!;
    const next = line[at + 1];
    if (quote === "'") {
      if (one === quote) quote = '';
      else word += one;
    } else if (one === '\\' && (quote === '' || /["\\$`]/.test(next ?? ''))) {
      word += next ?? '';
      at++;
      isOpen = true;
    } else if (one === quote) quote = '';
    else if (quote === '' && (one === '"' || one === "'")) {
      quote = one;
      isOpen = true;
    } else if (quote === '' && /\s/.test(one)) {
      if (isOpen) words.push(word);
      word = '';
      isOpen = false;
    } else {
      word += one;
      isOpen = true;
    }
  }
  return { words: [...words, word], quote };
}

export const splitLine = (line: string): readonly string[] => split(line).words;

/**
 * Quotes candidates so that bash can put them in place of `replaced`, the end of the line. Bash also splits words at
 * `=` and `:`. Within quotes, only the characters that are special there get a backslash.
 */
export function bashReplies(
  candidates: readonly string[],
  line: string,
  replaced: string,
): readonly string[] {
  const { words, quote } = split(line);
  const typed = words.at(-1) ?? '';
  const end = splitLine(replaced).at(-1) ?? '';
  const kept = typed.endsWith(end) ? typed.length - end.length : 0;
  const special = quote === '"' ? /["\\$`]/g : /[^\w@%+=:,./-]/g;
  return candidates.map((candidate) => {
    const rest = candidate.slice(kept);
    return quote === "'" ? rest : rest.replaceAll(special, String.raw`\$&`);
  });
}
