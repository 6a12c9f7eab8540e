// Formats the figures of the Service benchmark as a table.

import type { Kind, Traffic } from './traffic.ts';
import type { Router } from './two-machines.ts';
import type { Upkeep } from './upkeep.ts';

type Way = 'own' | 'peer' | Router;

const columns: Readonly<Record<Way, string>> = {
  own: "pod's address",
  skein: 'Skein',
  kube: 'kube-proxy',
  peer: 'through a peer',
};
const ways = Object.keys(columns) as Way[];

const requests: Readonly<Record<Kind, string>> = {
  kept: 'requests a second, connections kept',
  new: 'requests a second, new connections',
  large: 'MB a second',
};

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(2)} s`;
const upkeepRows: readonly (readonly [string, (upkeep: Upkeep) => string])[] = [
  ['until the first answer after a start', ({ loadMs }) => seconds(loadMs)],
  ['... CPU', ({ loadCpuMs }) => seconds(loadCpuMs)],
  ['until a change works', ({ changeMs }) => `${changeMs.toFixed(0)} ms`],
  ['... CPU', ({ changeCpuMs }) => `${changeCpuMs.toFixed(1)} ms`],
  ['CPU at rest', ({ restPercent }) => `${restPercent.toFixed(2)} %`],
  ['memory', ({ memoryMb }) => `${memoryMb.toFixed(0)} MB`],
];

/** `upkeep` is by the number of Services. */
export function tableOf(
  traffic: Traffic,
  upkeep: Readonly<Record<string, Partial<Record<Router, Upkeep>>>>,
): string {
  const rows: (readonly string[])[] = [['', ...ways.map((way) => columns[way])]];
  for (const [kind, what] of Object.entries(requests) as [Kind, string][]) {
    const cells = ways.map((way) => {
      const figure = traffic[way]?.[kind];
      if (figure === undefined) return '';
      const share = way === 'own' ? '' : ` (${figure.share.toFixed(2)})`;
      return `${Math.round(figure.perSecond)}${share}`;
    });
    rows.push([what, ...cells]);
    const cpu = ways.map((way) => {
      const figure = traffic[way]?.[kind];
      return figure === undefined ? '' : `${Math.round(figure.cpuUs)} us`;
    });
    rows.push(['  CPU for one', ...cpu]);
  }
  for (const [size, figures] of Object.entries(upkeep)) {
    rows.push([`${size} Services:`, ...ways.map(() => '')]);
    for (const [what, text] of upkeepRows) {
      const cells = ways.map((way) => {
        const figure = way === 'skein' || way === 'kube' ? figures[way] : undefined;
        return figure === undefined ? '' : text(figure);
      });
      rows.push([`  ${what}`, ...cells]);
    }
  }
  const widths = rows[0]!.map((_, at) => Math.max(...rows.map((row) => row[at]!.length)));
  return rows
    .map((row) =>
      row
        .map((cell, at) => cell.padEnd(widths[at]!))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}
