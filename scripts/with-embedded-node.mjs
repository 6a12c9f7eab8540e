// Runs a command with the Node that the release embeds first in PATH: `node scripts/with-embedded-node.mjs npm test`.

import { spawnSync } from 'node:child_process';
import { delimiter, dirname } from 'node:path';
import { run } from './commands.mjs';
import { localEmbeddedNode } from './embedded-node.mjs';

const node = await localEmbeddedNode();
const [command, ...args] = process.argv.slice(2);
const env = { ...process.env, PATH: `${dirname(node)}${delimiter}${process.env.PATH}` };
console.error(`Using Node ${run(node, ['--version']).trim()}`);
process.exitCode = spawnSync(command, args, { stdio: 'inherit', env }).status ?? 1;
