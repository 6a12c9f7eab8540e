// The checks of a command line that many commands share. Each throws a usage error.

import { parseSeconds } from './durations.ts';
import { wrongUsage } from './failure.ts';
import type { Arguments } from './flags.ts';

export function expectNoArguments(
  { positionals }: Arguments,
  message: string = 'This command takes no arguments.',
): void {
  if (positionals.length > 0) throw wrongUsage(message);
}

export function onlyArgument({ positionals }: Arguments, message: string): string {
  const [first, ...more] = positionals;
  if (first === undefined || more.length > 0) throw wrongUsage(message);
  return first;
}

interface DurationOptions {
  readonly allowsZero?: boolean;
}

/** The seconds of a flag such as `--timeout 2m`, or else of `fallback`. */
export function secondsFlag(
  args: Arguments,
  flag: string,
  fallback: string,
  { allowsZero = false }: DurationOptions = {},
): number {
  const text = args.text(flag) ?? fallback;
  const seconds = text === '0' ? 0 : parseSeconds(text);
  if (seconds !== undefined && (seconds > 0 || allowsZero)) return seconds;
  throw wrongUsage(`--${flag} ${JSON.stringify(text)} is not a time such as 90s, 15m or 7d.`);
}

export const optionalSecondsFlag = (
  args: Arguments,
  flag: string,
  options?: DurationOptions,
): number | undefined =>
  args.text(flag) === undefined ? undefined : secondsFlag(args, flag, '', options);
