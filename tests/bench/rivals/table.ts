// The rows of the comparison, and its table in Markdown. Pure.

import { median } from '../consensus/contender.ts';

const ROWS = {
  cluster: { title: 'three machines are a cluster', unit: 's', digits: 1 },
  idleCpu: { title: 'idle machine: share of a core', unit: '%', digits: 1 },
  idleResident: { title: 'idle machine: resident memory', unit: 'MB', digits: 0 },
  idlePrivate: { title: 'idle machine: private memory', unit: 'MB', digits: 0 },
  onePod: { title: 'one pod', unit: 's', digits: 2 },
  thirtyPods: { title: '30 pods', unit: 's', digits: 1 },
  rollingUpdate: { title: 'rolling update of 30', unit: 's', digits: 1 },
  powerCut: { title: 'power cut, until all 30 run again', unit: 's', digits: 1 },
} as const;

type RowName = keyof typeof ROWS;

/** The result of one round. Less is better in every row. */
export type Figures = Readonly<Record<RowName, number>>;

function formatCell(name: RowName, rounds: readonly Figures[]): string {
  if (rounds.length === 0) return 'failed';
  const { unit, digits } = ROWS[name];
  const values = rounds.map((figures) => figures[name]);
  const [middle, least, most] = [median(values), Math.min(...values), Math.max(...values)].map(
    (value) => value.toFixed(digits),
  );
  return least === most ? `${middle} ${unit}` : `${middle} ${unit} (${least} to ${most})`;
}

/** One column for each orchestrator, with the median and the range of its rounds. */
export function formatTable(results: ReadonlyMap<string, readonly Figures[]>): string {
  const heads = ['', ...results.keys()];
  const rows = (Object.keys(ROWS) as RowName[]).map((name) => [
    ROWS[name].title,
    ...[...results.values()].map((rounds) => formatCell(name, rounds)),
  ]);
  return [heads, heads.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
}
