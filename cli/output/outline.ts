// Formats a description as an outline: aligned labels and values, with sections below.

import { cellText, formatTable } from './table.ts';

/** A value may have several lines. A section is a label with an outline below it. */
export type Line = readonly [label: string, value: string | readonly Line[]];

const INDENT = '  ';

const indented = (text: string): string =>
  text
    .split('\n')
    .map((line) => (line === '' ? line : INDENT + line))
    .join('\n');

/** The labels of one level are aligned with each other. */
export function formatOutline(lines: readonly Line[]): string {
  const plain = lines.filter(([, value]) => typeof value === 'string');
  const width = Math.max(0, ...plain.map(([label]) => label.length)) + 3;
  return lines
    .map(([label, value]) => {
      if (typeof value !== 'string') return `${label}:\n${indented(formatOutline(value))}`;
      const [first = '', ...rest] = value.split('\n');
      const head = `${`${label}:`.padEnd(width)}${first}`.trimEnd();
      return `${[head, ...rest.map((line) => ' '.repeat(width) + line)].join('\n')}\n`;
    })
    .join('');
}

/** An indented table below a title. */
export const formatSection = (title: string, rows: readonly (readonly string[])[]): string =>
  `${title}:\n${indented(formatTable(rows))}`;

/** Lines of `key=value`, or <none>. */
export function mapText(map: Readonly<Record<string, unknown>> | undefined): string {
  const entries = Object.entries(map ?? {});
  return entries.length === 0
    ? '<none>'
    : entries.map(([key, value]) => `${key}=${String(value)}`).join('\n');
}

export const orNone = cellText;

/** The time since a timestamp, in one unit: 12s, 5m, 3h, 4d. */
export function ageText(time: string | undefined, nowMs: number): string {
  const at = Date.parse(time ?? '');
  if (Number.isNaN(at)) return '<unknown>';
  const seconds = Math.max(0, Math.round((nowMs - at) / 1_000));
  if (seconds < 120) return `${seconds}s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)}m`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3_600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

/** The details of a kind: lines that follow the metadata, and tables that follow the lines. */
export interface Description {
  readonly facts: readonly Line[];
  /** Empty sections are ''. */
  readonly sections: readonly string[];
}
