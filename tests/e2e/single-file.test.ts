// `npm run package`: one executable that needs no Node, and takes over the pods of a peer that ran under Node.

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { PROGRAM } from '../program.ts';
import { needsLinux, skipBecause } from '../skip-because.ts';
import { somePorts } from '../some-ports.ts';
import { run, temporaryDirectory } from './cluster.ts';
import { currentArchive } from './released-build.ts';
import { startSpoken, type Spoken } from './spoken-program.ts';
import { eventually } from '../until.ts';

/** Runs its arguments where /usr/bin has all that this machine has there, but for `node`. */
const WITHOUT_NODE = `
set -e
mkdir "$0"
mount -t tmpfs none "$0"
mkdir "$0/changed" "$0/work"
mount -t overlay -o "lowerdir=/usr/bin,upperdir=$0/changed,workdir=$0/work" none /usr/bin
rm -f /usr/bin/node
! command -v node
exec "$@"`;

describe('the single executable', function () {
  this.timeout(20 * 60_000);
  const executable = resolve(`dist/release/skein-linux-${process.arch}`);
  let archive = '';
  let directory = '';
  let remove = (): void => undefined;
  after(() => remove());

  before(async function () {
    needsLinux(this);
    archive = await currentArchive();
    ({ path: directory, remove } = temporaryDirectory());
  });

  it('needs only the shared libraries of a minimal Debian', async () => {
    const { out } = await run('ldd', [executable]);
    const names = [...out.matchAll(/^\s*(\S+?)\.so\S* =>/gm)].map(([, name]) => name!);
    const minimal = new Set([
      'libc',
      'libm',
      'libdl',
      'libpthread',
      'librt',
      'libgcc_s',
      'libstdc++',
    ]);
    assert.ok(names.includes('libc'), out);
    assert.deepEqual(
      names.filter((name) => !minimal.has(name)),
      [],
    );
  });

  it("allocates and frees V8's table entries without libatomic, on several threads", async () => {
    const churn = `
      const bytes = Buffer.from('0061736d010000000105016000017f03020100070501016600000a06010400412a0b', 'hex');
      let sum = 0;
      for (let round = 0; round < 2000; round++)
        sum += new WebAssembly.Instance(new WebAssembly.Module(bytes)).exports.f() - new Function('return 41 + 0 * ' + round)();
      console.log(sum, require('node:fs').readFileSync('/proc/self/maps', 'utf8').includes('libatomic'));`;
    const code = `for (const _ of [1, 2, 3]) new (require('node:worker_threads').Worker)(${JSON.stringify(churn)}, { eval: true });`;
    const { out, err } = await run(executable, ['bin/node', '-e', code]);
    assert.equal(out, '2000 false\n'.repeat(3), err);
  });

  it('is not made of a Node that needs another library', async () => {
    // Bash stands in for that Node: it needs libtinfo.
    const code = `
      import { readFileSync } from 'node:fs';
      import { extraLibraries } from './scripts/shared-libraries.mjs';
      console.log(extraLibraries(readFileSync('/bin/bash')).join());`;
    const { out, err } = await run(process.execPath, ['--input-type=module', '--eval', code]);
    assert.match(out, /^libtinfo\.so\.\d+\n$/, err);
  });

  it('starts from the code cache that its first start has written', async () => {
    const code = `
      const [, file] = process.argv;
      require('node:fs').writeFileSync(file, require('node:sea').getAsset('dist/program/scripts.js', 'utf8'));
      const { scripts } = require(file);
      scripts.exportsOf('skein');
      console.log(scripts.loaded.get('skein').isFromCache);`;
    const words = ['bin/node', '-e', code, join(directory, 'scripts.mjs')];
    for (const expected of ['false\n', 'true\n']) {
      const { out, err } = await run(executable, words, { XDG_CACHE_HOME: directory });
      assert.equal(out, expected, err);
    }
  });

  it('serves every file of the dashboard, also those that the page loads on demand', async () => {
    const [mesh, api] = await somePorts(2);
    const ports = [`--mesh-listen=127.0.0.1:${mesh}`, `--api-listen=127.0.0.1:${api}`];
    const words = ['up', '--name=pages', '--data=pages', '--driver=process', ...ports];
    const peer = startSpoken(directory, executable, words);
    try {
      await peer.says(/^ready /m);
      const folder = 'dist/program/dashboard';
      for (const name of readdirSync(folder).filter((one) => one !== 'page.html')) {
        const { out } = await run('curl', ['-sk', `https://127.0.0.1:${api}/ui/${name}`]);
        assert.ok(out === readFileSync(join(folder, name), 'utf8'), name);
      }
    } finally {
      peer.child.kill('SIGTERM');
      await peer.exited;
    }
  });

  it('comes with documentation whose links stay inside the archive', async () => {
    const unpacked = join(directory, 'unpacked');
    mkdirSync(unpacked);
    await run('tar', ['-xzf', archive, '-C', unpacked, '--strip-components=1']);
    const targets = readdirSync(unpacked, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.md'))
      .flatMap((page) =>
        [...readFileSync(join(unpacked, page), 'utf8').matchAll(/\]\((?![a-z]+:)([^)#\s]+)/g)].map(
          ([, target]) => join(dirname(page), target!),
        ),
      );
    assert.ok(targets.includes('CHANGELOG.md'));
    assert.deepEqual(
      targets.filter((path) => !existsSync(join(unpacked, path))),
      [],
    );
  });

  it('runs the demo on a machine without Node', async function () {
    const isRoot = process.getuid?.() === 0;
    skipBecause(this, 'machine without Node', isRoot ? undefined : 'only root can take it away');
    const [mesh, , , api] = await somePorts(6);
    const hidden = ['--mount', 'sh', '-c', WITHOUT_NODE, join(directory, 'layer')];
    const words = ['first-flight', `--mesh-port=${mesh}`, `--api-port=${api}`];
    const flight = startSpoken(directory, 'unshare', [...hidden, executable, ...words]);
    await flight.says(/the service answers from 3 different pods/);
    flight.child.kill('SIGINT');
    assert.equal(await flight.exited, 0, flight.text());
  });

  it('has a Node inside which runs the program from its folder as well', async () => {
    const [mesh, , , api] = await somePorts(6);
    const words = ['first-flight', `--mesh-port=${mesh}`, `--api-port=${api}`];
    const home = join(directory, 'folder');
    mkdirSync(home);
    const flight = startSpoken(home, process.execPath, [PROGRAM, ...words]);
    await flight.says(/the service answers from 3 different pods/);
    flight.child.kill('SIGINT');
    assert.equal(await flight.exited, 0, flight.text());
  });

  it('takes over pods that a peer under Node started, and gives them back', async () => {
    const home = join(directory, 'peer');
    mkdirSync(home);
    const [mesh, api] = await somePorts(2);
    const kubeconfig = join(home, 'data', 'kubeconfig');
    const words = ['up', '--name=one', '--data=data', '--driver=process'];
    const ports = [`--mesh-listen=127.0.0.1:${mesh}`, `--api-listen=127.0.0.1:${api}`];

    /** Runs a peer for as long as `work` takes. */
    async function during(program: readonly string[], work: () => Promise<void>): Promise<void> {
      const [command = '', ...first] = program;
      const peer: Spoken = startSpoken(home, command, [...first, ...words, ...ports]);
      await peer.says(/^ready /m);
      try {
        await work();
      } finally {
        peer.child.kill('SIGTERM');
      }
      assert.equal(await peer.exited, 0, peer.text());
    }
    async function asked(...line: readonly string[]): Promise<string> {
      const { code, out, err } = await run(executable, ['--kubeconfig', kubeconfig, ...line]);
      assert.equal(code, 0, err);
      return out;
    }
    /** Starts a pod and returns the id of its process. */
    async function started(name: string): Promise<number> {
      // As in every manifest, `$$` stands for one `$`.
      const sleep = ['sh', '-c', 'echo $$$$; exec sleep 3600'];
      await asked('run', name, '--image=none', '--command', '--', ...sleep);
      await asked('wait', `pod/${name}`, '--for=condition=Ready');
      return Number(
        await eventually(
          () => asked('logs', name),
          (text) => text !== '',
        ),
      );
    }
    /** Stops a pod, and checks that it is still the original process and not a new one. */
    async function ended(name: string, pid: number): Promise<void> {
      assert.doesNotThrow(() => process.kill(pid, 0), `the process of ${name} runs`);
      assert.equal(Number(await asked('logs', name)), pid, 'and is that of the pod');
      await asked('delete', 'pod', name, '--grace-period=1');
      assert.throws(() => process.kill(pid, 0), `the process of ${name} ended`);
    }

    const underNode = [process.execPath, PROGRAM];
    const pids: number[] = [];
    await during(underNode, async () => void pids.push(await started('a')));
    await during([executable], async () => {
      await ended('a', pids[0]!);
      pids.push(await started('b'));
    });
    await during(underNode, () => ended('b', pids[1]!));
  });
});
