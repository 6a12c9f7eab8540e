// The flags of `up` and `join` for the logs of deleted pods.

import type { HostOptions } from '../../../actors/index.ts';
import { budgetOf } from './budget-flags.ts';
import { wrongUsage } from '../../shell/failure.ts';
import type { Arguments, FlagDefinitions } from '../../shell/flags.ts';

export const logFlags: FlagDefinitions = {
  'log-budget': {
    value: 'SIZE',
    help: 'disk for logs of deleted pods, 0 for none (default: 5 %, up to 10Gi)',
  },
  'log-days': {
    value: 'DAYS',
    help: 'retention of these logs (default: while there is space)',
  },
  'log-export': {
    value: 'FILE',
    help: 'a file with the URL of a Loki that gets all logs (default: none)',
  },
  'log-copies': {
    value: '0|1',
    help: '0 turns off log replication to and from this peer (default: 1)',
  },
};

const DAY_MS = 86_400_000;

/** Parses the flags for the logs of deleted pods. Throws a usage error. */
export function logsOf(
  args: Arguments,
): Pick<HostOptions, 'logBudgetBytes' | 'logKeptMs' | 'hasLogCopies'> {
  const bytes = budgetOf(args, 'log-budget');
  const days = args.text('log-days');
  const replicas = args.text('log-copies');
  if (days !== undefined && !/^[1-9]\d{0,4}$/.test(days)) {
    throw wrongUsage(
      `--log-days ${JSON.stringify(days)} is not a whole number of days, 1 or more.`,
    );
  }
  if (replicas !== undefined && !['0', '1'].includes(replicas)) {
    throw wrongUsage(
      `--log-copies ${JSON.stringify(replicas)} is neither 0 nor 1: logs have at most one replica.`,
    );
  }
  if (bytes === 0 && args.text('log-export') !== undefined) {
    throw wrongUsage(
      '--log-export sends retained logs, so it cannot be combined with --log-budget 0.',
    );
  }
  return {
    ...(bytes !== undefined && { logBudgetBytes: bytes }),
    ...(days !== undefined && { logKeptMs: Number(days) * DAY_MS }),
    ...(replicas !== undefined && { hasLogCopies: replicas === '1' }),
  };
}
