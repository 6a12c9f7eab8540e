// `skein eviction`: shows and changes how long the pods of an unreachable node wait before they are replaced and
// deleted.

import type { Command } from '../../shell/command.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { outputFormat, formatResult } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import type { EvictionPolicyObject } from '../../../actors/index.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';

const NAME = 'eviction';

interface Setting {
  readonly flag: string;
  readonly field: keyof EvictionPolicyObject['spec'];
  readonly help: string;
}

const SETTINGS: readonly Setting[] = [
  {
    flag: 'replacement-delay',
    field: 'replacementDelaySeconds',
    help: "delay of replacements while the machine's kernel responds",
  },
  {
    flag: 'delete-after',
    field: 'deleteAfterSeconds',
    help: 'silence after which pods with a controller are deleted',
  },
  {
    flag: 'delete-job-after',
    field: 'deleteJobAfterSeconds',
    help: 'the same for pods of Jobs',
  },
  {
    flag: 'delete-unmanaged-after',
    field: 'deleteUnmanagedAfterSeconds',
    help: 'the same for pods without a controller',
  },
  {
    flag: 'delete-responding-after',
    field: 'deleteRespondingAfterSeconds',
    help: "the minimum for all pods while the machine's kernel responds",
  },
  {
    flag: 'nodes-per-minute',
    field: 'nodesPerMinute',
    help: 'the most nodes whose pods are deleted in a minute',
  },
  {
    flag: 'writer-lease',
    field: 'writerLeaseSeconds',
    help: 'silence after which a single writer is replaced',
  },
];

const isDuration = ({ field }: Setting): boolean => field.endsWith('Seconds');

function parseSetting(setting: Setting, text: string): number {
  if (/^\d+s?$/.test(text)) return parseInt(text, 10);
  const seconds = isDuration(setting) ? parseSeconds(text) : undefined;
  if (seconds !== undefined) return seconds;
  const expected = isDuration(setting) ? 'a duration such as 90s or 5m' : 'a whole number';
  throw wrongUsage(`--${setting.flag} takes ${expected}, not "${text}".`);
}

function policyText({ spec }: EvictionPolicyObject): string {
  const rows = SETTINGS.map((setting) => [
    setting.flag,
    `${spec[setting.field]}${isDuration(setting) ? 's' : ''}`,
    setting.help,
  ]);
  return formatTable([['SETTING', 'VALUE', 'MEANING'], ...rows]);
}

export const evictionCommand: Command = {
  name: NAME,
  summary: 'Show or change when the pods of an unreachable node are replaced and deleted',
  usage: '',
  flags: {
    preset: { value: 'NAME', help: 'start from the values of `default` or `0.2.0`' },
    ...Object.fromEntries(
      SETTINGS.map((setting) => [
        setting.flag,
        { value: isDuration(setting) ? 'TIME' : 'N', help: setting.help },
      ]),
    ),
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: [
    'skein eviction',
    'skein eviction --delete-after 10m',
    'skein eviction --preset 0.2.0',
  ],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    const [extra] = args.positionals;
    if (extra !== undefined) throw wrongUsage(`"${extra}" is not a flag of this command.`);
    const preset = args.text('preset');
    const changes = SETTINGS.flatMap((setting) => {
      const text = args.text(setting.flag);
      return text === undefined ? [] : [[setting.field, parseSetting(setting, text)] as const];
    });
    const spec = { preset, ...Object.fromEntries(changes) };
    const { evictionPolicies } = (await session()).client.api;
    const policy =
      preset === undefined && changes.length === 0
        ? await evictionPolicies.get(ZONE_SETTINGS)
        : await evictionPolicies.create({ spec });
    terminal.out(formatResult(policy, format, policyText));
  },
};
