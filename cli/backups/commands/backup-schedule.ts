// `skein backup schedule`: sets, shows or removes the schedule of automatic backups.

import type { Command, Invocation } from '../../shell/command.ts';
import { EXIT, isNotFound, wrongUsage, refused } from '../../shell/failure.ts';
import { givenPassphrase, passphraseFlag, printPassphrase } from '../passphrase-flags.ts';
import { accessFromEnvironment, assertAccepted, isBucket } from '../backup-folder.ts';
import { volumeFlags } from '../volume-flags.ts';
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
import { DEFAULT_INTERVAL, DEFAULT_KEPT, scheduleSettings } from '../schedule-settings.ts';
import type { Arguments } from '../../shell/flags.ts';
import { warningLine } from '../../shell/warnings.ts';

const NAME = 'backup schedule';
const PAUSED_TEXT =
  'Paused, because this cluster was restored. If the original is gone, run: skein backup schedule --resume --replaces-original\n';
const clockText = (seconds: number): string =>
  new Date(seconds * 1_000).toISOString().slice(11, 16);

function settingsText({ spec }: Pick<BackupScheduleObject, 'spec'>): string {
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
    return `Without --volumes, the backups have no data of ${reports.length === 1 ? 'the claim' : `the ${reports.length} claims`} of this zone.\n`;
  return reports
    .filter(
      ({ status: { otherZone } }) =>
        otherZone !== undefined && spec.zones?.includes(otherZone) !== true,
    )
    .map(({ metadata, status }) =>
      warningLine(
        'zone-without-schedule',
        `this schedule does not save claim ${metadata.namespace}/${metadata.name}, whose data is in zone ${status.otherZone}. That zone needs a schedule of its own.`,
      ),
    )
    .join('');
}

async function set(
  { args, terminal, session }: Invocation,
  named: string | undefined,
): Promise<void> {
  const context = { ...(await session()), terminal };
  const { client } = context;
  const [present] = await client.api.backupSchedules.list();
  const to = named ?? present?.spec.to;
  if (to === undefined) throw refused('No backups are scheduled: name a directory or bucket.');
  if (named === undefined && present?.status.isPaused === true)
    throw refused(
      'The schedule is paused, and a change would start it. First run: skein backup schedule --resume',
    );
  const settings = scheduleSettings(args, to, present?.spec);
  const storesKeys = args.isSet('keys-from-env') === true;
  if (storesKeys && (!isBucket(to) || args.text('secret') !== undefined))
    throw wrongUsage('--keys-from-env is for a bucket, and replaces --secret.');
  const access = storesKeys ? accessFromEnvironment(terminal) : undefined;
  if (storesKeys && access === undefined)
    throw wrongUsage(
      '--keys-from-env needs the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.',
    );
  const given = await givenPassphrase(args, terminal);
  const generated = given === undefined && present === undefined ? newPassphrase() : undefined;
  const passphrase = given ?? generated;
  const lock = passphrase === undefined ? present!.spec.lock : await lockFor(passphrase);
  if (access !== undefined) await assertAccepted(context, to, access);
  if (generated !== undefined) await printPassphrase(terminal, generated);
  if (access !== undefined) await storeBucketAccess(client, access);
  const spec = { ...settings, lock, ...(storesKeys && { secret: OWN_SECRET_NAME }) };
  await scheduleBackups(context, spec, {
    replaced: present?.spec,
    sharesKeys: args.isSet('share-keys') === true,
  });
  if (generated !== undefined)
    terminal.err(
      'The backups can only be decrypted with this passphrase, and it cannot be recovered: store it outside the cluster.\n',
    );
  if (present !== undefined) terminal.err(`The schedule is now: ${settingsText({ spec })}`);
  terminal.err(
    `${present === undefined ? 'The first' : 'A'} backup starts now. \`skein doctor\` reports failed and overdue backups.\n`,
  );
  terminal.err(await unsavedText(client));
}

const namesSetting = (args: Arguments): boolean =>
  ['every', 'at', 'keep', 'secret', 'max-pause', 'passphrase-file'].some(
    (flag) => args.text(flag) !== undefined,
  ) ||
  ['keys-from-env', 'share-keys', 'volumes', 'no-volumes', 'freeze'].some(
    (flag) => args.isSet(flag) !== undefined,
  );

async function schedule(invocation: Invocation): Promise<number | void> {
  const { args, terminal, session } = invocation;
  const [to, ...more] = args.positionals;
  const isEnd = args.isSet('off') === true;
  const resumes = args.isSet('resume') === true;
  const replacesOriginal = args.isSet('replaces-original') === true;
  const changes = to !== undefined || namesSetting(args);
  if (more.length > 0 || [changes, isEnd, resumes].filter(Boolean).length > 1)
    throw wrongUsage(
      'Specify either settings with at most one directory or bucket, --off or --resume.',
    );
  if (replacesOriginal && !resumes) throw wrongUsage('--replaces-original needs --resume.');
  if (changes) return set(invocation, to);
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
  summary: 'Schedule regular backups, change the named settings, or show the schedule',
  usage: '[/DIRECTORY | s3://BUCKET/PREFIX]',
  flags: {
    every: { value: 'TIME', help: `from 5m to 31d, such as 6h (default: ${DEFAULT_INTERVAL})` },
    at: { value: 'HH:MM', help: 'when, in UTC (default: 00:00)' },
    keep: { value: 'N', help: `how many are kept (default: ${DEFAULT_KEPT})` },
    secret: { value: 'NS/NAME', help: 'the Secret with the keys of the bucket' },
    'keys-from-env': { help: 'store the AWS_… variables of this shell as that Secret' },
    'share-keys': { help: 'give these keys to the zones that share a namespace with this one' },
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
    'skein backup schedule s3://backups/skein --keys-from-env >> passphrase',
    'skein backup schedule s3://backups/skein --secret kube-system/bucket --every 6h',
    'skein backup schedule /mnt/backups --passphrase-file passphrase',
    'skein backup schedule --at 03:00 --keep 30',
    'skein backup schedule',
  ],
  run: schedule,
};
