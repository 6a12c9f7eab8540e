// `skein restore`: restores deleted objects from a backup into a running cluster.

import { resolve } from 'node:path';
import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { EXIT, wrongUsage } from '../../shell/failure.ts';
import { neededPassphrase, passphraseFlag } from '../passphrase-flags.ts';
import { targetsOf, type Resources } from '../../client/resources.ts';
import { fillPendingClaims } from '../pending-claims.ts';
import { type NamedObject, readBackupObjects } from '../backup-objects.ts';
import { restoreObjects } from '../restore-objects.ts';

async function restoreVolumes({ args, terminal, session }: Invocation): Promise<number> {
  const [file, ...more] = args.positionals;
  const isNarrowed = args.text('namespace') !== undefined || more.length > 0;
  if (file === undefined || isNarrowed || args.isSet('overwrite') || args.isSet('dry-run')) {
    throw wrongUsage(
      '--volumes fills all claims that wait for their data: specify only the file. Claims that are restored by name or namespace get their data without it.',
    );
  }
  const passphrase = await neededPassphrase(args, terminal);
  const { client } = await session();
  return fillPendingClaims({ client, terminal }, resolve(terminal.directory, file), passphrase);
}

const namedIn = (resources: Resources, targetArgs: readonly string[]): readonly NamedObject[] =>
  targetsOf(resources, targetArgs).map(({ resource, name }) => {
    if (name !== '') return { kind: resource.kind, name };
    throw wrongUsage(`Specify ${resource.plural} by name: KIND/NAME.`);
  });

async function restore(invocation: Invocation): Promise<number> {
  const { args, terminal, session } = invocation;
  if (args.isSet('volumes') === true) return restoreVolumes(invocation);
  const [file, ...targetArgs] = args.positionals;
  if (file === undefined) throw wrongUsage('Specify a backup file.');
  if (targetArgs.length === 0 && args.text('namespace') === undefined) {
    throw wrongUsage('Specify what to restore: --namespace NAME, KIND/NAME or --volumes.');
  }
  const passphrase = await neededPassphrase(args, terminal);
  const context = { ...(await session()), terminal };
  const named =
    targetArgs.length === 0 ? undefined : namedIn(await context.resources(), targetArgs);
  const backup = resolve(terminal.directory, file);
  const objects = await readBackupObjects({
    backup,
    shown: file,
    passphrase,
    namespace: context.namespace,
    named,
  });
  const [failure] = await restoreObjects(context, objects, {
    backup,
    passphrase,
    isDryRun: args.isSet('dry-run') === true,
    overwrites: args.isSet('overwrite') === true,
  });
  return failure?.exitCode ?? EXIT.done;
}

export const restoreCommand: Command = {
  name: 'restore',
  summary: 'Restore objects from a backup',
  usage: 'FILE --namespace NAME | FILE KIND/NAME… | FILE --volumes',
  flags: {
    ...namespaceFlag,
    ...passphraseFlag,
    volumes: { help: 'fill the claims that wait for their data after --restore' },
    overwrite: { help: 'also overwrite existing objects' },
    'dry-run': { help: 'show what would be done, and change nothing' },
  },
  asksPeer: true,
  examples: [
    'skein restore cluster.backup --namespace shop --dry-run',
    'skein restore cluster.backup deployment/web secret/keys -n shop',
    'skein restore cluster.backup --volumes',
  ],
  run: restore,
};
