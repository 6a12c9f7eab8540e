// The npm package, built from a fresh clone and from a git URL, works on a machine that has nothing else.

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { somePorts } from '../some-ports.ts';
import { run, temporaryDirectory } from './cluster.ts';
import { startSpoken, type Spoken } from './spoken-program.ts';

/** Beside what npm adds by itself, `package.json`, the README and the licence. */
const CONTENT =
  /^(?:dist\/program|docs|examples)\/|^(?:CHANGELOG|README)\.md$|^LICENSE$|^package\.json$/;

describe('the package', function () {
  // The package is built twice, and npm installs hundreds of dependencies for that.
  this.timeout(20 * 60_000);
  let home = '';
  let clone = '';
  let remove = (): void => undefined;
  let environment: Readonly<Record<string, string>> = {};
  after(() => remove());

  /** A new, empty directory that is unrelated to the checkout. */
  function emptyDirectory(name: string): string {
    const path = join(home, name);
    mkdirSync(path);
    return path;
  }

  /** Runs a program to completion, with enough time to install and build, and returns its output. */
  async function done(program: string, words: readonly string[], cwd: string): Promise<string> {
    const { child, exited, text } = start(program, cwd, words);
    child.stdin?.end();
    assert.equal(await exited, 0, `${program} ${words.join(' ')}\n${text()}`);
    return text();
  }

  before(async () => {
    ({ path: home, remove } = temporaryDirectory());
    // Keeps this machine's npm cache and registry configuration, which do not affect what a user sees.
    const [cache = '', userconfig = ''] = await Promise.all(
      ['cache', 'userconfig'].map(async (name) => (await run('npm', ['config', 'get', name])).out),
    );
    environment = {
      HOME: emptyDirectory('home'),
      npm_config_cache: cache.trim(),
      npm_config_userconfig: userconfig.trim(),
    };
    clone = join(home, 'clone');
    await done('git', ['clone', '--quiet', `file://${resolve('.')}`, clone], home);
  });

  /** `npm install --global` into a folder that stands for a machine. Returns the path of `skein` there. */
  async function installed(name: string, what: string): Promise<string> {
    const prefix = emptyDirectory(name);
    const elsewhere = emptyDirectory(`${name}-from`);
    await done('npm', ['install', '--global', '--prefix', prefix, what], elsewhere);
    return join(prefix, 'bin', 'skein');
  }

  function start(program: string, directory: string, words: readonly string[]): Spoken {
    return startSpoken(directory, program, words, { ...process.env, ...environment });
  }

  async function stopped({ child, exited, text }: Spoken): Promise<void> {
    child.kill('SIGINT');
    assert.equal(await exited, 0, text());
  }

  it('is made by `npm pack` in a fresh clone, and gives a `skein` that runs the demo', async () => {
    const packed = emptyDirectory('packed');
    await done('npm', ['pack', '--pack-destination', packed], clone);
    const [file = ''] = readdirSync(packed);
    const listed = await done('tar', ['-tzf', file], packed);
    const files = listed.trim().split('\n');
    const stray = files.filter((path) => !CONTENT.test(path.replace('package/', '')));
    assert.deepEqual(stray, []);

    const skein = await installed('packed-machine', join(packed, file));
    const [mesh, , , api] = await somePorts(6);
    const ports = [`--mesh-port=${mesh}`, `--api-port=${api}`];
    const flight = start(skein, emptyDirectory('flight'), ['first-flight', ...ports]);
    // Its pods run under the keeper program that the package ships.
    await flight.says(/the service answers from 3 different pods/);
    await flight.says(/\n {2}skein get pods -o wide/);
    await stopped(flight);
  });

  it('is made of a git URL, and gives a `skein` that founds a cluster and joins it', async () => {
    const skein = await installed('git-machine', `git+file://${clone}`);
    const ports = await somePorts(4);
    /** Each in a directory of its own, at ports of its own. */
    function startPeer(name: string, words: readonly string[]): Spoken {
      const [mesh, api] = ports.slice(name === 'first' ? 0 : 2);
      const places = [`--mesh-listen=127.0.0.1:${mesh}`, `--api-listen=127.0.0.1:${api}`];
      const flags = [`--name=${name}`, '--data=data', '--driver=process', ...places];
      return start(skein, emptyDirectory(name), [...words, ...flags]);
    }
    const first = startPeer('first', ['up']);
    const [, kubeconfig = ''] = await first.says(/^ready .* kubeconfig=(.*)$/m);
    const said = await done(skein, ['token', 'create', '--kubeconfig', kubeconfig], home);
    // The output also explains how to use the token.
    const [token] = /^\S+\.\S+\.\S+$/m.exec(said) ?? [];
    const second = startPeer('second', ['join', `127.0.0.1:${ports[0]}`, '--token=-']);
    second.child.stdin?.end(token);
    await second.says(/^ready name=second /m);
    const peers = await done(skein, ['peers', '--kubeconfig', kubeconfig], home);
    assert.match(peers, /^second /m);
    await stopped(second);
    await stopped(first);
  });

  it('is installed by `npm run install-skein`, and outlives its clone', async () => {
    const prefix = emptyDirectory('laptop');
    const output = await done(
      'env',
      [`npm_config_prefix=${prefix}`, 'npm', 'run', 'install-skein'],
      clone,
    );
    assert.ok(output.includes(`export PATH="${prefix}/bin:$PATH"`), output);
    rmSync(clone, { recursive: true });
    assert.match(await done(join(prefix, 'bin', 'skein'), ['--version'], home), /^skein \d/);
  });
});
