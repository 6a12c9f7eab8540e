// Makes the host paths of a Compose file absolute, before it is merged with files from other directories.

import { isAbsolute, join, resolve } from 'node:path';
import type { YamlNode } from '../../../runtime/index.ts';
import type { Reader } from './files.ts';
import { child, rewriter, textOf, withEntry, type Rule } from './tree.ts';

interface PathBase {
  readonly reader: Reader;
  readonly directory: string;
}

const WINDOWS_PATH = /^([a-z]:[\\/]|\\\\)/i;
const REMOTE_CONTEXT = /:\/\/|^(service:|git@|github\.com\/)/;

function toAbsolute(node: YamlNode, { reader, directory }: PathBase): YamlNode {
  const path = node.value;
  if (typeof path !== 'string' || isAbsolute(path) || WINDOWS_PATH.test(path)) return node;
  if (!path.startsWith('~')) return { ...node, value: resolve(directory, path) };
  if (reader.home) return { ...node, value: resolve(join(reader.home, path.slice(1))) };
  reader.error(node.at, `cannot expand "${path}", because HOME is not set. Write the full path.`);
  return node;
}

const bindSource: Rule<PathBase> = (mount, base) => {
  const source = child(mount, 'source');
  return source && textOf(mount, 'type') === 'bind'
    ? withEntry(mount, 'source', toAbsolute(source, base))
    : mount;
};

const bindDevice: Rule<PathBase> = (volume, base) => {
  const options = child(volume, 'driver_opts');
  const device = child(options, 'device');
  return options &&
    device &&
    textOf(volume, 'driver') === 'local' &&
    textOf(options, 'o') === 'bind'
    ? withEntry(volume, 'driver_opts', withEntry(options, 'device', toAbsolute(device, base)))
    : volume;
};

export const resolveHostPaths = rewriter<PathBase>({
  'services.*.build.(context|additional_contexts.*)': (node, base) =>
    REMOTE_CONTEXT.test(textOf(node) ?? '') ? node : toAbsolute(node, base),
  'services.*.(build.ssh.*|env_file.*.path|label_file.*|develop.watch.*.path)': toAbsolute,
  '(configs|secrets).*.file': toAbsolute,
  'services.*.volumes.*': bindSource,
  'volumes.*': bindDevice,
});
