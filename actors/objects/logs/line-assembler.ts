// Joins the fragments into which a container engine splits a long log line, as they are read in order. Pure.

import type { CriLine, CriStream } from './cri-log.ts';

export interface LineAssembler {
  /**
   * Returns the line that this record completes, with the time of its first fragment. A line that reaches the size
   * limit is returned in parts with tag P.
   */
  readonly push: (record: CriLine) => CriLine | undefined;
  /** Returns the lines that have begun and not ended, with tag P, and forgets them. */
  readonly flush: () => readonly CriLine[];
}

interface OpenLine {
  readonly first: CriLine;
  readonly texts: Buffer[];
  bytes: number;
}

/** The fragments of stdout and stderr may alternate, so each stream is joined separately. */
export function createLineAssembler(limitBytes: number): LineAssembler {
  const open = new Map<CriStream, OpenLine>();
  const close = ({ first, texts }: OpenLine, tag: CriLine['tag']): CriLine => {
    open.delete(first.stream);
    return { ...first, tag, text: Buffer.concat(texts) };
  };
  return {
    push: (record) => {
      const { stream, tag, text } = record;
      if (tag === 'F' && !open.has(stream)) return record;
      const line = open.getOrInsertComputed(stream, () => ({ first: record, texts: [], bytes: 0 }));
      line.texts.push(text);
      line.bytes += text.length;
      return tag === 'F' || line.bytes >= limitBytes ? close(line, tag) : undefined;
    },
    flush: () => [...open.values()].map((line) => close(line, 'P')),
  };
}
