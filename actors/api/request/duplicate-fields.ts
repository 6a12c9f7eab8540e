// Finds duplicate fields in a JSON text, of which a parser silently keeps the last.

/** The most fields in a result. */
const REPORTED_LIMIT = 100;

interface Level {
  readonly isArray: boolean;
  keys: Set<string> | undefined;
  /** The key or index of the current value. */
  at: string;
  index: number;
  /** Whether the next string in an object is a key. */
  awaitsKey: boolean;
}

const join = (path: string, level: Level): string => {
  if (level.isArray) return `${path}[${level.index}]`;
  return path === '' ? level.at : `${path}.${level.at}`;
};

/** The index after the closing quote of the string that begins at `start`. */
export function endOfString(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text[at - 1 - backslashes] === '\\') backslashes++;
    if (backslashes % 2 === 0) return at + 1;
  }
  return text.length + 1;
}

/** The most characters in all paths that one visit builds; each repeats the keys above it. */
const PATHS_LENGTH_LIMIT = 8 * 1024 * 1024;

/**
 * Calls `visit` for each key, in the order of the text, which must be valid JSON. `pathOf` returns the key's path.
 * Stops early after too many calls of `pathOf`.
 */
function visitKeys(text: string, visit: (isRepeated: boolean, pathOf: () => string) => void): void {
  const levels: Level[] = [];
  let built = 0;
  const pathOf = (): string => {
    const path = levels.reduce(join, '');
    built += path.length;
    return path;
  };
  for (let at = 0; at < text.length && built < PATHS_LENGTH_LIMIT;) {
    const character = text[at]!;
    const level = levels.at(-1);
    if (character === '{' || character === '[') {
      levels.push({
        isArray: character === '[',
        keys: undefined,
        at: '',
        index: 0,
        awaitsKey: true,
      });
    } else if (character === '}' || character === ']') levels.pop();
    else if (character === ',' && level !== undefined) {
      level.index++;
      level.awaitsKey = true;
    } else if (character === '"') {
      const end = endOfString(text, at);
      if (level?.isArray === false && level.awaitsKey) {
        level.awaitsKey = false;
        const key = text.slice(at + 1, end - 1);
        level.at = key.includes('\\') ? (JSON.parse(`"${key}"`) as string) : key;
        level.keys ??= new Set();
        visit(level.keys.has(level.at), pathOf);
        level.keys.add(level.at);
      }
      at = end;
      continue;
    }
    at++;
  }
}

/** The paths of duplicate fields, such as `spec.replicas`, in their order. */
export function duplicateFields(text: string): readonly string[] {
  const found = new Set<string>();
  visitKeys(text, (isRepeated, pathOf) => {
    if (isRepeated && found.size < REPORTED_LIMIT) found.add(pathOf());
  });
  return [...found];
}

export const duplicateField = (path: string): string => `duplicate field ${JSON.stringify(path)}`;

/**
 * Reports duplicate and unknown fields as Kubernetes does, in the order of the text. An unknown duplicate is reported
 * only as unknown.
 */
export function strictFaults(text: string, unknownFields: readonly string[]): readonly string[] {
  const unknown = new Set(unknownFields);
  const found = new Set<string>();
  visitKeys(text, (isRepeated, pathOf) => {
    if (found.size >= REPORTED_LIMIT || (!isRepeated && unknown.size === 0)) return;
    const path = pathOf();
    if (unknown.has(path)) found.add(`unknown field ${JSON.stringify(path)}`);
    else if (isRepeated) found.add(duplicateField(path));
  });
  return [...found];
}
