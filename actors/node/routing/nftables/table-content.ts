// The content of an nftables table, and how to print it in nft syntax. Pure.

export interface Element {
  readonly value: string;
  /** The element's owner; undefined if it stands alone. */
  readonly of: string | undefined;
}

export interface NamedSet {
  /** `set` or `map`. */
  readonly kind: string;
  readonly holds: string;
  readonly elements: ReadonlyMap<string, Element>;
}

/**
 * The owner name under which a rejected element is left out of the table, together with that owner's other elements.
 */
export const ownerOf = (set: string, key: string, of: string | undefined): string =>
  of ?? `${set} ${key}`;

export const printElement = (key: string, { value }: Element): string =>
  value === '' ? key : `${key} : ${value}`;

/** `at` is the family and name of the table. */
export const elementCommands = (
  verb: 'add' | 'delete',
  at: string,
  set: string,
  elements: readonly string[],
): readonly string[] =>
  elements.length === 0 ? [] : [`${verb} element ${at} ${set} { ${elements.join(', ')} }`];

/** Prints a whole table, which replaces any existing table of that name. */
export function printTable(
  at: string,
  sets: Iterable<readonly [string, NamedSet]>,
  chains: Iterable<readonly [string, readonly string[]]>,
  isLeftOut: (owner: string) => boolean = () => false,
): string {
  return [
    `add table ${at}`,
    `delete table ${at}`,
    `table ${at} {`,
    ...Array.from(sets, ([name, set]) => printSet(name, set, isLeftOut)),
    ...Array.from(chains, ([name, rules]) => `  chain ${name} {\n${printRules(rules)}  }`),
    '}',
    '',
  ].join('\n');
}

const printRules = (rules: readonly string[]): string =>
  rules.map((rule) => `    ${rule}\n`).join('');

function printSet(
  name: string,
  { kind, holds, elements }: NamedSet,
  isLeftOut: (owner: string) => boolean,
): string {
  const all = [...elements].flatMap(([key, element]) =>
    isLeftOut(ownerOf(name, key, element.of)) ? [] : [printElement(key, element)],
  );
  const content = all.length === 0 ? '' : ` elements = { ${all.join(', ')} };`;
  return `  ${kind} ${name} { ${holds}${content} }`;
}
