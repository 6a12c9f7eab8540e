// Provides `node` to pods that run as processes, even if the peer is a single executable with Node built in.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isSea } from 'node:sea';

/** The program inside a single executable that does what `node` does (scripts/single-file.cjs). */
const OWN_NODE = 'bin/node';

/** Resolves a command; `searched` is the container's PATH. An installed Node takes precedence over the built-in one. */
export function withOwnNode(command: readonly string[], searched: string): readonly string[] {
  if (command[0] !== 'node' || !isSea()) return command;
  const isInstalled = searched.split(':').some((directory) => existsSync(join(directory, 'node')));
  return isInstalled ? command : [process.execPath, OWN_NODE, ...command.slice(1)];
}

/** The command that evaluates the JavaScript in its next argument, with the Node.js that runs this peer. */
export const evaluateCommand = (): readonly string[] => [
  process.execPath,
  ...(isSea() ? [OWN_NODE] : []),
  '-e',
];
