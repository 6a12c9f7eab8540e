// `skein backup schedule`: sets, shows or removes the schedule of automatic backups.

import type { Command, Invocation } from '../../shell/command.ts';
import { isNotFound, wrongUsage } from '../../shell/failure.ts';
import { givenPassphrase, passphraseFlag, printPassphrase } from '../passphrase-flags.ts';
import { assertFreezeHasVolumes, volumeFlags } from '../volume-flags.ts';
import { lockFor, newPassphrase, type BackupScheduleObject } from '../../../actors/index.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';
import { scheduleBackups, unsavedText } from '../backup-schedule.ts';
import { secondsFlag } from '../../shell/argument-checks.ts';

const NAME = 'backup schedule';
const DAY = '24h';
const KEPT = 14;
const clockText = (seconds: number): string =>
  new Date(seconds * 1_000).toISOString().slice(11, 16);

function settingsText({ spec }: BackupScheduleObject): string {
  const { to, everySeconds, atSeconds, keep, volumes, freeze } = spec;
  const every =
    everySeconds % 3_600 === 0
      ? `${everySeconds / 3_600} h`
      : `${Number((everySeconds / 60).toFixed(1))} min`;
  const withVolumes = volumes ? `, with volumes${freeze ? ' and frozen pods' : ''}` : '';
  return `Every ${every}, counted from ${clockText(atSeconds)} UTC, to ${to}${withVolumes}; ${keep} ${keep === 1 ? 'is' : 'are'} kept.\n`;
}

function scheduleText(found: BackupScheduleObject): string {
  const { madeAt, name, failedAt, why, by, gaps = [] } = found.status;
  return [
    settingsText(found),
    madeAt === undefined
      ? 'No backup has been made yet.\n'
      : `Last: ${name} at ${madeAt}, by ${by}.\n`,
    ...gaps.map(({ message }) => `Incomplete: it ${message}.\n`),
    failedAt === undefined ? '' : `Failed at ${failedAt} on ${by}: ${why}\n`,
  ].join('');
}

function parseTime(text: string): number {
  const [, hours, minutes] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(text) ?? [];
  if (hours !== undefined) return Number(hours) * 3_600 + Number(minutes) * 60;
  throw wrongUsage(`--at ${JSON.stringify(text)} is not a time such as 03:00.`);
}

async function set({ args, terminal, session }: Invocation, to: string): Promise<void> {
  const everySeconds = secondsFlag(args, 'every', DAY, { allowsZero: true });
  const atSeconds = parseTime(args.text('at') ?? '00:00');
  const given = await givenPassphrase(args, terminal);
  const passphrase = given ?? newPassphrase();
  const secret = args.text('secret');
  const spec = {
    to,
    everySeconds,
    atSeconds,
    keep: args.count('keep') ?? KEPT,
    lock: await lockFor(passphrase),
    ...(secret === undefined ? {} : { secret }),
    ...(args.isSet('volumes') === true && { volumes: true }),
    ...(args.isSet('freeze') === true && { freeze: true }),
  };
  const { client } = await session();
  if (given === undefined) await printPassphrase(terminal, passphrase);
  const replaced = await scheduleBackups(client, spec);
  if (given === undefined)
    terminal.err(
      'The backups can only be decrypted with this passphrase, and it cannot be recovered: store it outside the cluster.\n',
    );
  if (replaced !== undefined) terminal.err(`This replaces the schedule: ${settingsText(replaced)}`);
  if (replaced !== undefined && given === undefined)
    terminal.err(
      'Warning: the existing backups need the earlier passphrase, so keep that one too. --passphrase-file sets a schedule with a passphrase that you have.\n',
    );
  terminal.err('The first backup starts now. `skein doctor` reports failed and overdue backups.\n');
  if (spec.volumes === true) terminal.err(await unsavedText(client));
}

async function schedule(invocation: Invocation): Promise<void> {
  const { args, terminal, session } = invocation;
  const [to, ...more] = args.positionals;
  const isEnd = args.isSet('off') === true;
  if (more.length > 0 || (isEnd && to !== undefined)) {
    throw wrongUsage('Specify one directory or bucket, or --off.');
  }
  assertFreezeHasVolumes(args);
  if (to !== undefined) return set(invocation, to);
  if (args.isSet('volumes') === true) {
    throw wrongUsage('--volumes needs the directory or bucket of the schedule.');
  }
  const { client } = await session();
  try {
    if (isEnd) {
      await client.api.backupSchedules.delete(ZONE_SETTINGS);
      terminal.out('The schedule was removed. Existing backups are kept.\n');
    } else terminal.out(scheduleText(await client.api.backupSchedules.get(ZONE_SETTINGS)));
  } catch (error) {
    if (!isNotFound(error)) throw error;
    terminal.out('No backups are scheduled.\n');
  }
}

export const backupScheduleCommand: Command = {
  name: NAME,
  summary: 'Schedule regular backups, or show the schedule and its status',
  usage: '[/DIRECTORY | s3://BUCKET/PREFIX]',
  flags: {
    every: { value: 'TIME', help: `from 5m to 31d, such as 6h (default: ${DAY})` },
    at: { value: 'HH:MM', help: 'when, in UTC (default: 00:00)' },
    keep: { value: 'N', help: `how many are kept (default: ${KEPT})` },
    secret: { value: 'NS/NAME', help: 'the Secret with the keys of the bucket' },
    ...volumeFlags,
    off: { help: 'remove the schedule' },
    ...passphraseFlag,
  },
  asksPeer: true,
  examples: [
    'skein backup schedule /mnt/backups --at 03:00 > passphrase',
    'skein backup schedule s3://backups/skein --secret kube-system/bucket --every 6h',
    'skein backup schedule /mnt/backups --volumes --freeze --passphrase-file passphrase',
    'skein backup schedule',
  ],
  run: schedule,
};
