// `skein backup schedule`: sets, shows or removes the schedule of automatic backups.

import type { Command, Invocation } from '../../shell/command.ts';
import { EXIT, isNotFound, wrongUsage } from '../../shell/failure.ts';
import { givenPassphrase, passphraseFlag, printPassphrase } from '../passphrase-flags.ts';
import { accessFromEnvironment, assertAccepted, isBucket } from '../backup-folder.ts';
import { freezingOf, volumeFlags } from '../volume-flags.ts';
import {
  lockFor,
  maxPauseOf,
  newPassphrase,
  type BackupScheduleObject,
} from '../../../actors/index.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';
import {
  OWN_SECRET_NAME,
  removeSchedule,
  resumeSchedule,
  scheduleBackups,
  storeBucketAccess,
} from '../../zones/backup-schedules.ts';
import type { Client } from '../../client/client.ts';
import { volumeReports } from '../../storage/volume-reports.ts';
import { secondsFlag } from '../../shell/argument-checks.ts';

const NAME = 'backup schedule';
const DAY = '24h';
const KEPT = 14;
const PAUSED_TEXT =
  'Paused, because this cluster was restored. If the original is gone, run: skein backup schedule --resume --replaces-original\n';
const clockText = (seconds: number): string =>
  new Date(seconds * 1_000).toISOString().slice(11, 16);

function settingsText({ spec }: BackupScheduleObject): string {
  const { to, everySeconds, atSeconds, keep, volumes, zones } = spec;
  const every =
    everySeconds % 3_600 === 0
      ? `${everySeconds / 3_600} h`
      : `${Number((everySeconds / 60).toFixed(1))} min`;
  const withVolumes = volumes ? `, with volumes and pauses of up to ${maxPauseOf(spec)} s` : '';
  const inZones = zones === undefined ? '' : `, in the zones ${zones.join(', ')}`;
  return `Every ${every}, counted from ${clockText(atSeconds)} UTC, to ${to}${withVolumes}${inZones}; ${keep} ${keep === 1 ? 'is' : 'are'} kept.\n`;
}

function scheduleText(found: BackupScheduleObject): string {
  const { madeAt, runningSince, name, failedAt, why, by, gaps = [], notes = [] } = found.status;
  return [
    settingsText(found),
    found.status.isPaused === true ? PAUSED_TEXT : '',
    madeAt === undefined
      ? 'No backup has been made yet.\n'
      : `Last: ${name} at ${madeAt}, by ${by}.\n`,
    ...notes.map((note) => `${note}\n`),
    ...gaps.map(({ message }) => `Incomplete: it ${message}.\n`),
    failedAt === undefined ? '' : `Failed at ${failedAt} on ${by}: ${why}\n`,
    runningSince === undefined ? '' : `A backup is being written, since ${runningSince}.\n`,
  ].join('');
}

/** Names the claims that the schedule does not save. */
async function unsavedText(client: Client): Promise<string> {
  const [schedule] = await client.api.backupSchedules.list().catch(() => []);
  const spec = schedule?.spec;
  const reports = await volumeReports(client, '').catch(() => []);
  if (spec === undefined || reports.length === 0) return '';
  if (spec.volumes !== true)
    return `Warning: without --volumes, the backups have no data of ${reports.length === 1 ? 'the claim' : `the ${reports.length} claims`} of this zone.\n`;
  return reports
    .filter(
      ({ status: { otherZone } }) =>
        otherZone !== undefined && spec.zones?.includes(otherZone) !== true,
    )
    .map(
      ({ metadata, status }) =>
        `Warning: this schedule does not save claim ${metadata.namespace}/${metadata.name}, whose data is in zone ${status.otherZone}. That zone needs a schedule of its own.\n`,
    )
    .join('');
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
  const { maxPauseSeconds } = freezingOf(args);
  const storesKeys = args.isSet('keys-from-env') === true;
  if (storesKeys && (!isBucket(to) || args.text('secret') !== undefined))
    throw wrongUsage('--keys-from-env is for a bucket, and replaces --secret.');
  const access = storesKeys ? accessFromEnvironment(terminal) : undefined;
  if (storesKeys && access === undefined)
    throw wrongUsage(
      '--keys-from-env needs the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.',
    );
  const secret = storesKeys ? OWN_SECRET_NAME : args.text('secret');
  const spec = {
    to,
    everySeconds,
    atSeconds,
    keep: args.count('keep') ?? KEPT,
    lock: await lockFor(passphrase),
    ...(secret === undefined ? {} : { secret }),
    ...(args.isSet('volumes') === true && { volumes: true, maxPauseSeconds }),
    ...(args.isSet('freeze') === true && { freeze: true }),
  };
  const context = { ...(await session()), terminal };
  const { client } = context;
  if (access !== undefined) await assertAccepted(context, to, access);
  if (given === undefined) await printPassphrase(terminal, passphrase);
  if (access !== undefined) await storeBucketAccess(client, access);
  const replaced = await scheduleBackups(context, spec);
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
  terminal.err(await unsavedText(client));
}

async function schedule(invocation: Invocation): Promise<number | void> {
  const { args, terminal, session } = invocation;
  const [to, ...more] = args.positionals;
  const isEnd = args.isSet('off') === true;
  const resumes = args.isSet('resume') === true;
  const replacesOriginal = args.isSet('replaces-original') === true;
  if (more.length > 0 || [to !== undefined, isEnd, resumes].filter(Boolean).length > 1) {
    throw wrongUsage('Specify one directory or bucket, --off or --resume.');
  }
  if (replacesOriginal && !resumes) throw wrongUsage('--replaces-original needs --resume.');
  freezingOf(args);
  if (to !== undefined) return set(invocation, to);
  if (args.isSet('volumes') === true) {
    throw wrongUsage('--volumes needs the directory or bucket of the schedule.');
  }
  const context = { ...(await session()), terminal };
  const { client } = context;
  if (resumes) {
    const hasChanged = await resumeSchedule(client, replacesOriginal);
    return terminal.out(
      hasChanged
        ? 'The schedule is active, and a backup starts now.\n'
        : 'The schedule is not paused.\n',
    );
  }
  try {
    if (isEnd) {
      const failed = await removeSchedule(context);
      terminal.out('The schedule was removed. Existing backups are kept.\n');
      return failed.length > 0 ? EXIT.refused : EXIT.done;
    }
    terminal.out(scheduleText(await client.api.backupSchedules.get(ZONE_SETTINGS)));
    terminal.err(await unsavedText(client));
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
    'keys-from-env': { help: 'store the AWS_… variables of this shell as that Secret' },
    ...volumeFlags,
    off: { help: 'remove the schedule' },
    resume: { help: 'end the pause of a restored cluster, which writes a new series of backups' },
    'replaces-original': {
      help: 'with --resume: the original is gone, so restores prefer this series',
    },
    ...passphraseFlag,
  },
  asksPeer: true,
  examples: [
    'skein backup schedule s3://backups/skein --volumes --keys-from-env >> passphrase',
    'skein backup schedule s3://backups/skein --secret kube-system/bucket --every 6h',
    'skein backup schedule /mnt/backups --volumes --at 03:00 --passphrase-file passphrase',
    'skein backup schedule',
  ],
  run: schedule,
};
