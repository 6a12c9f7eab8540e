// The flags of `npm run test:long`: `--budget` and `--fresh` are its own, and the others are mocha's.

export interface LongOptions {
  readonly budgetMs: number | undefined;
  readonly isFresh: boolean;
  readonly mochaFlags: readonly string[];
}

/** A mistake that the user can correct. The message names the remedy. */
export class UsageError extends Error {}

const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000 };

function parseBudget(text: string): number {
  const [, amount, unit = ''] = /^(\d+(?:\.\d+)?)([smh])$/.exec(text) ?? [];
  const budgetMs = Number(amount) * (UNIT_MS[unit] ?? 0);
  if (budgetMs > 0) return budgetMs;
  throw new UsageError(
    `--budget "${text}" is not a duration above zero: write a number and a unit, such as 90s, 50m or 1.5h`,
  );
}

export function parseOptions(flags: readonly string[]): LongOptions {
  let budgetMs: number | undefined;
  let isFresh = false;
  const mochaFlags: string[] = [];
  const rest = [...flags];
  while (rest.length > 0) {
    const flag = rest.shift()!;
    if (flag === '--fresh') isFresh = true;
    else if (flag === '--budget') budgetMs = parseBudget(rest.shift() ?? '');
    else if (flag.startsWith('--budget=')) budgetMs = parseBudget(flag.slice('--budget='.length));
    else if (flag.startsWith('--fresh='))
      throw new UsageError(`${flag}: write --fresh without a value`);
    else mochaFlags.push(flag);
  }
  if (mochaFlags.length > 0 && (isFresh || budgetMs !== undefined)) {
    throw new UsageError(
      `"${mochaFlags.join(' ')}" cannot be combined with --budget or --fresh, because a run with mocha's flags is not recorded: leave it out, or put the name of a part before all flags`,
    );
  }
  return { budgetMs, isFresh, mochaFlags };
}
