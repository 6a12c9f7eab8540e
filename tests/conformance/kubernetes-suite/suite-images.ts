// Stand-ins for the images that Kubernetes' cases ask for, made of the suite's own programs and this machine's.

import { execFile } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { createRegistry } from '../../containerd/image-registry.ts';
import { somePorts } from '../../some-ports.ts';

const run = promisify(execFile);

/** What the images take from this machine. */
export const IMAGE_PACKAGES = [
  { name: 'bind9-dnsutils', holds: '/usr/bin/dig' },
  { name: 'curl', holds: '/usr/bin/curl' },
  { name: 'etcd-server', holds: '/usr/bin/etcd' },
  { name: 'netcat-openbsd', holds: '/usr/bin/nc.openbsd' },
  { name: 'wget', holds: '/usr/bin/wget' },
];

/** Each fills a directory; `home` has what was built of the suite. */
const LAYERS = {
  busybox: writeBusybox,
  tools: writeTools,
  kitten: (root, home) => {
    cpSync(join(home, 'kitten/html'), root, { recursive: true });
    // The case of image volumes looks for the system that the original is built on.
    write(root, 'etc/os-release', 'NAME="In place of Alpine Linux"\n');
  },
  nautilus: (root, home) => cpSync(join(home, 'nautilus/html'), root, { recursive: true }),
  page: (root) => write(root, 'usr/share/nginx/html/index.html', '<h1>It works</h1>\n'),
  setuid: (root, home) => {
    copy(join(home, 'nonewprivs'), root, 'usr/local/bin/nnp');
    chmodSync(join(root, 'usr/local/bin/nnp'), 0o4755);
  },
  apiserver: (root, home) => copy(join(home, 'sample-apiserver'), root, 'sample-apiserver'),
  strayPackets: (root, home) => copy(join(home, 'regression-issue-74839'), root, 'server'),
  conntrack: (root) => copyLinked('/usr/sbin/conntrack', root, 'usr/sbin/conntrack'),
  etcd: (root) => copyLinked('/usr/bin/etcd', root, 'usr/local/bin/etcd'),
} satisfies Record<string, (root: string, home: string) => unknown>;

interface Recipe {
  readonly names: readonly string[];
  readonly layers: readonly (keyof typeof LAYERS)[];
  readonly entrypoint?: string;
  readonly command?: readonly string[];
  readonly user?: string;
}

const untilTold = (program: string): string[] => ['sh', '-c', `trap exit TERM; ${program} & wait`];
const agnhost = (command: string, ...layers: Recipe['layers']): Omit<Recipe, 'names'> => ({
  layers: ['busybox', 'tools', ...layers],
  entrypoint: '/agnhost',
  command: [command],
});

/** The names are those of test/utils/image/manifest.go in Kubernetes' module. */
const RECIPES: readonly Recipe[] = [
  { names: ['agnhost:2.66.1', 'agnhost:2.55'], ...agnhost('pause') },
  { names: ['kitten:1.8'], ...agnhost('test-webserver', 'kitten') },
  { names: ['nautilus:1.8'], ...agnhost('test-webserver', 'nautilus') },
  { names: ['glibc-dns-testing:2.1.1'], layers: ['busybox', 'tools'], command: ['sh'] },
  { names: ['busybox:1.37.0-2'], layers: ['busybox'], command: ['sh'] },
  {
    names: ['nginx:1.27.0-2', 'nginx:1.28.0-2'],
    layers: ['busybox', 'page'],
    command: untilTold('httpd -f -h /usr/share/nginx/html'),
  },
  { names: ['nonewprivs:1.4'], layers: ['busybox', 'setuid'], command: ['nnp'] },
  { names: ['nonroot:1.5'], layers: ['busybox'], command: ['sh'], user: '1234' },
  { names: ['pause:3.10.2'], layers: ['busybox'], command: untilTold('sleep inf'), user: '65535' },
  {
    names: ['sample-apiserver:1.29.2'],
    layers: ['busybox', 'apiserver'],
    entrypoint: '/sample-apiserver',
  },
  { names: ['regression-issue-74839:1.5'], layers: ['strayPackets'], entrypoint: '/server' },
  { names: ['distroless-iptables:v0.9.9'], layers: ['busybox', 'conntrack'], command: ['sh'] },
  { names: ['etcd:3.7.0-0'], layers: ['busybox', 'etcd'], command: ['etcd'] },
];

/** The storage of a registry that holds them all, in `home`. Built once. */
export async function suiteImages(home: string): Promise<string> {
  const storage = join(home, 'images');
  if (existsSync(storage)) return storage;
  const directory = mkdtempSync(join(home, 'building-'));
  const [port] = await somePorts(1);
  const built = join(directory, 'storage');
  const registry = createRegistry({ port: port!, storage: built, directory, isReadOnly: false });
  try {
    await registry.start();
    const layout = join(directory, 'layout');
    await run('umoci', ['init', '--layout', layout]);
    await run('umoci', ['new', '--image', `${layout}:of`]);
    for (const [name, fill] of Object.entries(LAYERS)) await fill(join(directory, name), home);
    for (const recipe of RECIPES) await push(directory, recipe, `127.0.0.1:${port}`);
    renameSync(built, storage);
  } finally {
    await registry.kill();
    rmSync(directory, { recursive: true, force: true });
  }
  return storage;
}

async function push(directory: string, recipe: Recipe, registry: string): Promise<void> {
  const { names, layers, entrypoint, command = [], user } = recipe;
  const layout = join(directory, 'layout');
  // Images that begin with the same layers share them, so an engine unpacks each once.
  let tag = 'of';
  for (const layer of layers) {
    const below = `${layout}:${tag}`;
    tag += `-${layer}`;
    if (readFileSync(join(layout, 'index.json'), 'utf8').includes(`"${tag}"`)) continue;
    await run('umoci', ['insert', '--image', below, '--tag', tag, join(directory, layer), '/']);
  }
  await run('umoci', [
    'config',
    `--image=${layout}:${tag}`,
    '--tag=next',
    '--config.env=PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    ...(entrypoint === undefined ? [] : [`--config.entrypoint=${entrypoint}`]),
    ...command.map((word) => `--config.cmd=${word}`),
    ...(user === undefined ? [] : [`--config.user=${user}`]),
  ]);
  for (const name of names) {
    const target = `docker://${registry}/${name}`;
    await run('skopeo', ['copy', '--dest-tls-verify=false', `oci:${layout}:next`, target]);
  }
}

/** The shell of Debian's busybox drops variables with names such as `data-1`, which cases look for. Bash keeps them. */
const SHELL = `#!/usr/bin/bash
[ "$*" = '-c env' ] && exec env
exec -a /bin/sh /bin/busybox "$@"
`;

async function writeBusybox(root: string): Promise<void> {
  await copyLinked('/usr/bin/busybox', root, 'bin/busybox');
  const { stdout } = await run('/usr/bin/busybox', ['--list']);
  for (const applet of stdout.trim().split('\n')) {
    if (applet !== 'busybox' && applet !== 'sh') symlinkSync('busybox', join(root, 'bin', applet));
  }
  await copyLinked('/usr/bin/bash', root, 'usr/bin/bash');
  write(root, 'bin/sh', SHELL);
  chmodSync(join(root, 'bin/sh'), 0o755);
  write(root, 'etc/passwd', 'root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n');
  write(root, 'etc/group', 'root:x:0:\nnobody:x:65534:\n');
  for (const name of ['tmp', 'var', 'root']) mkdirSync(join(root, name));
  chmodSync(join(root, 'tmp'), 0o1777);
}

async function writeTools(root: string, home: string): Promise<void> {
  for (const name of [
    'curl',
    'dig',
    'getent',
    'ip',
    'nsenter',
    'nslookup',
    'printenv',
    'ss',
    'timeout',
    'wget',
  ]) {
    await copyLinked(`/usr/bin/${name}`, root, `usr/bin/${name}`);
  }
  await copyLinked('/usr/bin/nc.openbsd', root, 'usr/bin/nc');
  copy(join(home, 'agnhost'), root, 'agnhost');
  symlinkSync('agnhost', join(root, 'agnhost-2'));
  for (const name of ['localhost.crt', 'localhost.key'])
    copy(join(home, 'porter', name), root, name);
  for (const name of ['bin', 'uploads']) mkdirSync(join(root, name));
  // The shell of busybox would prefer its own programs to these.
  for (const name of ['sh', 'bash']) symlinkSync('/usr/bin/bash', join(root, 'bin', name));
  write(
    root,
    'etc/passwd',
    'root:x:0:0::/:/bin/sh\nuser-defined-in-image:x:1000:1000::/:/bin/sh\n',
  );
  write(root, 'etc/group', 'root:x:0:\ngroup-defined-in-image:x:50000:user-defined-in-image\n');
}

function write(root: string, path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), content);
}

function copy(from: string, root: string, path: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  copyFileSync(from, join(root, path));
}

/** A program with its libraries, and the loader's cache, which names those outside the standard directories. */
async function copyLinked(from: string, root: string, path: string): Promise<void> {
  copy(from, root, path);
  // It fails for a program that needs none.
  const { stdout } = await run('ldd', [from]).catch(() => ({ stdout: '' }));
  for (const [, library] of stdout.matchAll(/(\/\S+) \(/g)) copy(library!, root, library!);
  copy('/etc/ld.so.cache', root, '/etc/ld.so.cache');
}
