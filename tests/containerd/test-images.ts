// The images that tests pull: busybox in several shapes, and Node for the project's own programs, as one directory that any registry can serve.

import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { oneAtATime } from '../one-at-a-time.ts';
import { somePorts } from '../some-ports.ts';
import { createRegistry } from './image-registry.ts';

const run = promisify(execFile);
const CACHE = resolve('node_modules/.cache/containerd');
const BUSYBOX = '/usr/bin/busybox';

interface Recipe {
  readonly command: readonly string[];
  readonly user?: string;
  /** Further flags of `umoci config`. */
  readonly settings?: readonly string[];
  /** Whether Node and the libraries it needs are in it too: 40 MB more. */
  readonly hasNode?: boolean;
}

/** Ends at once when asked to, and reaps what others leave behind where a pod shares its processes. */
const hold = 'trap "exit 0" TERM; while :; do sleep 3600 & wait $!; done';
const serve = (version: number): readonly string[] => [
  'httpd',
  '-f',
  '-p',
  '8080',
  '-h',
  `/www/${version}`,
];

/** By name and tag. Changing a recipe invalidates the cache. */
const RECIPES = {
  /** For sandboxes. */
  'pause:1': { command: ['sh', '-c', hold] },
  'busybox:1': { command: ['sh'] },
  /** Answers its version at `/` on port 8080. */
  'web:1': { command: serve(1) },
  'web:2': { command: serve(2) },
  'user:1': { command: ['sh'], user: '1234:1234' },
  'named:1': { command: ['sh'], user: 'web' },
  /** Writes its arguments, directory and variable to /j/sees, and has a volume and a stop signal of its own. */
  'entrypoint:1': {
    command: ['from', 'image'],
    settings: [
      ...['sh', '-c', 'echo "$* $PWD $SHAPE" >/j/sees', 'sh'].map(
        (word) => `--config.entrypoint=${word}`,
      ),
      '--config.workingdir=/www',
      '--config.env=SHAPE=image',
      '--config.volume=/www/1',
      '--config.stopsignal=SIGUSR1',
    ],
  },
  'node:1': { command: ['node'], hasNode: true },
} as const satisfies Readonly<Record<string, Recipe>>;

export type TestImage = keyof typeof RECIPES;

let storage: Promise<string> | undefined;

/** The storage of a registry that holds them all. Built once, within some ten seconds. */
export const testImages = (): Promise<string> => (storage ??= oneAtATime('images', findOrBuild));

async function findOrBuild(): Promise<string> {
  const shape = createHash('sha256').update(JSON.stringify([RECIPES, process.version]));
  const home = join(CACHE, `registry-${shape.digest('hex').slice(0, 12)}`);
  if (existsSync(home)) return home;
  process.stderr.write('building images for tests\n');
  mkdirSync(CACHE, { recursive: true });
  const directory = mkdtempSync(join(CACHE, 'building-'));
  try {
    await buildAll(directory);
    // Whole or not at all.
    renameSync(join(directory, 'storage'), home);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  return home;
}

async function buildAll(directory: string): Promise<void> {
  const layout = join(directory, 'layout');
  await run('umoci', ['init', '--layout', layout]);
  await run('umoci', ['new', '--image', `${layout}:plain`]);
  await insert(`${layout}:plain`, await busyboxRoot(join(directory, 'busybox')));
  await run('umoci', ['tag', '--image', `${layout}:plain`, 'with-node']);
  await insert(`${layout}:with-node`, await nodeRoot(join(directory, 'node')));
  const [port] = await somePorts(1);
  const storage = join(directory, 'storage');
  const registry = createRegistry({ port: port!, storage, directory, isReadOnly: false });
  await registry.start();
  try {
    for (const [name, recipe] of Object.entries<Recipe>(RECIPES)) {
      const base = recipe.hasNode === true ? 'with-node' : 'plain';
      const tag = name.replace(':', '-');
      await run('umoci', [
        'config',
        '--image',
        `${layout}:${base}`,
        '--tag',
        tag,
        ...shapeOf(recipe),
      ]);
      const target = `docker://127.0.0.1:${port}/${name}`;
      await run('skopeo', ['copy', '--dest-tls-verify=false', `oci:${layout}:${tag}`, target]);
    }
  } finally {
    await registry.kill();
  }
}

const insert = (image: string, root: string): Promise<unknown> =>
  run('umoci', ['insert', '--image', image, root, '/']);

const shapeOf = ({ command, user, settings = [] }: Recipe): readonly string[] => [
  ...settings,
  '--config.env=PATH=/bin',
  ...command.map((word) => `--config.cmd=${word}`),
  ...(user === undefined ? [] : [`--config.user=${user}`]),
];

async function busyboxRoot(root: string): Promise<string> {
  for (const name of ['bin', 'etc', 'tmp', 'www/1', 'www/2']) {
    mkdirSync(join(root, name), { recursive: true });
  }
  copyFileSync(BUSYBOX, join(root, 'bin/busybox'));
  const { stdout } = await run(BUSYBOX, ['--list']);
  for (const applet of stdout.trim().split('\n')) {
    if (applet !== 'busybox') symlinkSync('busybox', join(root, 'bin', applet));
  }
  writeFileSync(join(root, 'etc/passwd'), 'root:x:0:0::/:/bin/sh\nweb:x:1234:1234::/:/bin/sh\n');
  writeFileSync(join(root, 'etc/group'), 'root:x:0:\nweb:x:1234:\n');
  for (const version of [1, 2]) {
    writeFileSync(join(root, `www/${version}/index.html`), `${version}\n`);
  }
  return root;
}

/** This Node with its libraries, and the loader's cache, which names those outside the standard directories. */
async function nodeRoot(root: string): Promise<string> {
  const { stdout } = await run('ldd', [process.execPath]);
  const libraries = [...stdout.matchAll(/(\/\S+) \(/g)].map(([, path]) => path!);
  for (const path of [...libraries, '/etc/ld.so.cache']) {
    mkdirSync(join(root, dirname(path)), { recursive: true });
    copyFileSync(path, join(root, path));
  }
  mkdirSync(join(root, 'bin'), { recursive: true });
  copyFileSync(process.execPath, join(root, 'bin/node'));
  return root;
}
