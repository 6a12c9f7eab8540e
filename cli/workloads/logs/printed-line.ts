// Formats a log line for output that mixes several pods. Pure.

import type { LogLine } from './log-search.ts';
import { shownLine } from '../../output/shown-text.ts';

export interface LineForm {
  /** Which parts of the line's origin are printed before it. */
  readonly place: 'none' | 'pod' | 'namespace';
  readonly hasTime: boolean;
  /** Whether the output is a terminal. */
  readonly isShown: boolean;
}

type Placed = Pick<LogLine, 'namespace' | 'pod' | 'container'>;

/** The prefix of a log line, such as `12:03 shop/web-0/main `. Each part is optional. */
export function placeText(
  { namespace, pod, container }: Placed,
  time: string,
  { place, hasTime }: LineForm,
): string {
  const where = place === 'namespace' ? [namespace, pod, container] : [pod, container];
  const parts = [...(hasTime ? [time] : []), ...(place === 'none' ? [] : [where.join('/')])];
  return parts.map((part) => `${part} `).join('');
}

/** The line to print, with its line feed. If the output is not a terminal, the original bytes are printed. */
export function printedLine(line: LogLine, form: LineForm): Uint8Array {
  const before = placeText(line, line.time, form);
  if (form.isShown) return Buffer.from(`${before}${shownLine(line.text)}\n`);
  const text =
    line.bytes === undefined ? Buffer.from(line.text) : Buffer.from(line.bytes, 'base64');
  return Buffer.concat([Buffer.from(before), text, Buffer.from('\n')]);
}
