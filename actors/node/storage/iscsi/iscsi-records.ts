// Writes the open-iscsi records needed for a login: an interface for the disk, and a node record for each portal.

import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { IscsiDisk } from './iscsi-disk.ts';
import { runSystemTool } from '../../containers/volumes/disk/system-tool.ts';

const RECORD_TIMEOUT_MS = 10_000;
/** Where distributions keep the records. */
const DATABASES = ['/etc/iscsi/nodes', '/var/lib/iscsi/nodes'];
/** The exit code of iscsiadm if there is no such record or session. */
const NOTHING_FOUND = 21;

const iscsiadm = (...args: readonly string[]): Promise<Result<string>> =>
  runSystemTool(RECORD_TIMEOUT_MS, 'iscsiadm', args);

export const doneIfGone = (done: Result<unknown>): Result<unknown> =>
  !done.ok && done.error.details['exitCode'] === NOTHING_FOUND ? ok(undefined) : done;

export const interfaceOf = ({ id }: Pick<IscsiDisk, 'id'>): string => `skein-${id}`;

export const recordArguments = (disk: Pick<IscsiDisk, 'id' | 'target'>): readonly string[] => [
  '--mode=node',
  `--targetname=${disk.target}`,
  `--interface=${interfaceOf(disk)}`,
];

const settingArguments = (settings: Readonly<Record<string, string>>): readonly string[] => [
  '--op=update',
  ...Object.entries(settings).flatMap(([name, value]) => [`--name=${name}`, `--value=${value}`]),
];

/** For a disk without sessions. Replaces any records left by an earlier attempt. */
export async function writeRecords(disk: IscsiDisk): Promise<Result<unknown>> {
  const removed = await removeRecords(disk);
  if (!removed.ok) return removed;
  const model = await iscsiadm('--mode=iface', `--interface=${disk.like}`);
  if (!model.ok) return model;
  const copied = [...model.value.matchAll(/^(iface\.\S+) = (?!<empty>$|0$)(.+)$/gm)]
    .map(([, name, value]) => [name!, value!] as const)
    .filter(([name]) => name !== 'iface.iscsi_ifacename');
  const settings = {
    ...Object.fromEntries(copied),
    ...(disk.initiator !== undefined && { 'iface.initiatorname': disk.initiator }),
  };
  const own = ['--mode=iface', `--interface=${interfaceOf(disk)}`];
  const commands = [
    [...own, '--op=new'],
    [...own, ...settingArguments(settings)],
    // Without a portal group tag, all interfaces would share one record. The target corrects the tag.
    ...disk.portals.map((portal) => [...recordArguments(disk), `--portal=${portal},1`, '--op=new']),
    [
      ...recordArguments(disk),
      ...settingArguments({
        // No automatic login after a reboot: the zone decides which node has the disk.
        'node.startup': 'manual',
        // The target's other LUNs are for other sessions, perhaps of other machines.
        'node.session.scan': 'manual',
        'node.session.initial_login_retry_max': '1',
        'node.session.auth.authmethod': disk.own === undefined ? 'None' : 'CHAP',
      }),
    ],
  ];
  for (const args of commands) {
    const done = await iscsiadm(...args);
    if (!done.ok) return done;
  }
  return disk.own === undefined ? ok(undefined) : writePasswords(disk);
}

/**
 * Writes the CHAP passwords directly to the record files, because every user of the machine can see iscsiadm's
 * arguments.
 */
async function writePasswords(disk: IscsiDisk): Promise<Result<void>> {
  const lines = Object.entries({
    username: disk.own?.user,
    password: disk.own?.password,
    username_in: disk.theirs?.user,
    password_in: disk.theirs?.password,
  }).flatMap(([key, value]) => (value === undefined ? [] : `node.session.auth.${key} = ${value}`));
  const files = await recordFiles(disk);
  if (files.length === 0) {
    const why = `cannot set a password, because the records of open-iscsi are in neither of ${DATABASES.join(' and ')}`;
    return failed(new SkeinError('unsupported', why));
  }
  for (const file of files) {
    const others = (await readFile(file, 'utf8'))
      .split('\n')
      .filter((line) => !/^node\.session\.auth\.(username|password)/.test(line));
    await rm(file);
    await writeFile(file, [...lines, ...others].join('\n'), { mode: 0o600 });
  }
  return ok(undefined);
}

async function recordFiles(disk: IscsiDisk): Promise<readonly string[]> {
  const files: string[] = [];
  for (const database of DATABASES) {
    const directory = join(database, disk.target);
    const names = await readdir(directory, { recursive: true }).catch(() => []);
    const own = names.filter((name) => name.endsWith(`/${interfaceOf(disk)}`));
    files.push(...own.map((name) => join(directory, name)));
  }
  return files;
}

/** Removes the records, and with them the passwords. */
export async function removeRecords(
  disk: Pick<IscsiDisk, 'id' | 'target'>,
): Promise<Result<unknown>> {
  const known = doneIfGone(await iscsiadm('--mode=iface'));
  if (!known.ok || !String(known.value).includes(`${interfaceOf(disk)} `)) return known;
  const removed = doneIfGone(await iscsiadm(...recordArguments(disk), '--op=delete'));
  if (!removed.ok) return removed;
  return iscsiadm('--mode=iface', `--interface=${interfaceOf(disk)}`, '--op=delete');
}
