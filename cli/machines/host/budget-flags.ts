// Parses the disk budgets in the flags of `up` and `join`.

import { wrongUsage } from '../../shell/failure.ts';
import type { Arguments } from '../../shell/flags.ts';

const UNITS = { Mi: 1024 ** 2, Gi: 1024 ** 3, Ti: 1024 ** 4, M: 1e6, G: 1e9, T: 1e12 } as const;

/** Parses a disk budget; undefined if the flag is not given. Throws a usage error. */
export function budgetOf(args: Arguments, flag: string): number | undefined {
  const size = args.text(flag);
  if (size === undefined) return undefined;
  if (size === '0') return 0;
  const [, amount, unit] = /^(\d{1,6})([MGT]i?)$/.exec(size) ?? [];
  if (unit === undefined) {
    const message = `--${flag} ${JSON.stringify(size)} is not a size such as 500Mi or 20Gi, or 0.`;
    throw wrongUsage(message);
  }
  return Number(amount) * UNITS[unit as keyof typeof UNITS];
}
