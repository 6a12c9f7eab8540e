// The contexts of a federation with real peers and kubectl, and `skein --zone` through a peer that forwards it.

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clientsOrSkip } from '../clients/clients.ts';
import { run, temporaryDirectory, type Ran } from './cluster.ts';
import { createSmallZone, type SmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';

describe('two zones at one address', function () {
  let peers: SmallZone;
  let home: ReturnType<typeof temporaryDirectory>;
  let program: string;

  before(async function () {
    program = (await clientsOrSkip(this, '1.36')).kubectl;
    home = temporaryDirectory();
    peers = createSmallZone();
    await peers.start('ada', ['--zone=paris']);
    const { out } = await peers.skein('ada', ['token', 'create', '--new-zone', 'office']);
    await peers.start('bob', [], out.trim());
  });
  after(async () => {
    await peers?.end();
    home?.remove();
  });

  const kubectl = (words: readonly string[]): Promise<Ran> => {
    const KUBECONFIG = join(home.path, 'config');
    return run(program, words, { KUBECONFIG, HOME: home.path });
  };
  const skein = (words: readonly string[]): Promise<Ran> => peers.skein('ada', words);

  it('have a context each, and rights where somebody has given them', async () => {
    const printed = await eventually(
      () => skein(['kubeconfig']),
      ({ out }) => out.includes('name: all@office'),
    );
    writeFileSync(join(home.path, 'config'), printed.out, { mode: 0o600 });
    assert.equal((await kubectl(['config', 'current-context'])).out, 'paris\n');
    assert.match((await kubectl(['get', 'nodes'])).out, /^ada /m);
    const servers = new Set([...printed.out.matchAll(/server: (.*)/g)].map(([, url]) => url));
    assert.deepEqual([...servers], [peers.apiOf('bob'), peers.apiOf('ada')]);

    const there = ['--context', 'office', 'get', 'nodes'];
    const refused = await eventually(
      () => kubectl(there),
      ({ err }) => err.includes('Forbidden'),
    );
    const [, user] = /User "(zone:paris:[^"]+)" cannot list/.exec(refused.err) ?? [];
    assert.ok(user !== undefined, refused.err);
    const bind = ['create', 'clusterrolebinding', 'paris', '--clusterrole=cluster-admin'];
    const bound = await peers.skein('bob', [...bind, '--user', user]);
    assert.equal(bound.code, 0, bound.err);
    assert.match((await kubectl(there)).out, /^bob /m);
  });

  it('answer skein with --zone, one or all', async () => {
    const there = await skein(['get', 'nodes', '--zone', 'office']);
    assert.match(there.out, /^bob /m, there.err);
    const all = await skein(['get', 'nodes', '--zone', 'all']);
    assert.match(all.out, /^ZONE +NAME .*\noffice +bob .*\nparis +ada /, all.err);
    const made = await skein([
      'create',
      'configmap',
      'note',
      '--zone=office',
      '--from-literal=a=b',
    ]);
    assert.equal(made.code, 0, made.err);
    assert.equal((await skein(['get', 'configmap', 'note'])).code, 1);
    const found = await skein(['get', 'configmap', 'note', '--zone', 'all', '-o', 'json']);
    assert.match(found.out, /"skein.dev\/zone": "office"/, found.err);
    const unknown = await skein(['get', 'nodes', '--zone', 'lyon']);
    assert.match(unknown.err, /There is no zone "lyon"/);
    assert.match(
      (await skein(['scale', 'deploy/x', '--replicas=1', '--zone=all'])).err,
      /supports only one zone/,
    );
  });

  it('take writes of a spread namespace at either, and lead to its Service from both', async () => {
    const spread = await skein(['spread', 'shop']);
    assert.equal(spread.code, 0, spread.err);
    const applied = await eventually(
      () => peers.skein('bob', ['apply', '-n', 'shop', '-f', 'examples/hello.yaml']),
      ({ code }) => code === 0,
    );
    assert.match(applied.out, /service\/hello created/);
    const scale = ['scale', '-n', 'shop', 'deploy/hello', '--replicas', '1'];
    assert.equal((await peers.skein('bob', scale)).code, 0);
    const said = (name: string) => async (): Promise<string> => {
      const { fronts } = await peers.status(name);
      const { address } = fronts.find(({ namespace }) => namespace === 'shop')!;
      return (await fetch(`http://${address}/`)).text();
    };
    // The only pod runs in one of the two zones.
    const pods = await eventually(
      async () => (await skein(['get', 'pods', '-n', 'shop', '--zone=all', '-o', 'name'])).out,
      (out) => out.trim().split('\n').length === 1 && out !== '',
    );
    const [, pod] = pods.trim().split('/');
    for (const name of ['ada', 'bob']) {
      await eventually(said(name), (text) => text.startsWith(`Hello from ${pod} on `));
    }
    const found = await skein(['get', 'pods', '-n', 'shop', '--zone=all', '-o', 'json']);
    const [, zone] = /"skein.dev\/zone": "(\w+)"/.exec(found.out)!;
    const words = ['exec', '-n', 'shop', pod!, '--zone', zone!, '--', 'node', '-p', '6*7'];
    assert.equal((await skein(words)).out, '42\n');
    // One of these peers is not in the pod's zone.
    const inPod = ['exec', '-n', 'shop', 'deploy/hello', '--', 'node', '-p', '6*7'];
    for (const name of ['ada', 'bob']) assert.equal((await peers.skein(name, inPod)).out, '42\n');
    for (const context of ['all', 'all@office']) {
      const ran = await kubectl(['--context', context, ...inPod]);
      assert.equal(ran.out, '42\n', ran.err);
    }
  });

  it('still have a context for each peer when that is asked for', async () => {
    const { out } = await skein(['kubeconfig', '--peers']);
    assert.match(out, /^current-context: ada$/m);
    assert.doesNotMatch(out, /tls-server-name/);
  });

  it('tell which of them is silent', async () => {
    await peers.kill('bob');
    const all = await eventually(
      () => skein(['get', 'nodes', '--zone', 'all']),
      ({ err }) => err.includes('Zone office has been unreachable since'),
    );
    assert.match(all.out, /^paris +ada /m);
    assert.equal(all.code, 3);
    assert.equal((await skein(['get', 'nodes', '--zone', 'office'])).code, 3);
    const refused = await skein([
      'create',
      'configmap',
      'note',
      '-n',
      'shop',
      '--from-literal=a=b',
    ]);
    assert.equal(refused.code, 0, refused.err);
    // Only the peer can stop the pod that it left running.
    await peers.start('bob');
  });

  it('come back from their backups as one zone, which owns what it had mirrored', async () => {
    const folder = join(home.path, 'backups');
    mkdirSync(folder);
    writeFileSync(join(home.path, 'passphrase'), 'a passphrase for tests');
    const passphrase = `--passphrase-file=${join(home.path, 'passphrase')}`;
    await eventually(
      () => skein(['backup', 'schedule', folder, '--volumes', passphrase]),
      ({ err }) => err.includes('Zone office shares a namespace'),
    );
    for (const name of ['ada', 'bob']) {
      await eventually(
        () => peers.skein(name, ['backup', 'schedule']),
        ({ out }) => /^Last: /m.test(out),
      );
      await peers.stop(name);
    }
    await peers.start('eve', [
      `--restore=${folder}`,
      '--all-zones',
      '--zone=office',
      '--yes',
      passphrase,
    ]);
    for (const words of ['scale deploy/hello --replicas=2', 'rollout status deploy/hello']) {
      const { code, err } = await peers.skein('eve', [...words.split(' '), '-n', 'shop']);
      assert.equal(code, 0, err);
    }
    assert.doesNotMatch((await peers.skein('eve', ['zones'])).out, /paris/);
  });
});
