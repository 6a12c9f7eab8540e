// The type of the tables that say what Skein does with each annotation and setting of ingress-nginx. Pure.

export interface SupportRow {
  /** A name that ends in `*` stands for all names with that prefix. */
  readonly names: readonly string[];
  /** An annotation that is `refused` closes its Ingress, and such a setting is not stored. */
  readonly support: 'works' | 'no effect' | 'refused';
  /** How it works, or why it does not. */
  readonly note: string;
}

const rowOf =
  (support: SupportRow['support']) =>
  (names: string, note = ''): SupportRow => ({ names: names.split(' '), support, note });

export const works = rowOf('works');
export const noEffect = rowOf('no effect');
export const refused = rowOf('refused');

/** The first row that covers the name. */
export const findSupport = (rows: readonly SupportRow[], name: string): SupportRow | undefined =>
  rows.find(({ names }) =>
    names.some((one) => (one.endsWith('*') ? name.startsWith(one.slice(0, -1)) : one === name)),
  );
