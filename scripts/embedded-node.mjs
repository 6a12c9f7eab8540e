// The Node that the release embeds, in node_modules/.cache. Needs a build, which has the pinned version and hashes.

import { chmodSync, existsSync, mkdirSync, mkdtempSync, renameSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import {
  ARCHITECTURES,
  fetchLinuxNode,
  NODE_VERSION,
} from '../dist/cli/machines/executable/linux-node.js';
import { stop } from './commands.mjs';

const CACHE = resolve(import.meta.dirname, '..', 'node_modules', '.cache', 'node');

/** @param {string} architecture @returns {Promise<{ executable: Buffer, licence: Buffer }>} */
export const embeddedNode = (architecture) =>
  fetchLinuxNode(architecture, CACHE, {
    err: (text) => process.stderr.write(text),
    environment: process.env,
    interrupted: new AbortController().signal,
  }).catch((error) => stop(error.message));

/** @returns {Promise<string>} the path of the embedded Node that runs on this machine */
export async function localEmbeddedNode() {
  if (process.platform !== 'linux' || !ARCHITECTURES.includes(process.arch)) {
    stop(
      `the release's Node runs on Linux with an x64 or arm64 processor, and this is ${process.platform} on ${process.arch}. ` +
        'Run this command on such a machine, or in a Linux container or virtual machine.',
    );
  }
  const folder = join(CACHE, `node-linux-${process.arch}-${NODE_VERSION}`);
  if (!existsSync(folder)) {
    const { executable } = await embeddedNode(process.arch);
    const partial = mkdtempSync(`${folder}-`);
    mkdirSync(join(partial, 'bin'));
    writeFileSync(join(partial, 'bin', 'node'), executable, { mode: 0o755 });
    // Pods of the tests run this Node as other users.
    chmodSync(partial, 0o755);
    renameSync(partial, folder);
  }
  return join(folder, 'bin', 'node');
}
