// Which data directories a peer opens, and which it refuses.

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HostedPeer } from '../../../actors/index.ts';
import { checkDataDirectory } from '../../../actors/peer/host/data-check.ts';
import { dataPaths } from '../../../actors/peer/host/host-data.ts';
import { prepare } from '../../../actors/peer/host/host-preparation.ts';
import { skein } from '../../e2e/cluster.ts';
import { useHostedPeers } from './hosted-peers.ts';

describe('a peer that opens its data directory', () => {
  const { root, optionsOf, start, refused } = useHostedPeers();
  let founder: HostedPeer;

  before(async () => {
    founder = await start('ada');
  });

  it('refuses the directory of a member that has lost a file, and opens it once the file is back', async () => {
    const first = await start('kim');
    await first.stop();
    for (const file of ['identity.json', 'membership.json', 'log']) {
      const path = join(root, 'kim', file);
      renameSync(path, join(root, file));
      const { code, details } = await refused({}, 'kim');
      assert.deepEqual([code, details['path'], existsSync(path)], ['corrupt', path, false]);
      renameSync(join(root, file), path);
    }
    assert.equal((await start('kim')).peerId, first.peerId);
  });

  it('refuses a directory with the identity or the membership of another peer', async () => {
    await (await start('noa')).stop();
    for (const file of ['identity.json', 'membership.json']) {
      const path = join(root, 'noa', file);
      const own = readFileSync(path);
      writeFileSync(path, readFileSync(join(root, 'ada', file)));
      const { code, details } = await refused({}, 'noa');
      assert.deepEqual([code, details['path']], ['corrupt', join(root, 'noa', 'identity.json')]);
      writeFileSync(path, own);
    }
    await start('noa');
  });

  it('does not guess the driver of a member that has used an engine, but chooses one at a first start', async () => {
    const paths = dataPaths(join(root, 'eva'));
    // Removing the pods of an earlier peer leaves this directory.
    mkdirSync(paths.engine, { recursive: true });
    await checkDataDirectory({ dataDirectory: join(root, 'eva') });
    await (await start('eva')).stop();
    rmSync(paths.drivers);
    await assert.rejects(checkDataDirectory({ dataDirectory: join(root, 'eva') }), {
      code: 'corrupt',
      details: { path: paths.drivers },
    });
    await start('eva', { drivers: ['process'] });
  });

  it('continues a first start that was interrupted before or after its membership was written', async () => {
    for (const name of ['max', 'mia']) {
      const { identity, paths, unlock } = await prepare(optionsOf(name));
      await unlock();
      if (name === 'max') rmSync(paths.credentials);
      assert.equal((await start(name)).peerId, identity.peer);
    }
  });

  it('restores again after a restore that was interrupted before its membership was written', async () => {
    const [file, passphrase] = [join(root, 'cluster.backup'), 'a passphrase for tests'];
    const words = ['backup', file, '--passphrase-file=-', `--kubeconfig=${founder.kubeconfig}`];
    const made = await skein(words, {}, passphrase);
    assert.equal(made.code, 0, made.err);
    const restore = { file, passphrase };
    await (await prepare(optionsOf('lea', { restore }))).unlock();
    const path = join(root, 'lea', 'membership.json');
    rmSync(path);
    assert.equal((await refused({}, 'lea')).details['path'], path, 'it founds no other cluster');
    const lea = await start('lea', { restore });
    const read = await skein(['get', 'namespace', 'default', `--kubeconfig=${lea.kubeconfig}`]);
    assert.equal(read.code, 0, read.err);
  });
});
