// The Node that the release embeds: its version, and its download from the npm registry.

import { chmodSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { run, stop } from './commands.mjs';

/** An LTS release. Node 25 and later link to libatomic, which a minimal Debian lacks. */
const VERSION = '24.24.0';
/** The integrity hashes of the npm packages `node-linux-*`, which contain only Node's own files. */
const INTEGRITY = {
  x64: 'sha512-xYN4A7XAcYxmqIBttSk7fqc+bJzsZoID7vOkRt0Q15P21Sjc9NdoOQWk94YYs8LQNaCUhN7P0Kz0quC7Q6+/TA==',
  arm64:
    'sha512-pxQg6NSyNSbDkc/kp1M+AiVWL5piml+GwA7qVlho/cwdJ/7EHbxWGlyM4rnaDtsSN6opRIRQb3mt0tzoslDotQ==',
};

export const PROCESSORS = Object.keys(INTEGRITY);

/** @param {string} processor @returns {string} the folder with `bin/node` and `LICENSE`, downloaded once */
export function embeddedNode(processor) {
  const name = `node-linux-${processor}`;
  const folder = resolve('node_modules', '.cache', 'node', `${name}-${VERSION}`);
  if (existsSync(folder)) return folder;
  console.error(`Getting ${name} ${VERSION}…`);
  mkdirSync(dirname(folder), { recursive: true });
  const partial = mkdtempSync(`${folder}-`);
  const pack = ['pack', `${name}@${VERSION}`, '--json', '--loglevel=error'];
  const answer = JSON.parse(run('npm', [...pack, '--pack-destination', partial]));
  const [packed] = Array.isArray(answer) ? answer : Object.values(answer);
  if (packed.integrity !== INTEGRITY[processor]) {
    rmSync(partial, { recursive: true });
    stop(`${name} ${VERSION} does not have the pinned hash: it has ${packed.integrity}`);
  }
  const tarball = join(partial, packed.filename);
  const wanted = ['package/bin/node', 'package/LICENSE'];
  run('tar', ['-xzf', tarball, '-C', partial, '--strip-components=1', ...wanted]);
  rmSync(tarball);
  // Pods of the tests run this Node as other users.
  chmodSync(partial, 0o755);
  renameSync(partial, folder);
  return folder;
}

/** @returns {string} the path of the embedded Node that runs on this machine */
export function localEmbeddedNode() {
  if (process.platform !== 'linux' || !PROCESSORS.includes(process.arch)) {
    stop(
      `the release's Node runs on Linux with an x64 or arm64 processor, and this is ${process.platform} on ${process.arch}. ` +
        'Run this command on such a machine, or in a Linux container or virtual machine.',
    );
  }
  return join(embeddedNode(process.arch), 'bin', 'node');
}
