// Opens the directory or bucket that has backups, and lists what it has.

import { readFileSync, statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import {
  clusterOfSeries,
  isCopy,
  openBackupDestination,
  readBackupLabel,
  seriesNameOf,
  seriesOf,
  timeOf,
  volumeFolder,
  type BackupFile,
  type BucketAccess,
  type FileSource,
} from '../../actors/index.ts';
import { mapConcurrently, SkeinError } from '../../runtime/index.ts';
import type { Client } from '../client/client.ts';
import type { OperationContext } from '../client/session.ts';
import { refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';

const SCHEDULED_NAME = /-\d{8}T\d{6}Z\.backup$/;
const LISTINGS_LIMIT = 8;
const KEY_CHECK_TIMEOUT_MS = 10_000;
/** The HTTP statuses for wrong keys, a wrong region and a missing bucket. */
const REJECTIONS = [301, 400, 401, 403, 404];
const ACCESS_VARIABLES = [
  'AWS_ACCESS_KEY_ID',
  'AWS_SECRET_ACCESS_KEY',
  'AWS_SESSION_TOKEN',
  'AWS_REGION',
  'AWS_ENDPOINT_URL',
  'AWS_S3_ADDRESSING_STYLE',
] as const;

export interface BackupFolder {
  /** A path or a URL. */
  readonly location: string;
  /** Set if the user has named one backup of the folder. */
  readonly named: string | undefined;
  readonly list: (folder?: string) => Promise<readonly string[]>;
  readonly file: (name: string) => Exclude<BackupFile, string>;
}

export interface ListedBackup {
  readonly name: string;
  readonly cluster: string;
  /** The cluster's name, unless a restored cluster has written it. */
  readonly series: string;
  readonly timeMs: number;
  /** The names in its folder of volumes. */
  readonly files: ReadonlySet<string>;
  /** The times of the claims' copies, by file. A manual backup keeps an earlier copy of a claim that it has not saved. */
  readonly copyTimesMs?: ReadonlyMap<string, number>;
}

export const isBucket = (location: string): boolean => location.startsWith('s3://');
export const isScheduledName = (name: string): boolean => SCHEDULED_NAME.test(name);

/** The settings that other S3 clients read too. Undefined without keys. */
export function accessFromEnvironment({ environment }: Terminal): BucketAccess | undefined {
  const given = {
    AWS_REGION: environment['AWS_DEFAULT_REGION'],
    ...environment,
  } as Terminal['environment'];
  const entries = ACCESS_VARIABLES.flatMap((name) => (given[name] ? [[name, given[name]]] : []));
  const access = Object.fromEntries(entries) as BucketAccess;
  if (access.AWS_ACCESS_KEY_ID === undefined || access.AWS_SECRET_ACCESS_KEY === undefined)
    return undefined;
  const bundle = environment['AWS_CA_BUNDLE'];
  return bundle ? { ...access, 'ca.crt': readFileSync(bundle, 'utf8') } : access;
}

/** Refuses keys that the bucket rejects. It may be out of this computer's reach, which is no reason to refuse. */
export async function assertAccepted(
  { client, terminal }: OperationContext,
  location: string,
  access: BucketAccess,
): Promise<void> {
  const late = new AbortController();
  const timer = client.clock.setTimer(KEY_CHECK_TIMEOUT_MS, () => late.abort());
  const signal = AbortSignal.any([terminal.interrupted, late.signal]);
  try {
    await openBackupDestination(location, access, signal, terminal.environment).list();
  } catch (error) {
    terminal.interrupted.throwIfAborted();
    if (error instanceof SkeinError && REJECTIONS.includes(Number(error.details['status'])))
      throw refused(
        `${error.message}\nThe schedule was not changed. Correct the AWS_… variables and the name of the bucket. For keys that work only on the machines, use --secret.`,
      );
  } finally {
    timer.cancel();
  }
}

/** The keys with which the cluster's schedule writes to this bucket. */
async function accessOfSchedule(
  { api }: Client,
  location: string,
): Promise<BucketAccess | undefined> {
  const [schedule] = await api.backupSchedules.list().catch(() => []);
  const { to = '', secret } = schedule?.spec ?? {};
  if (secret === undefined || to.split('/')[2] !== location.split('/')[2]) return undefined;
  const [namespace = '', name = ''] = secret.split('/');
  const { data = {} } = (await api.secrets(namespace).find(name)) ?? {};
  const access: BucketAccess = Object.fromEntries(
    Object.entries(data).map(([key, value]) => [
      key,
      Buffer.from(value, 'base64').toString().trim(),
    ]),
  );
  // A role of the machines is not this computer's.
  return access.AWS_ACCESS_KEY_ID === undefined ? undefined : access;
}

/** `given` names a directory, a bucket, or one backup in either. `client` may supply the keys of the bucket. */
export async function openFolder(
  terminal: Terminal,
  given: string,
  client?: Client,
): Promise<BackupFolder> {
  const path = isBucket(given) ? given.replace(/\/+$/, '') : resolve(terminal.directory, given);
  const isFolder = isBucket(path)
    ? !/^s3:\/\/[^/]+\/.*\.backup$/.test(path)
    : statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  const location = isFolder ? path : dirname(path);
  const access = isBucket(path)
    ? ((client && (await accessOfSchedule(client, path))) ?? accessFromEnvironment(terminal))
    : {};
  if (access === undefined)
    throw refused(
      `To read ${given}, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and AWS_ENDPOINT_URL unless the bucket is at Amazon.`,
    );
  const destination = openBackupDestination(
    location,
    access,
    terminal.interrupted,
    terminal.environment,
  );
  const prefix = location.replace(/\/?$/, '/');
  const source: FileSource = {
    open: (file) => destination.open(file.slice(prefix.length)),
    keys: new Map(),
  };
  return {
    location,
    named: isFolder ? undefined : basename(path),
    list: (folder) =>
      destination.list(folder).catch((error: unknown) => {
        throw refused(`Cannot list ${location}: ${(error as Error).message}.`);
      }),
    file: (name) => ({ source, path: prefix + name }),
  };
}

async function readCopyTimes(
  folder: BackupFolder,
  name: string,
  files: readonly string[],
): Promise<ReadonlyMap<string, number>> {
  const times = new Map<string, number>();
  for (const file of files.filter(isCopy)) {
    // A damaged copy is refused when it is restored, and must not keep other claims from being restored.
    const label = await readBackupLabel(folder.file(`${volumeFolder(name)}/${file}`)).catch(
      () => undefined,
    );
    if (label !== undefined) times.set(file, Date.parse(label.createdAt));
  }
  return times;
}

/** The names of scheduled backups give their series and time. Throws for another file that is no backup. */
export async function describeBackup(folder: BackupFolder, name: string): Promise<ListedBackup> {
  const label =
    isScheduledName(name) && name !== folder.named
      ? undefined
      : await readBackupLabel(folder.file(name));
  const files = await folder.list(volumeFolder(name));
  return {
    name,
    cluster: label?.cluster ?? clusterOfSeries(seriesOf(name)),
    series: label === undefined ? seriesOf(name) : seriesNameOf(label),
    timeMs: isScheduledName(name) ? timeOf(name) : Date.parse(label!.createdAt),
    files: new Set(files),
    ...(!isScheduledName(name) && { copyTimesMs: await readCopyTimes(folder, name, files) }),
  };
}

/** The files whose names end with `.backup`, the oldest first. */
export async function listBackups(
  folder: BackupFolder,
  isWanted: (name: string) => boolean = () => true,
): Promise<readonly ListedBackup[]> {
  const names = (await folder.list()).filter(
    (name) => /^[^/]+\.backup$/.test(name) && isWanted(name),
  );
  const listed = await mapConcurrently(names, LISTINGS_LIMIT, (name) =>
    describeBackup(folder, name).catch((error: unknown) => {
      // Other programs use this ending too.
      if (error instanceof SkeinError && error.code === 'invalid') return [];
      throw error;
    }),
  );
  return listed.flat().sort((a, b) => a.timeMs - b.timeMs);
}
