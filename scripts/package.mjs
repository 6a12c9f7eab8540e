// Makes what a release is: `npm run package` puts the program and the Node that runs it into one executable for each
// processor, and that with the documentation and the examples into an archive.
//
//   dist/release/skein-linux-x64                 runs on a machine without Node
//   dist/release/skein-0.2.0-linux-x64.tar.gz    the same as `skein`, docs/, examples/, licences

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

/** The newest of the line with long-term support. The packages hold nothing but Node's own files. */
const NODE = {
  version: '26.15.1',
  integrity: {
    x64: 'sha512-82fwYN3CqtVzekJVN9X42nvUc15qwR7kfgT0+njmxH/edUbwyqicOE+8pZ0CMxFqb1lZRi6kUjpoN7JQ5fkmLQ==',
    arm64:
      'sha512-NK7EaNKQmgpHGI3bk48eZsXdgLUlg5Bj3kFw0xZqdDcNnZqlIZzcmUeR9NmMTIanFSIpVzrcTi9zOzfdFoyxFQ==',
  },
};
const PROCESSORS = Object.keys(NODE.integrity);

const root = dirname(dirname(fileURLToPath(import.meta.url)));
process.chdir(root);
const release = join('dist', 'release');

function stop(sentence) {
  console.error(`skein: ${sentence}`);
  process.exit(1);
}

function run(command, args, options = {}) {
  const done = spawnSync(command, args, { encoding: 'utf8', ...options });
  if (done.status === 0) return done.stdout;
  return stop(`\`${command} ${args.join(' ')}\` failed: ${done.error?.message ?? done.stderr}`);
}

/** The folder of Node for that processor, from the npm registry or from last time. */
function nodeFor(processor) {
  const name = `node-linux-${processor}`;
  const folder = join('node_modules', '.cache', 'node', `${name}-${NODE.version}`);
  if (existsSync(folder)) return folder;
  console.error(`Getting ${name} ${NODE.version}…`);
  mkdirSync(dirname(folder), { recursive: true });
  const parts = mkdtempSync(`${folder}-`);
  const asked = ['pack', `${name}@${NODE.version}`, '--json', '--loglevel=error'];
  const answer = JSON.parse(run('npm', [...asked, '--pack-destination', parts]));
  const [packed] = Array.isArray(answer) ? answer : Object.values(answer);
  if (packed.integrity !== NODE.integrity[processor]) {
    rmSync(parts, { recursive: true });
    stop(
      `${name} ${NODE.version} is not the one that was looked at: its hash is ${packed.integrity}`,
    );
  }
  const wanted = ['package/bin/node', 'package/LICENSE'];
  run('tar', [
    '-xzf',
    join(parts, packed.filename),
    '-C',
    parts,
    '--strip-components=1',
    ...wanted,
  ]);
  rmSync(join(parts, packed.filename));
  renameSync(parts, folder);
  return folder;
}

/** Every program of the package, and what they read of it, by its path in the package. */
function inside() {
  const programs = readdirSync(join('dist', 'program'))
    .filter((name) => /\.(c?js|script)$/.test(name))
    .map((name) => `dist/program/${name}`);
  const pages = readdirSync(join('dist', 'program', 'dashboard'));
  const read = [
    'package.json',
    'examples/hello.yaml',
    'examples/skein.service',
    ...pages.map((name) => `dist/program/dashboard/${name}`),
  ];
  return Object.fromEntries([...programs, ...read].map((name) => [name, join(root, name)]));
}

/** What the Node inside has compiled of the scripts, written to `folder`. */
function compiledBy(builder, folder) {
  run(builder, [join('scripts', 'compile.mjs'), folder]);
  return Object.fromEntries(
    readdirSync(folder).map((name) => [`dist/program/${name}`, join(root, folder, name)]),
  );
}

function makeExecutable(processor, builder) {
  const caches = mkdtempSync(join(release, 'caches-'));
  // The Node of another processor cannot run here: that executable compiles at each start.
  const compiled = processor === process.arch ? compiledBy(builder, caches) : {};
  const output = join(release, `skein-linux-${processor}`);
  const plan = {
    main: join('scripts', 'single-file.cjs'),
    executable: join(nodeFor(processor), 'bin', 'node'),
    output,
    disableExperimentalSEAWarning: true,
    assets: { ...inside(), ...compiled },
  };
  const file = join(release, 'plan.json');
  writeFileSync(file, JSON.stringify(plan));
  run(builder, ['--build-sea', file]);
  rmSync(file);
  rmSync(caches, { recursive: true });
  return output;
}

function makeArchive(processor, executable) {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  const name = `skein-${version}`;
  const folder = join(release, name);
  mkdirSync(join(folder, 'licences'), { recursive: true });
  copyFileSync(executable, join(folder, 'skein'));
  copyFileSync(join('dist', 'program', 'licences.txt'), join(folder, 'licences', 'packages.txt'));
  copyFileSync(join(nodeFor(processor), 'LICENSE'), join(folder, 'licences', 'node.txt'));
  for (const path of ['README.md', 'CHANGELOG.md', 'LICENSE', 'docs', 'examples']) {
    cpSync(path, join(folder, path), { recursive: true });
  }
  const archive = join(release, `${name}-linux-${processor}.tar.gz`);
  run('tar', ['-czf', archive, '--owner=0', '--group=0', '-C', release, name]);
  rmSync(folder, { recursive: true });
  return archive;
}

const asked = process.argv.slice(2);
const unknown = asked.find((word) => !PROCESSORS.includes(word));
if (unknown !== undefined) stop(`there is no Node for ${unknown}: give ${PROCESSORS.join(' or ')}`);
if (process.platform !== 'linux' || !PROCESSORS.includes(process.arch)) {
  stop('executables for Linux are made on Linux, with an x64 or arm64 processor');
}
mkdirSync(release, { recursive: true });
const builder = join(nodeFor(process.arch), 'bin', 'node');
for (const processor of asked.length > 0 ? asked : PROCESSORS) {
  const executable = makeExecutable(processor, builder);
  console.log(executable);
  console.log(makeArchive(processor, executable));
}
