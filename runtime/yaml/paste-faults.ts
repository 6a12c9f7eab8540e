// Finds what copying YAML from a web page or a chat leaves behind: Markdown fences and non-breaking spaces. Pure.

const FENCE = /^(?:```|~~~)/;
/** Spaces that YAML treats as letters. */
const ODD_SPACE = String.raw`[\u00a0\u2000-\u200b\u202f\u205f\u3000]`;
/** Such a space where YAML needs a real one: in the indentation, after a dash, or after the colon of a key. */
const ODD_SEPARATOR = new RegExp(
  String.raw`^[ -]{0,200}(?:[\w./"'][\w./"'-]{0,400}: ?)?(${ODD_SPACE})`,
);

/** Names the first such line, and the remedy. Call it only for a text that was refused, since strings may hold both. */
export function findPasteFault(text: string): string | undefined {
  for (const [index, line] of text.split('\n').entries()) {
    if (FENCE.test(line)) {
      return `line ${index + 1} is a Markdown code fence: remove the lines that begin with ${line.slice(0, 3)}`;
    }
    const space = ODD_SEPARATOR.exec(line)?.[1];
    if (space === undefined) continue;
    const code = space.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    const name = code === '00A0' ? 'a non-breaking space' : 'a special space';
    return `line ${index + 1} has ${name} (U+${code}): replace it with an ordinary space`;
  }
  return undefined;
}
