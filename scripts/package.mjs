// Builds a release: `npm run package` combines the program and Node into one executable, and packs that executable with
// the documentation and the examples into an archive. For other CPU architectures: `npm run package -- x64 arm64`.
//
//   dist/release/skein-linux-x64                 runs on a machine without Node
//   dist/release/skein-0.6.0-linux-x64.tar.gz    the same as `skein`, docs/, examples/, licences, sbom.cdx.json

import {
  copyFileSync,
  cpSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import {
  ARCHITECTURES,
  fetchLinuxNode,
  NODE_VERSION,
} from '../dist/cli/machines/executable/linux-node.js';
import { assembleExecutable } from '../dist/cli/machines/executable/single-executable.js';
import { run, stop } from './commands.mjs';
import { unlinkSourceFiles } from './release-links.mjs';
import { extraLibraries } from './shared-libraries.mjs';

process.chdir(dirname(import.meta.dirname));
const release = join('dist', 'release');

/** @param {string} architecture @returns {Promise<{ executable: Buffer, licence: Buffer }>} */
const embeddedNode = (architecture) =>
  fetchLinuxNode(architecture, resolve('node_modules', '.cache', 'node'), {
    err: (text) => process.stderr.write(text),
    environment: process.env,
    interrupted: new AbortController().signal,
  }).catch((error) => stop(error.message));

function makeExecutable(processor, node) {
  const executable = assembleExecutable(node.executable);
  const extra = extraLibraries(executable);
  if (extra.length > 0) {
    stop(`Node for ${processor} needs ${extra.join(', ')}, which a minimal system lacks`);
  }
  const output = join(release, `skein-linux-${processor}`);
  writeFileSync(`${output}.partial`, executable, { mode: 0o755 });
  // A rename also replaces an executable that is running.
  renameSync(`${output}.partial`, output);
  return output;
}

/** @returns {string} the SBOM of the bundled libraries, with the embedded Node added */
function formatReleaseSbom() {
  const sbom = JSON.parse(readFileSync(join('dist', 'program', 'sbom.cdx.json'), 'utf8'));
  const version = NODE_VERSION;
  sbom.components.push({
    type: 'platform',
    name: 'node',
    version,
    purl: `pkg:generic/node@${version}`,
    cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`,
  });
  return `${JSON.stringify(sbom, undefined, 2)}\n`;
}

function makeArchive(processor, executable, node) {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  const name = `skein-${version}`;
  const folder = join(release, name);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(join(folder, 'licences'), { recursive: true });
  copyFileSync(executable, join(folder, 'skein'));
  copyFileSync(join('dist', 'program', 'licences.txt'), join(folder, 'licences', 'packages.txt'));
  writeFileSync(join(folder, 'licences', 'node.txt'), node.licence);
  writeFileSync(join(folder, 'sbom.cdx.json'), formatReleaseSbom());
  for (const path of ['README.md', 'CHANGELOG.md', 'LICENSE', 'docs', 'examples']) {
    cpSync(path, join(folder, path), { recursive: true });
  }
  unlinkSourceFiles(folder);
  const archive = join(release, `${name}-linux-${processor}.tar.gz`);
  run('tar', ['-czf', `${archive}.partial`, '--owner=0', '--group=0', '-C', release, name]);
  renameSync(`${archive}.partial`, archive);
  rmSync(folder, { recursive: true });
  return archive;
}

const asked = process.argv.slice(2);
const unknown = asked.find((word) => !ARCHITECTURES.includes(word));
if (unknown !== undefined)
  stop(`unknown architecture ${unknown}: use ${ARCHITECTURES.join(' or ')}`);
mkdirSync(release, { recursive: true });
for (const processor of asked.length > 0 ? asked : [process.arch]) {
  const node = await embeddedNode(processor);
  const executable = makeExecutable(processor, node);
  console.log(executable);
  console.log(makeArchive(processor, executable, node));
}
