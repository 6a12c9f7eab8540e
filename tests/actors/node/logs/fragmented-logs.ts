// Generates container logs as engines write them: long lines in fragments, two streams interleaved, rotated anywhere.

import * as fc from 'fast-check';
import { CRI_LINE_BYTES, criTime } from '../../../../actors/objects/logs/cri-log.ts';

export const FRAGMENTED_BEGUN_MS: number = Date.UTC(2026, 0, 1);

export interface FragmentedLog {
  readonly files: readonly string[];
  /** In the order in which they begin. `last` is the index of a line's last record. */
  readonly lines: readonly { readonly text: string; readonly last: number }[];
}

const record = fc.record({
  stream: fc.constantFrom('stdout', 'stderr'),
  isLast: fc.nat(3).map((n) => n === 0),
  isRotated: fc.nat(8).map((n) => n === 0),
});

/** Record N begins with `N>` and ends with `<N`, so the text `<N` and `M>` together spans two fragments. */
export const fragmentedLogs: fc.Arbitrary<FragmentedLog> = fc
  .array(record, { minLength: 1, maxLength: 60, size: 'max' })
  .map((records) => {
    const files = [''];
    const lines: { text: string; last: number }[] = [];
    const open = new Map<string, (typeof lines)[number]>();
    const append = (stream: string, isLast: boolean, at: number): void => {
      const line = open.get(stream) ?? lines[lines.push({ text: '', last: at }) - 1]!;
      // Within the length that a search shows.
      const isEnd = isLast || line.text.length > 6 * CRI_LINE_BYTES;
      const text = `${at}>`.padEnd(isEnd ? 20 : CRI_LINE_BYTES - 4, '.') + `<${at}`;
      Object.assign(line, { text: line.text + text, last: at });
      if (isEnd) open.delete(stream);
      else open.set(stream, line);
      const time = criTime(FRAGMENTED_BEGUN_MS + at);
      files.push(`${files.pop()}${time} ${stream} ${isEnd ? 'F' : 'P'} ${text}\n`);
    };
    for (const [at, { stream, isLast, isRotated }] of records.entries()) {
      if (isRotated && files.at(-1)!.length > 10 * CRI_LINE_BYTES) files.push('');
      append(stream, isLast, at);
    }
    for (const [i, stream] of [...open.keys()].entries()) append(stream, true, records.length + i);
    return { files, lines };
  });
