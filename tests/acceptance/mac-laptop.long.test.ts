// A laptop that has only Node, npm and ssh, reports macOS on arm64, and cannot run what it downloads or writes. It
// upgrades a machine of 0.5.0 and adds another, without an archive.

import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { NODE_VERSION } from '../../cli/machines/executable/linux-node.ts';
import { digestOf } from '../../cli/machines/releases.ts';
import { releasedArchive } from '../e2e/released-build.ts';
import { useSite } from './site-fixture.ts';
import { serve } from './site.ts';

const REGISTRY = '127.0.0.1:4873';
const NODE_PACKAGE = `node-linux-${process.arch}`;
const TARBALL = `${NODE_PACKAGE}-${NODE_VERSION}.tgz`;

const AS_MAC = `Object.defineProperties(process, { platform: { value: 'darwin' }, arch: { value: 'arm64' } });`;
const NPM_SETTINGS = `export npm_config_registry=http://${REGISTRY}/ npm_config_fetch_retries=0 npm_config_noproxy=127.0.0.1
export npm_config_cache="$HOME/.npm" npm_config_prefix="$HOME/npm"`;

/** Runs its arguments where nothing in the home and temporary directories is executable, but for the `ssh` wrapper. */
const WITHOUT_EXEC = `#!/bin/sh
exec unshare --mount sh -ec '
  mount --bind "$HOME" "$HOME"; mount -o remount,bind,noexec "$HOME"
  mount --bind "$HOME/bin" "$HOME/bin"; mount -o remount,bind,exec "$HOME/bin"
  cd "$HOME"; mkdir -p tmp; export TMPDIR="$HOME/tmp"; exec "$@"' sh "$@"
`;
const SKEIN = `#!/bin/sh
${NPM_SETTINGS}
exec without-exec ${process.execPath} --require "$HOME/as-mac.cjs" "$HOME/npm/bin/skein" "$@"
`;

describe('a Mac without archives', function () {
  const site = useSite(this, ['m1', 'm2'], {
    hasSsh: true,
    moreFiles: async () => [await releasedArchive('0.5.0')],
  });
  this.bail(true);
  const onLaptop = async (script: string, expectedCode = 0): Promise<string> => {
    const { code, output } = await site().onLaptop(script);
    if (process.env['SKEIN_TRANSCRIPT'] === '1') process.stdout.write(`$ ${script}\n${output}`);
    assert.equal(code, expectedCode, `${script}\n${output}`);
    return output;
  };
  const at = (path: string): string => join(site().laptopHome, path);
  const mainPid = (): Promise<string> =>
    site().machine('m1').run('systemctl show --property=MainPID skein');

  /** The machine has the bytes that `npm run package` makes. */
  async function assertInstalled(name: string): Promise<void> {
    const [hash] = (await site().machine(name).run('sha256sum /usr/local/bin/skein')).split(' ');
    const packaged = readFileSync(`dist/release/skein-linux-${process.arch}`);
    assert.equal(`sha256:${hash}`, digestOf(packaged));
  }

  before(async () => {
    writeFileSync(at('as-mac.cjs'), AS_MAC);
    writeFileSync(at('bin/without-exec'), WITHOUT_EXEC, { mode: 0o755 });
    await onLaptop(`${NPM_SETTINGS}\n${process.execPath} ${resolve('scripts/install.mjs')}`);
    writeFileSync(at('bin/skein'), SKEIN, { mode: 0o755 });
    await onLaptop('cp /bin/true .; without-exec ./true', 126);

    const m1 = site().machine('m1');
    await m1.run('tar -xzf skein-0.5.0-*.tar.gz --strip-components=1; ./skein install');
    const [link] = /^https:\S+$/m.exec(await m1.run('skein user invite anna --role admin'))!;
    await onLaptop(`skein login '${link}'`);
  });

  it('changes nothing without the registry, and names --archive', async () => {
    const before = await mainPid();
    const output = await onLaptop('skein upgrade apply', 1);
    assert.match(output, /ECONNREFUSED[^]*Nothing was changed\..* with --archive/);
    assert.equal(await mainPid(), before);
  });

  it('upgrades a machine of 0.5.0', async () => {
    const dist = { tarball: `http://${REGISTRY}/${TARBALL}` };
    const versions = { [NODE_VERSION]: { name: NODE_PACKAGE, version: NODE_VERSION, dist } };
    mkdirSync(at('npm-registry'));
    writeFileSync(
      at(`npm-registry/${NODE_PACKAGE}`),
      JSON.stringify({ name: NODE_PACKAGE, versions }),
    );
    copyFileSync(`node_modules/.cache/node/${TARBALL}`, at(`npm-registry/${TARBALL}`));
    const server = `echo ready; exec busybox httpd -f -p ${REGISTRY} -h ${at('npm-registry')}`;
    await site().startService(serve(site().laptopNetwork, server, 'ready', at('npm.log')));

    assert.match(await onLaptop('skein upgrade apply'), /^Downloading Node [^]*^m1: done$/m);
    await assertInstalled('m1');
  });

  it('restarts nothing when the upgrade is repeated, and needs no registry any more', async () => {
    const before = await mainPid();
    await onLaptop('rm -r npm-registry/* .npm');
    assert.doesNotMatch(await onLaptop('skein upgrade apply'), /Downloading|installing/);
    assert.equal(await mainPid(), before);
  });

  it('adds a machine', async () => {
    await onLaptop('skein machines add root@m2');
    await assertInstalled('m2');
    await onLaptop('skein wait node/m2 --for condition=Ready');
  });

  it('leaves one code cache on the machine, which its peer and its commands share', async () => {
    const m2 = site().machine('m2');
    const list = 'stat -c "%n %i" /var/cache/skein/code/skein.*';
    const before = await m2.run(list);
    assert.match(before, /^\S+ \d+\n$/);
    await m2.run('skein install');
    assert.equal(await m2.run(list), before);
  });

  it('leaves no cache after a purge', async () => {
    await site().machine('m2').run('skein uninstall --purge --yes; test ! -e /var/cache/skein');
  });
});
