// Builds a release: `npm run package` combines the program and Node into one executable, and packs that executable with
// the documentation and the examples into an archive. For other CPU architectures: `npm run package -- x64 arm64`.
//
//   dist/release/skein-linux-x64                 runs on a machine without Node
//   dist/release/skein-0.5.0-linux-x64.tar.gz    the same as `skein`, docs/, examples/, licences, sbom.cdx.json

import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inject } from 'postject';
import { run, stop } from './commands.mjs';
import { embeddedNode, localEmbeddedNode, PROCESSORS } from './embedded-node.mjs';
import { unlinkSourceFiles } from './release-links.mjs';
import { extraLibraries } from './shared-libraries.mjs';

/** Node looks for this marker to learn that it is a single executable application. */
const SEA_FUSE = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2';

/** Only the Node that will use a code cache can write it, so Node for another CPU architecture runs in an emulator. */
const EMULATION = {
  x64: { emulator: '/usr/bin/qemu-x86_64', libraries: '/usr/x86_64-linux-gnu' },
  arm64: { emulator: '/usr/bin/qemu-aarch64', libraries: '/usr/aarch64-linux-gnu' },
};

/** Runs a command as an ordinary user, with only a loopback interface. Not every machine allows that. */
const ISOLATED = [
  'unshare',
  '--map-user=1000',
  '--map-group=1000',
  '--net',
  '--keep-caps',
  'sh',
  '-c',
  'ip link set lo up && exec setpriv --inh-caps=-all --ambient-caps=-all "$@"',
  'sh',
];

const root = dirname(dirname(fileURLToPath(import.meta.url)));
process.chdir(root);
const release = join('dist', 'release');

/** The files to embed in the executable, by their path in the package: all programs, and the files that they read. */
function inside() {
  const programs = readdirSync(join('dist', 'program'))
    .filter((name) => /\.(c?js|script)$/.test(name))
    .map((name) => `dist/program/${name}`);
  const pages = readdirSync(join('dist', 'program', 'dashboard'));
  const read = [
    'package.json',
    'dist/program/descriptions.json',
    'examples/hello.yaml',
    'examples/skein.service',
    ...pages.map((name) => `dist/program/dashboard/${name}`),
  ];
  return Object.fromEntries([...programs, ...read].map((name) => [name, join(root, name)]));
}

/** Writes the embedded Node's V8 code cache for the scripts to `folder`, and returns the cache files as assets. */
function compileFor(processor, node, folder) {
  const { emulator, libraries } = EMULATION[processor];
  const isForeign = processor !== process.arch;
  if (isForeign && ![emulator, libraries].every((path) => existsSync(path))) {
    const debian = processor === 'x64' ? 'amd64' : processor;
    stop(`the code cache for ${processor} needs Debian's qemu-user and libstdc++6-${debian}-cross`);
  }
  const compile = [node, join('scripts', 'compile.mjs'), folder];
  const mayStart =
    !isForeign && spawnSync(ISOLATED[0], [...ISOLATED.slice(1), 'true']).status === 0;
  const native = mayStart ? [...ISOLATED, ...compile, '--start'] : compile;
  const [program, ...words] = isForeign ? [emulator, '-L', libraries, ...compile] : native;
  run(program, words);
  return Object.fromEntries(
    readdirSync(folder).map((name) => [`dist/program/${name}`, join(root, folder, name)]),
  );
}

async function makeExecutable(processor, builder) {
  const node = join(embeddedNode(processor), 'bin', 'node');
  const extra = extraLibraries(readFileSync(node));
  if (extra.length > 0) stop(`${node} needs ${extra.join(', ')}, which a minimal system lacks`);
  const work = mkdtempSync(join(release, 'work-'));
  const compiled = compileFor(processor, node, work);
  const [config, blob, partial] = ['sea.json', 'sea.blob', 'skein'].map((name) => join(work, name));
  const sea = {
    main: join('scripts', 'single-file.cjs'),
    output: blob,
    disableExperimentalSEAWarning: true,
    assets: { ...inside(), ...compiled },
  };
  writeFileSync(config, JSON.stringify(sea));
  run(builder, ['--experimental-sea-config', config]);
  copyFileSync(node, partial);
  await inject(partial, 'NODE_SEA_BLOB', readFileSync(blob), { sentinelFuse: SEA_FUSE });
  // A rename also replaces an executable that is running.
  const output = join(release, `skein-linux-${processor}`);
  renameSync(partial, output);
  rmSync(work, { recursive: true });
  return output;
}

/** @returns {string} the SBOM of the bundled libraries, with the embedded Node added */
function formatReleaseSbom() {
  const sbom = JSON.parse(readFileSync(join('dist', 'program', 'sbom.cdx.json'), 'utf8'));
  const version = run(localEmbeddedNode(), ['--print', 'process.versions.node']).trim();
  sbom.components.push({
    type: 'platform',
    name: 'node',
    version,
    purl: `pkg:generic/node@${version}`,
    cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`,
  });
  return `${JSON.stringify(sbom, undefined, 2)}\n`;
}

function makeArchive(processor, executable) {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  const name = `skein-${version}`;
  const folder = join(release, name);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(join(folder, 'licences'), { recursive: true });
  copyFileSync(executable, join(folder, 'skein'));
  copyFileSync(join('dist', 'program', 'licences.txt'), join(folder, 'licences', 'packages.txt'));
  copyFileSync(join(embeddedNode(processor), 'LICENSE'), join(folder, 'licences', 'node.txt'));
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
const unknown = asked.find((word) => !PROCESSORS.includes(word));
if (unknown !== undefined) stop(`unknown architecture ${unknown}: use ${PROCESSORS.join(' or ')}`);
const builder = localEmbeddedNode();
mkdirSync(release, { recursive: true });
for (const processor of asked.length > 0 ? asked : [process.arch]) {
  const executable = await makeExecutable(processor, builder);
  console.log(executable);
  console.log(makeArchive(processor, executable));
}
