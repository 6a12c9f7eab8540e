// The overview as a table in Markdown, and what got worse since the last release.

import { leadOf, type Row } from './row.ts';

/** By `what`: how many times as good as its rival Skein was in that release. */
export interface Release {
  readonly version: string;
  readonly leads: Readonly<Record<string, number>>;
}

/** A smaller loss is noise: two runs of one program differ by as much. */
const WORSE = 0.8;

const digits = (value: number): string =>
  value.toLocaleString('en-US', { maximumFractionDigits: value < 10 ? 2 : 0 });

const times = (lead: number | undefined): string => lead?.toFixed(2) ?? '';

const amount = (value: number | undefined, unit: Row['unit']): string =>
  value === undefined ? '' : `${digits(value)} ${unit}`;

export function tableOf(rows: readonly Row[], last: Release): string {
  const heads = ['', 'Skein', 'rival', '', 'times as good', `in ${last.version}`];
  const lines = rows.map((row) => {
    const { what, unit, skein, rival, against } = row;
    const [lead, before] = [leadOf(row), last.leads[what]];
    return [
      what,
      amount(skein, unit),
      amount(rival, unit),
      rival === undefined ? '' : against,
      times(lead),
      times(before),
    ];
  });
  return [heads, heads.map(() => '---'), ...lines]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
}

/** A sentence for each figure that lost a fifth or more against its rival. */
export const lossesOf = (rows: readonly Row[], { version, leads }: Release): readonly string[] =>
  rows.flatMap((row) => {
    const [lead, before] = [leadOf(row), leads[row.what]];
    if (lead === undefined || before === undefined || lead >= WORSE * before) return [];
    return `${row.what}: ${times(lead)} times as good as ${row.against}, ${times(before)} times in ${version}`;
  });
