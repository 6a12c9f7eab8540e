// `skein rebalance`: turns on the slow movement of pods to better nodes, and shows which would move and why.

import type { Command } from '../../shell/command.ts';
import { agoText } from '../../shell/durations.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';

const NAME = 'rebalance';
const PATH = '/apis/skein.dev/v1/rebalances';

interface Move {
  readonly namespace: string;
  readonly pod: string;
  readonly from: string;
  readonly to: string;
  readonly why: string;
}

/** An object of kind Rebalance in skein.dev/v1. */
interface Rebalance {
  readonly spec: { readonly enabled: boolean };
  readonly status: {
    readonly planned: readonly Move[];
    /** False if there may be more moves than are listed. */
    readonly complete: boolean;
    readonly done: readonly (Move & { readonly time: string })[];
  };
}

const rowOf = ({ namespace, pod, from, to, why }: Move): readonly string[] => [
  `${namespace}/${pod}`,
  from,
  to,
  why,
];

function planText({ planned, complete }: Rebalance['status']): string {
  if (planned.length === 0) {
    return complete
      ? 'No pod would benefit from a move.\n'
      : 'No pod that would benefit from a move has been found yet.\n';
  }
  const table = formatTable([['POD', 'FROM', 'TO', 'WHY'], ...planned.map(rowOf)]);
  return complete ? table : `${table}There may be more.\n`;
}

function stateText({ spec, status }: Rebalance, nowMs: number): string {
  const { done, planned, complete } = status;
  const some = `${complete ? '' : 'at least '}${planned.length}`;
  const lines = [
    spec.enabled ? 'Pods are moved to better nodes, one at a time.' : 'Pods stay where they are.',
    `${some} would benefit from a move${planned.length > 0 ? ': see --plan' : ''}.`,
  ];
  const rows = done.map((move) => [`${agoText(move.time, nowMs)} ago`, ...rowOf(move)]);
  const table = formatTable([['WHEN', 'POD', 'FROM', 'FOR', 'WHY'], ...rows]);
  return `${lines.join('\n')}\n${rows.length === 0 ? '' : `\n${table}`}`;
}

export const rebalanceCommand: Command = {
  name: NAME,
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
    const format = outputFormat(args.text('output'), NAME);
    const [isPlan, isOn, isOff] = ['plan', 'on', 'off'].map((flag) => args.isSet(flag) === true);
    if ([isPlan, isOn, isOff].filter(Boolean).length > 1 || args.positionals.length > 0) {
      throw wrongUsage('Specify at most one of --plan, --on and --off, and no arguments.', NAME);
    }
    const { client } = await session();
    const body = { apiVersion: 'skein.dev/v1', kind: 'Rebalance', spec: { enabled: isOn } };
    const found =
      isOn || isOff
        ? await client.json<Rebalance>({ method: 'POST', path: PATH, body })
        : await client.json<Rebalance>({ path: `${PATH}/zone` });
    if (format === 'json' || format === 'yaml') return terminal.out(formatValue(found, format));
    terminal.out(isPlan ? planText(found.status) : stateText(found, Date.now()));
  },
};
