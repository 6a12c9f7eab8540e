// `skein backup verify`: proves that a backup brings a namespace back, with an isolated copy.

import { existsSync } from 'node:fs';
import { isBackedUp, type BackupScheduleObject } from '../../../actors/index.ts';
import type { Client } from '../../client/client.ts';
import type { OperationContext } from '../../client/session.ts';
import { waitFor } from '../../client/waiting.ts';
import { optionalSecondsFlag } from '../../shell/argument-checks.ts';
import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { EXIT, refused, unlessUnavailable, wrongUsage } from '../../shell/failure.ts';
import { verifiableUntilMs } from '../backup-choice.ts';
import { isBucket, openFolder } from '../backup-folder.ts';
import { COPY_OF } from '../isolated-copy.ts';
import { findBackup, runningCluster, unlockBackup, type Backup } from '../opened-backup.ts';
import { neededPassphrase, passphraseFlag } from '../passphrase-flags.ts';
import { verifyNamespace } from '../verification.ts';
import { atFlag, copyFlags, timeoutMsOf, untilMsOf } from '../volume-flags.ts';

const isFirstRunning = ({ status }: BackupScheduleObject): boolean =>
  status.madeAt === undefined && status.failedAt === undefined && status.isPaused !== true;

/** The schedule, if it writes to `given` or nothing is given. Waits for its first backup. */
async function scheduleToVerify(
  { client, terminal }: OperationContext,
  given: string | undefined,
  timeoutMs: number,
): Promise<BackupScheduleObject | undefined> {
  const read = async (): Promise<BackupScheduleObject | undefined> => {
    const schedules = client.api.backupSchedules.list();
    if (given === undefined) return (await schedules)[0];
    return (await unlessUnavailable(schedules))?.find(({ spec }) => spec.to === given);
  };
  const isReady = (schedule: BackupScheduleObject | undefined): boolean =>
    schedule === undefined || !isFirstRunning(schedule);
  return waitFor(client, terminal.interrupted, read, {
    until: isReady,
    timeoutMs,
    progress: (schedule) => [isReady(schedule) ? undefined : 'Waiting for the first backup.'],
    timeoutText: () =>
      'The first backup has not ended yet: see skein backup schedule, and repeat this command.',
  });
}

async function namespacesWithClaims({ api }: Client): Promise<readonly string[]> {
  const claims = (await api.persistentVolumeClaims('').list()).filter(isBackedUp);
  const copies = (await api.namespaces.list()).filter(
    ({ metadata }) => metadata.annotations?.[COPY_OF] !== undefined,
  );
  const names = [...new Set(claims.map(({ metadata }) => metadata.namespace))].filter(
    (name) => !copies.some(({ metadata }) => metadata.name === name),
  );
  if (names.length > 0) return names;
  throw refused('No namespace has a claim: name the one to verify with --namespace.');
}

async function verify({ args, terminal, session }: Invocation): Promise<number> {
  const [given, ...more] = args.positionals;
  const workload = args.text('in');
  const named = args.text('namespace');
  const command = args.rest;
  if (more.length > 0)
    throw wrongUsage('Name one backup, directory or bucket. The command of a check follows --.');
  if ((workload === undefined) !== (command.length === 0))
    throw wrongUsage('A check needs both --in WORKLOAD and -- COMMAND.');
  if (named === undefined && (workload !== undefined || args.texts('skip').length > 0))
    throw wrongUsage('--in and --skip need --namespace.');
  const atMs = untilMsOf(args);
  const options = {
    skipped: args.texts('skip'),
    timeoutMs: timeoutMsOf(args),
    check: workload === undefined ? undefined : { workload, command },
    everySeconds: optionalSecondsFlag(args, 'every', { allowsZero: true }),
  };
  const passphrase = await neededPassphrase(args, terminal);
  const context = { ...(await session()), terminal };
  const { client } = context;
  const schedule = await scheduleToVerify(context, given, options.timeoutMs);
  const location = given ?? schedule?.spec.to;
  if (location === undefined)
    throw refused('No backups are scheduled: name a backup, a directory or a bucket.');
  if (location === schedule?.spec.to && !isBucket(location) && !existsSync(location))
    throw refused(
      `The schedule writes to the directory ${location} of the machines, which this computer does not have. Mount it here, or run the command on a machine.`,
    );
  const untilMs = verifiableUntilMs(atMs, schedule?.status.runningSince);
  const running = runningCluster(await client.api.peerStatuses.get('self'));
  const open = async (): Promise<Backup> =>
    unlockBackup(
      await findBackup(await openFolder(terminal, location, client), { untilMs, running }),
      passphrase,
    );
  let opened: Promise<Backup> | undefined;
  let exitCode: number = EXIT.done;
  for (const namespace of named === undefined ? await namespacesWithClaims(client) : [named])
    if (!(await verifyNamespace(context, () => (opened ??= open()), { ...options, namespace })))
      exitCode = EXIT.refused;
  return exitCode;
}

export const backupVerifyCommand: Command = {
  name: 'backup verify',
  summary: 'Prove that a backup restores, with an isolated copy that is removed again',
  usage: '[BACKUP | DIRECTORY | s3://BUCKET/PREFIX] [--in WORKLOAD -- COMMAND…]',
  flags: {
    namespace: {
      ...namespaceFlag['namespace']!,
      help: 'the namespace (default: each that has a claim)',
    },
    in: {
      value: 'WORKLOAD',
      help: 'the service, Deployment, StatefulSet or pod in which COMMAND runs',
    },
    every: {
      value: 'TIME',
      help: 'skein doctor reports if no further run follows within this time; 0 ends that',
    },
    ...atFlag,
    ...copyFlags,
    ...passphraseFlag,
  },
  asksPeer: true,
  examples: [
    'skein backup verify',
    'skein backup verify -n shop --every 24h --in db -- pg_amcheck -U postgres --all --install-missing',
  ],
  run: verify,
};
