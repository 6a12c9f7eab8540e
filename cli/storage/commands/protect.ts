// `skein protect`: makes a namespace survive the loss of a machine or of a zone, and keeps it so.

import { GOALS, USEFUL_LIMIT_MS } from '../../../actors/index.ts';
import { outputFormat } from '../../output/object-output.ts';
import {
  storeGoal,
  checkProtection,
  protectNamespace,
  requireNamespace,
} from '../protect-namespace.ts';
import type { Command } from '../../shell/command.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { EXIT, wrongUsage } from '../../shell/failure.ts';
import { printProtection } from '../protection-text.ts';
import { onlyArgument, secondsFlag } from '../../shell/argument-checks.ts';

const DEFAULT_TIMEOUT = '10m';

export const protectCommand: Command = {
  name: 'protect',
  summary: 'Make a namespace survive the loss of a machine or of a zone, or check that it does',
  usage: 'NAMESPACE',
  flags: {
    survive: {
      value: 'LOSS',
      help: 'machine or zone; `nothing` removes the goal, and changes nothing else',
    },
    'max-data-loss': {
      value: 'DURATION',
      help: 'with zone: the most writes that an automatic failover may lose (default 60s)',
    },
    'dry-run': { help: 'only show the plan, and what is missing now' },
    timeout: {
      value: 'TIME',
      help: `how long to wait for replicas, standbys and images (default: ${DEFAULT_TIMEOUT})`,
    },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: [
    'skein protect shop --survive machine',
    'skein protect shop --survive zone',
    'skein protect shop',
  ],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    const namespace = onlyArgument(args, 'Specify one namespace.');
    const given = args.text('survive');
    const maxDataLoss = args.text('max-data-loss');
    const survive = GOALS.find((goal) => goal === given);
    const seconds = secondsFlag(args, 'timeout', DEFAULT_TIMEOUT, { allowsZero: true });
    if (given !== undefined && given !== 'nothing' && survive === undefined)
      throw wrongUsage(`--survive ${JSON.stringify(given)} is not machine, zone or nothing.`);
    const lossSeconds = parseSeconds(maxDataLoss ?? '') ?? 0;
    if (maxDataLoss !== undefined && (survive !== 'zone' || lossSeconds === 0))
      throw wrongUsage(
        `--max-data-loss ${JSON.stringify(maxDataLoss)} needs --survive zone, and a time such as 90s.`,
      );
    if (maxDataLoss !== undefined && lossSeconds * 1_000 < USEFUL_LIMIT_MS)
      throw wrongUsage(
        `--max-data-loss ${maxDataLoss} would rule out automatic failover. It limits the upper bound of the loss, which includes the time to notice a failure: give at least ${USEFUL_LIMIT_MS / 1_000}s.`,
      );
    const isDryRun = args.isSet('dry-run') === true;
    const context = { ...(await session()), terminal };
    await requireNamespace(context.client, namespace);
    if (given === 'nothing') {
      if (!isDryRun) await storeGoal(context.client, namespace, undefined);
      terminal.out(
        `${namespace} has no goal any more. Its volumes keep their classes, and it keeps its zones and its automatic failover.${isDryRun ? ' (dry run)' : ''}\n`,
      );
      return EXIT.done;
    }
    const protection =
      survive === undefined || isDryRun
        ? await checkProtection(context, namespace, survive)
        : await protectNamespace(context, { namespace, survive, maxDataLoss }, seconds * 1_000);
    printProtection(terminal, protection, format);
    return protection.survival.isMet ? EXIT.done : EXIT.refused;
  },
};
