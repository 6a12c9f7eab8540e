// Formats rows as a table with aligned columns.

const GAP = 3;

/** The text of a cell; `<none>` when it is missing. */
export const cellText = (cell: unknown): string => {
  if (cell === undefined || cell === null || cell === '') return '<none>';
  return typeof cell === 'string' ? cell : JSON.stringify(cell);
};

const NAMED: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** Makes control characters visible. They may come from any object, and could otherwise control the user's terminal. */
export const visible = (text: string): string =>
  text.replaceAll(
    /[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu,
    (one) => NAMED[one] ?? `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** The width of each column, so that all rows fit. */
const columnWidths = (rows: readonly (readonly string[])[]): readonly number[] =>
  (rows[0] ?? []).map((_, column) =>
    rows.reduce((width, row) => Math.max(width, visible(row[column] ?? '').length), 0),
  );

/** Formats one row; the last column is not padded. */
const formatRow = (row: readonly string[], widths: readonly number[]): string =>
  row
    .map(visible)
    .map((cell, column) =>
      column === row.length - 1 ? cell : cell.padEnd((widths[column] ?? 0) + GAP),
    )
    .join('')
    .trimEnd();

/** Makes a printer that appends rows to the earlier rows. Columns never become narrower. */
export function createRowPrinter(): (rows: readonly (readonly string[])[]) => string {
  let widths: readonly number[] = [];
  return (rows) => {
    widths = columnWidths(rows).map((width, index) => Math.max(width, widths[index] ?? 0));
    return rows.map((row) => `${formatRow(row, widths)}\n`).join('');
  };
}

/** All rows, each with a line feed; '' for none. */
export const formatTable = (rows: readonly (readonly string[])[]): string =>
  createRowPrinter()(rows);
