// `skein rebalance`: turns on the slow movement of pods to better nodes, and shows which would move and why.

import type { Command } from '../../shell/command.ts';
import { agoText } from '../../shell/ages.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { outputFormat, formatResult } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import type { RebalanceObject } from '../../../actors/index.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';

type PlannedMove = RebalanceObject['status']['planned'][number];

const moveRow = ({ namespace, pod, from, to, why }: PlannedMove): readonly string[] => [
  `${namespace}/${pod}`,
  from,
  to,
  why,
];

function planText({ planned, complete }: RebalanceObject['status']): string {
  if (planned.length === 0) {
    return complete
      ? 'No pod would benefit from a move.\n'
      : 'No pod that would benefit from a move has been found yet.\n';
  }
  const table = formatTable([['POD', 'FROM', 'TO', 'WHY'], ...planned.map(moveRow)]);
  return complete ? table : `${table}There may be more.\n`;
}

function stateText({ spec, status }: RebalanceObject, nowMs: number): string {
  const { done, planned, complete } = status;
  const some = `${complete ? '' : 'at least '}${planned.length}`;
  const lines = [
    spec.enabled ? 'Pods are moved to better nodes, one at a time.' : 'Pods stay where they are.',
    `${some} would benefit from a move${planned.length > 0 ? ': see --plan' : ''}.`,
  ];
  const rows = done.map((move) => [`${agoText(move.time, nowMs)} ago`, ...moveRow(move)]);
  const table = formatTable([['WHEN', 'POD', 'FROM', 'FOR', 'WHY'], ...rows]);
  return `${lines.join('\n')}\n${rows.length === 0 ? '' : `\n${table}`}`;
}

export const rebalanceCommand: Command = {
  name: 'rebalance',
  summary: 'Move pods to better nodes automatically, or show which would move',
  usage: '',
  flags: {
    plan: { help: 'show what would move, and why' },
    on: { help: 'move pods from now on, one at a time' },
    off: { help: 'stop moving pods' },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: ['skein rebalance --plan', 'skein rebalance --on', 'skein rebalance'],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    const [isPlan, isOn, isOff] = ['plan', 'on', 'off'].map((flag) => args.isSet(flag) === true);
    if ([isPlan, isOn, isOff].filter(Boolean).length > 1 || args.positionals.length > 0) {
      throw wrongUsage('Specify at most one of --plan, --on and --off, and no arguments.');
    }
    const { client } = await session();
    const { rebalances } = client.api;
    const rebalance =
      isOn || isOff
        ? await rebalances.create({ spec: { enabled: isOn } })
        : await rebalances.get(ZONE_SETTINGS);
    const text = (): string =>
      isPlan ? planText(rebalance.status) : stateText(rebalance, client.clock.wallMs());
    terminal.out(formatResult(rebalance, format, text));
  },
};
