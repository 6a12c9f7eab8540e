// `skein cp`: copies files and directories to and from a container.

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { namespaceFlag, type Command } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { download, isDirectory, isDirectoryThere, targetOf, upload } from '../file-copy.ts';

const NAME = 'cp';

/** A path in a container, or on this machine if there is no pod. */
interface CopyLocation {
  readonly namespace?: string;
  readonly pod?: string;
  readonly path: string;
}

/** Parses `[[NAMESPACE/]POD:]PATH`. A text that begins with a dot or a slash is always a local path. */
export function parseLocation(text: string): CopyLocation {
  const colon = text.indexOf(':');
  if (colon < 0 || /^[./]/.test(text)) return { path: text };
  const [pod = '', namespace, ...more] = text.slice(0, colon).split('/').toReversed();
  const path = text.slice(colon + 1);
  if (pod !== '' && namespace !== '' && more.length === 0 && path !== '') {
    return { pod, path, ...(namespace === undefined ? {} : { namespace }) };
  }
  throw wrongUsage(`${JSON.stringify(text)} is not [NAMESPACE/]POD:PATH.`);
}

export const cpCommand: Command = {
  name: NAME,
  summary: 'Copy files and directories to and from a container',
  usage: 'FILE [NAMESPACE/]POD:FILE | [NAMESPACE/]POD:FILE FILE',
  flags: {
    container: { short: 'c', value: 'NAME', help: 'which container, when there are several' },
    'no-preserve': { help: 'give files that are copied there the container’s owner and rights' },
    ...namespaceFlag,
  },
  asksPeer: true,
  examples: ['skein cp settings.conf web-0:/etc/web/', 'skein cp web-0:/var/log/web ./logs'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const [from, to, ...more] = args.positionals;
    if (from === undefined || to === undefined || more.length > 0) {
      throw wrongUsage('Specify a source and a destination: FILE POD:FILE, or POD:FILE FILE.');
    }
    const source = parseLocation(from);
    const target = parseLocation(to);
    if ((source.pod === undefined) === (target.pod === undefined)) {
      throw wrongUsage('Exactly one of the two paths must be in a pod: POD:FILE.');
    }
    const [remote, local] = target.pod === undefined ? [source, target] : [target, source];
    const path = resolve(terminal.directory, local.path);
    if (local === source && !existsSync(path))
      throw refused(`There is no file or directory ${local.path}.`);
    const { client, namespace } = await invocation.session();
    const context = { client, terminal };
    const there = { namespace, ...remote, pod: remote.pod!, container: args.text('container') };
    const isWhole = await isDirectoryThere(context, there);
    if (local === source) {
      const owner =
        args.isSet('no-preserve') === true ? ['--no-same-permissions', '--no-same-owner'] : [];
      return upload(
        context,
        path,
        { ...there, path: targetOf(there.path, isWhole, path) },
        { tarFlags: ['-m', ...owner] },
      );
    }
    const file = targetOf(path, isDirectory(path) || to.endsWith('/'), there.path);
    return download(context, there, isWhole ? path : file, { isWhole });
  },
};
