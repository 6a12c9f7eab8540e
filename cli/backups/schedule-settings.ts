// The settings of a backup schedule after a command: those that its flags name, and otherwise the present ones.

import type { BackupScheduleObject } from '../../actors/index.ts';
import { secondsFlag } from '../shell/argument-checks.ts';
import { wrongUsage } from '../shell/failure.ts';
import { isBucket } from './backup-folder.ts';
import { freezingOf, includesVolumes } from './volume-flags.ts';
import type { Arguments } from '../shell/flags.ts';

type Spec = BackupScheduleObject['spec'];
type VolumeSettings = Pick<Spec, 'volumes' | 'freeze' | 'maxPauseSeconds'>;

export const DEFAULT_INTERVAL = '24h';
export const DEFAULT_KEPT = 14;

function parseTime(text: string): number {
  const [, hours, minutes] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(text) ?? [];
  if (hours !== undefined) return Number(hours) * 3_600 + Number(minutes) * 60;
  throw wrongUsage(`--at ${JSON.stringify(text)} is not a time such as 03:00.`);
}

function volumeSettings(args: Arguments, present: Partial<Spec>): VolumeSettings {
  const namesPause = (args.text('max-pause') ?? args.isSet('freeze')) !== undefined;
  const volumes = includesVolumes(args) ?? present.volumes ?? true;
  if (!volumes && namesPause)
    throw wrongUsage(
      'This schedule saves no volumes, so it pauses no pods. Add --volumes to change that.',
    );
  if (!volumes) return { volumes };
  const { mustFreeze, maxPauseSeconds } = freezingOf(args, present.freeze);
  return {
    volumes,
    maxPauseSeconds: namesPause ? maxPauseSeconds : (present.maxPauseSeconds ?? maxPauseSeconds),
    ...(mustFreeze && { freeze: true }),
  };
}

export function scheduleSettings(
  args: Arguments,
  to: string,
  present: Partial<Spec> = {},
): Omit<Spec, 'lock'> {
  const interval =
    present.everySeconds === undefined ? DEFAULT_INTERVAL : `${present.everySeconds}s`;
  const at = args.text('at');
  const secret = args.text('secret') ?? (isBucket(to) ? present.secret : undefined);
  return {
    to,
    everySeconds: secondsFlag(args, 'every', interval, { allowsZero: true }),
    atSeconds: at === undefined ? (present.atSeconds ?? 0) : parseTime(at),
    keep: args.count('keep') ?? present.keep ?? DEFAULT_KEPT,
    ...(secret !== undefined && { secret }),
    ...volumeSettings(args, present),
  };
}
