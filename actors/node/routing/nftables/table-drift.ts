// Finds drift in an nftables table: rules and elements that another program has removed, added or replaced. Pure.
//
// nft does not print rules as they were written, so the listing is not compared with the text. Instead, the sizes of
// chains and sets are compared with what was written, and a checksum with that of the previous listing.

/** The number of lines of each chain and of elements of each set, by `chain NAME` and `set NAME`. */
export type TableSizes = ReadonlyMap<string, number>;

/** Listing elements is slow, so only the chains of a table with more than this are compared. */
const ELEMENTS_LIMIT = 5_000;

/** The time between two listings grows with the table, which keeps them at about 0.5 % of a core. */
const INTERVAL_MS = 30_000;
const INTERVAL_PER_ENTRY_MS = 6;

/** Prints `KIND NAME SIZE` for each chain and set, and a checksum of all but the sets that the kernel fills. */
const SUMMARISE = [
  '/^\\t(chain|set|map) / { name = ($1 == "chain" ? "chain " : "set ") $2; size = 0; listing = 0; dynamic = 0; next }',
  '/^\\t}/ { print name, size; name = ""; next }',
  '/^\\t\\tflags .*dynamic/ { dynamic = 1 }',
  'name == "" || dynamic { next }',
  '{ print | "cksum" }',
  'name ~ /^chain/ { size++; next }',
  '/elements = / { listing = 1; size = 1 }',
  'listing { size += gsub(/,/, ",") }',
].join('; ');

export interface TableCheck {
  readonly command: string;
  /** When the next check is due. It does not depend on how long this one takes, which a busy machine prolongs. */
  readonly intervalMs: number;
  /** Takes the command's output. Undefined if the table could not be listed. */
  readonly read: (
    printed: string,
  ) => { readonly drifted: readonly string[]; readonly checksum: string } | undefined;
}

/** `at` is the family and name of the table. */
export function tableCheck(at: string, sizes: TableSizes): TableCheck {
  const isSet = (name: string): boolean => name.startsWith('set ');
  const elements = [...sizes].reduce((sum, [name, size]) => sum + (isSet(name) ? size : 0), 0);
  const isTerse = elements > ELEMENTS_LIMIT;
  const listed = [...sizes.values()].reduce((sum, size) => sum + size, isTerse ? -elements : 0);
  return {
    intervalMs: Math.max(INTERVAL_MS, listed * INTERVAL_PER_ENTRY_MS),
    command: `nft --stateless --numeric ${isTerse ? '--terse ' : ''}list table ${at} | awk '${SUMMARISE}'`,
    read: (printed) => {
      const found = new Map(
        [...printed.matchAll(/^((?:chain|set) \S+) (\d+)$/gm)].map(([, name, size]) => [
          name,
          Number(size),
        ]),
      );
      if (found.size === 0) return undefined;
      const drifted = [...sizes].flatMap(([name, size]) =>
        found.get(name) === size || (isTerse && isSet(name)) ? [] : [name],
      );
      return { drifted, checksum: /^\d+ \d+$/m.exec(printed)?.[0] ?? '' };
    },
  };
}
