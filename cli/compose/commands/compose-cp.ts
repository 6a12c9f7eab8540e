// `skein compose cp`: copies files between this computer and a service, by the rules of `docker cp`.

import { existsSync } from 'node:fs';
import { basename, dirname, join, posix, resolve } from 'node:path';
import type { OperationContext } from '../../client/session.ts';
import type { Command } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import {
  download,
  isDirectory,
  isDirectoryThere,
  upload,
  type ContainerPath,
} from '../../workloads/file-copy.ts';
import { connectDeployedProject } from '../deployed-project-flags.ts';
import { selectionFlags } from '../service-flags.ts';
import { runningPods } from '../service-pods.ts';

const IN_SERVICE = /^(\w[\w.-]*):(.+)$/s;

/** `FOLDER/.` stands for what the folder contains. */
const isContent = (path: string): boolean => /(^|\/)\.$/.test(path);

async function copyIn(
  context: OperationContext,
  from: string,
  to: ContainerPath,
  keepsOwners: boolean,
): Promise<void> {
  const source = resolve(context.terminal.directory, from);
  const isInto = await isDirectoryThere(context, to);
  if (!isInto && to.path.endsWith('/') && !isDirectory(source))
    throw refused(`${to.pod} has no directory ${to.path}.`);
  const tarFlags = keepsOwners ? [] : ['-o'];
  if (isInto && isContent(from)) return upload(context, source, to, { tarFlags, isContent: true });
  return upload(
    context,
    source,
    { ...to, path: isInto ? posix.join(to.path, basename(source)) : to.path },
    { tarFlags },
  );
}

async function copyOut(context: OperationContext, from: ContainerPath, to: string): Promise<void> {
  const path = resolve(context.terminal.directory, to);
  const isWhole = await isDirectoryThere(context, from);
  const needed = to.endsWith('/') && !isWhole ? path : dirname(path);
  if (!isDirectory(needed)) throw refused(`There is no directory ${needed}.`);
  const isInto = isDirectory(path) && !isContent(from.path);
  return download(context, from, isInto ? join(path, posix.basename(from.path)) : path, {
    isWhole,
  });
}

export const composeCpCommand: Command = {
  name: 'compose cp',
  summary: 'Copy files and directories to and from a service',
  usage: 'FILE SERVICE:FILE | SERVICE:FILE FILE',
  flags: {
    ...selectionFlags,
    index: { value: 'N', help: 'which replica (default: to all, and from the first)' },
    archive: { short: 'a', help: 'keep the owners of the files that are copied to the service' },
  },
  asksPeer: true,
  examples: ['skein compose cp db:/tmp/dump.sql .', 'skein compose cp ./theme web:/var/www/'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const [from = '', to = '', ...more] = args.positionals;
    const [source, target] = [from, to].map((text) => IN_SERVICE.exec(text));
    if (to === '' || more.length > 0 || (source === null) === (target === null))
      throw wrongUsage(
        'Specify a file of this computer and one of a service: FILE SERVICE:FILE, or SERVICE:FILE FILE.',
      );
    if (from === '-' || to === '-')
      throw wrongUsage('For a stream, use `skein compose exec -T SERVICE tar …`.');
    if (target && !existsSync(resolve(terminal.directory, from)))
      throw refused(`There is no file or directory ${from}.`);
    const [, key = '', given = ''] = source ?? target!;
    const { objects } = await connectDeployedProject(invocation, [key]);
    const context = { client: objects.client, terminal };
    // Docker takes a relative path from the root, and not from the working directory.
    const path = given.startsWith('/') ? given : `/${given}`;
    for (const { metadata } of await runningPods(
      objects,
      key,
      args.count('index') ?? (source ? 1 : undefined),
    )) {
      const there = { namespace: objects.namespace, pod: metadata!.name!, path };
      await (source
        ? copyOut(context, there, to)
        : copyIn(context, from, there, args.isSet('archive') === true));
    }
  },
};
