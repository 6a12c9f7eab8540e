// The flags with which a backup, single or scheduled, includes the data of volumes, and those that choose a backup.

import { FREEZE_SECONDS, PAUSE_LIMIT_SECONDS, PAUSE_SECONDS } from '../../actors/index.ts';
import { secondsFlag } from '../shell/argument-checks.ts';
import { wrongUsage } from '../shell/failure.ts';
import type { Arguments, FlagDefinitions } from '../shell/flags.ts';

export const volumeFlags: FlagDefinitions = {
  volumes: { help: 'with the files of all claims and the loaded images (the default)' },
  'no-volumes': { help: 'only the objects and keys, without any data of claims' },
  'max-pause': {
    value: 'TIME',
    help: `how long pods that write may be frozen; 0 never freezes (default: ${PAUSE_SECONDS}s)`,
  },
  freeze: { help: `allow ${FREEZE_SECONDS}s, and fail for a claim instead of saving a torn copy` },
};

export interface Freezing {
  readonly maxPauseSeconds: number;
  readonly mustFreeze: boolean;
}

/** Undefined if no flag says whether volumes are included. */
export function includesVolumes(args: Arguments): boolean | undefined {
  if (args.isSet('no-volumes') !== true) return args.isSet('volumes');
  const other =
    ['volumes', 'freeze'].find((flag) => args.isSet(flag)) ??
    (args.text('max-pause') && 'max-pause');
  if (other) throw wrongUsage(`--${other} contradicts --no-volumes.`);
  return false;
}

/** `wasFreezing` is the setting of an existing schedule. */
export function freezingOf(args: Arguments, wasFreezing = false): Freezing {
  const mustFreeze = args.isSet('freeze') ?? wasFreezing;
  const maxPauseSeconds = secondsFlag(
    args,
    'max-pause',
    `${mustFreeze ? FREEZE_SECONDS : PAUSE_SECONDS}s`,
    { allowsZero: true },
  );
  if (mustFreeze && maxPauseSeconds === 0)
    throw wrongUsage(
      '--freeze needs a pause above 0. To turn it off in a schedule, add --freeze=false.',
    );
  if (maxPauseSeconds > PAUSE_LIMIT_SECONDS)
    throw wrongUsage(
      `--max-pause ${args.text('max-pause')} is above the limit of ${PAUSE_LIMIT_SECONDS}s.`,
    );
  return { maxPauseSeconds, mustFreeze };
}

export const atFlag: FlagDefinitions = {
  at: {
    value: 'TIME',
    help: 'the last backup up to this UTC time, such as 2027-01-31T14:00',
  },
};

/** The end of the day, minute or second that --at names. */
export function untilMsOf(args: Arguments): number | undefined {
  const text = args.text('at');
  if (text === undefined) return undefined;
  const [, day, time = '23:59', seconds = ':59', zone = 'Z'] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(:\d\d)?(?:\.\d+)?(Z|[+-]\d\d:\d\d)?)?$/.exec(text) ?? [];
  const untilMs = day === undefined ? NaN : Date.parse(`${day}T${time}${seconds}.999${zone}`);
  // Date.parse takes 30 February for a day in March.
  if (!Number.isNaN(untilMs) && new Date(day!).toISOString().startsWith(day!)) return untilMs;
  throw wrongUsage(
    `--at ${JSON.stringify(text)} is not a time such as 2027-01-31 or 2027-01-31T14:00.`,
  );
}

export const copyFlags: FlagDefinitions = {
  skip: { value: 'WORKLOAD', repeatable: true, help: 'leave this workload out of the copy' },
  timeout: {
    value: 'TIME',
    help: 'how long the workloads of the copy may take to become ready (default: 10m)',
  },
};

export const timeoutMsOf = (args: Arguments): number => secondsFlag(args, 'timeout', '10m') * 1_000;
