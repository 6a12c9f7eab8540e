// Converts the in-memory head to a sealed file. Pure.

import { COLUMN, sealedFile } from './sealed-file.ts';
import type { SealedColumn } from './sealed-file.ts';
import type { SeriesHead } from './series-head.ts';
import { metricNameOf } from './series-text.ts';

export function sealedHead(head: SeriesHead): Iterable<Uint8Array> {
  const { times, tables, texts, tableOf, firstRows, columns } = head;
  const byName = new Map<string, SealedColumn[]>();
  texts.forEach((text, series) => {
    const firstRow = firstRows[series]!;
    if (firstRow >= times.length) return;
    const column: SealedColumn = {
      table: tableOf[series]!,
      text,
      firstRow,
      kind: COLUMN.read,
      bytes: () => columns.bytesOf(series),
    };
    const name = metricNameOf(text);
    const others = byName.get(name);
    if (others === undefined) byName.set(name, [column]);
    else others.push(column);
  });
  return sealedFile(Float64Array.from(times), tables, byName);
}
