// `skein restore`: restores objects and data from a backup into a running cluster.

import { namespaceOfImage, podSpecOf } from '../../../actors/index.ts';
import { targetsOf, type Resources } from '../../client/resources.ts';
import { formatTable } from '../../output/table.ts';
import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { EXIT, refused, wrongUsage } from '../../shell/failure.ts';
import type { StorageContext } from '../../storage/storage-context.ts';
import { describeBackup, isBucket, listBackups, openFolder } from '../backup-folder.ts';
import { imagesIn, loadImages } from '../backup-images.ts';
import { backupRows } from '../backup-listing.ts';
import { type NamedObject, readBackupObjects } from '../backup-objects.ts';
import { findBackup, runningCluster, timeText, type Backup } from '../opened-backup.ts';
import { neededPassphrase, passphraseFlag } from '../passphrase-flags.ts';
import { fillPendingClaims } from '../pending-claims.ts';
import { planCopy, startCopy } from '../restore-copy.ts';
import { restoreObjects } from '../restore-objects.ts';
import { passedOverText, unlockUsable } from '../usable-backup.ts';
import { atFlag, copyFlags, timeoutMsOf, untilMsOf } from '../volume-flags.ts';
import { awaitWorkloads } from '../workload-health.ts';

type RestoreContext = StorageContext & { readonly namespace: string };

/** Needs no cluster, unless that has the keys of the bucket. */
async function list({ terminal, session }: Invocation, location: string): Promise<void> {
  const needsKeys = isBucket(location) && terminal.environment['AWS_ACCESS_KEY_ID'] === undefined;
  const client = needsKeys
    ? await session().then(
        (opened) => opened.client,
        () => undefined,
      )
    : undefined;
  const folder = await openFolder(terminal, location, client);
  const backups =
    folder.named === undefined
      ? await listBackups(folder)
      : [await describeBackup(folder, folder.named)];
  if (backups.length === 0)
    terminal.err(`${folder.location} has no file whose name ends with .backup.\n`);
  else terminal.out(formatTable(backupRows(backups)));
}

async function open(
  { args, terminal, session }: Invocation,
  location: string,
): Promise<{ readonly context: RestoreContext; readonly backup: Backup }> {
  const untilMs = untilMsOf(args);
  const passphrase = await neededPassphrase(args, terminal);
  const context = { ...(await session()), terminal };
  const folder = await openFolder(terminal, location, context.client);
  const own =
    folder.named === undefined ? await context.client.api.peerStatuses.get('self') : undefined;
  const found = await findBackup(folder, { untilMs, running: own && runningCluster(own) });
  const backup = await unlockUsable(found, passphrase);
  if (own !== undefined)
    terminal.err(`Using ${backup.file.path}, from ${timeText(backup.chosen.timeMs)}.\n`);
  terminal.err(passedOverText(backup));
  return { context, backup };
}

async function restoreCopy(invocation: Invocation, location: string, into: string): Promise<void> {
  const { args, terminal } = invocation;
  const timeoutMs = timeoutMsOf(args);
  const { context, backup } = await open(invocation, location);
  const { namespaces } = context.client.api;
  const copy = await planCopy(context, {
    backup,
    from: context.namespace,
    into,
    skipped: args.texts('skip'),
  });
  if (args.isSet('dry-run') === true)
    return terminal.out(
      copy.objects
        .map(({ kind, metadata }) => `${kind}/${metadata?.name} restored in ${into} (dry run)\n`)
        .join(''),
    );
  if ((await namespaces.find(into)) === undefined)
    await namespaces.create(copy.namespace as object);
  const unloading = copy.images
    .filter(({ name }) => namespaceOfImage(name) === into)
    .map(({ name }) => `; skein images unload ${name}`);
  const removal = `To remove it: skein delete namespace ${into}${unloading.join('')}\n`;
  await startCopy(context, copy).catch((error: unknown) => {
    terminal.err(`Repeat this command to finish the copy. ${removal}`);
    throw error;
  });
  const problem = await awaitWorkloads(context, into, timeoutMs);
  if (problem !== undefined)
    throw refused(
      `The copy is restored, but ${problem}. See skein why -n ${into}. ${removal.trim()}`,
    );
  terminal.out(
    `The copy runs in namespace ${into}, isolated. Reach it with skein exec, cp or port-forward. ${removal}`,
  );
}

const namedIn = (resources: Resources, targetArgs: readonly string[]): readonly NamedObject[] =>
  targetsOf(resources, targetArgs).map(({ resource, name }) => {
    if (name !== '') return { kind: resource.kind, name };
    throw wrongUsage(`Specify ${resource.plural} by name: KIND/NAME.`);
  });

async function restoreInPlace(
  invocation: Invocation,
  location: string,
  targetArgs: readonly string[],
): Promise<number> {
  const { args } = invocation;
  const { context, backup } = await open(invocation, location);
  const { namespace } = context;
  const named =
    targetArgs.length === 0 ? undefined : namedIn(await context.resources(), targetArgs);
  const objects = await readBackupObjects({ backup, namespace, named });
  const isDryRun = args.isSet('dry-run') === true;
  const overwrites = args.isSet('overwrite') === true;
  const hasWorkload = objects.some(
    (object) => object.kind === 'Pod' || podSpecOf(object) !== undefined,
  );
  const wantsImages = hasWorkload && !isDryRun && backup.chosen.files.size > 0;
  const hasImages = await loadImages(
    context,
    backup,
    wantsImages ? imagesIn(backup, namespace) : [],
    overwrites,
  );
  const [failure] = await restoreObjects(context, objects, {
    backup,
    isDryRun,
    overwrites,
    replaces: args.isSet('replace') === true,
    isPartial: args.isSet('partial') === true,
  });
  return failure?.exitCode ?? (hasImages ? EXIT.done : EXIT.refused);
}

async function restore(invocation: Invocation): Promise<number | void> {
  const { args } = invocation;
  const [location, ...targetArgs] = args.positionals;
  const isNarrowed = args.text('namespace') !== undefined || targetArgs.length > 0;
  const changesExisting = args.isSet('overwrite') === true || args.isSet('replace') === true;
  const into = args.text('into');
  if (args.isSet('volumes') === true) {
    if (
      location === undefined ||
      isNarrowed ||
      changesExisting ||
      into !== undefined ||
      args.isSet('dry-run') ||
      args.isSet('list')
    )
      throw wrongUsage(
        '--volumes fills all claims that wait for their data: specify only the file. Claims that are restored by name or namespace get their data without it.',
      );
    const { context, backup } = await open(invocation, location);
    return fillPendingClaims(context, backup);
  }
  if (location === undefined)
    throw wrongUsage('Specify a backup file, or a directory or bucket with backups.');
  if (args.isSet('list') === true) return list(invocation, location);
  if (into !== undefined) {
    if (args.text('namespace') === undefined || targetArgs.length > 0 || changesExisting)
      throw wrongUsage(
        '--into copies the whole namespace that --namespace names, and changes nothing that exists.',
      );
    return restoreCopy(invocation, location, into);
  }
  if ((args.texts('skip')[0] ?? args.text('timeout')) !== undefined)
    throw wrongUsage('--skip and --timeout need --into.');
  if (!isNarrowed)
    throw wrongUsage(
      'Specify what to restore: --namespace NAME, KIND/NAME or --volumes. --list shows what there is.',
    );
  return restoreInPlace(invocation, location, targetArgs);
}

export const restoreCommand: Command = {
  name: 'restore',
  summary: 'Restore objects and data from a backup, or from the latest of a directory or bucket',
  usage: 'BACKUP --namespace NAME | BACKUP KIND/NAME… | BACKUP --volumes | BACKUP --list',
  flags: {
    ...namespaceFlag,
    ...passphraseFlag,
    list: { help: 'show the backups and their claims' },
    ...atFlag,
    replace: {
      help: 'switch existing claims together to the saved data, and keep their old volumes',
    },
    overwrite: { help: 'also overwrite existing objects' },
    partial: { help: 'restore claims although their pods have others that keep their data' },
    into: { value: 'NAMESPACE', help: 'start an isolated copy in this new namespace' },
    ...copyFlags,
    volumes: {
      help: 'load the images and fill the claims that wait for their data after --restore',
    },
    'dry-run': { help: 'show what would be done, and change nothing' },
  },
  asksPeer: true,
  examples: [
    'skein restore s3://backups/skein --namespace shop',
    'skein restore s3://backups/skein pvc/db-data -n shop --replace --at 2027-01-31T14:00',
    'skein restore s3://backups/skein -n shop --into shop-copy',
    'skein restore cluster.backup deployment/web secret/keys -n shop',
  ],
  run: restore,
};
