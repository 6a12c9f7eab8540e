// Which kubeconfig is chosen, and which of its peers.

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { CommandFailure } from '../../../../cli/shell/failure.ts';
import type { Kubeconfig, PeerAccess } from '../../../../cli/client/kubeconfig/kubeconfig.ts';
import {
  chooseKubeconfig,
  chooseKubeconfigs,
  choosePeers,
  kubeconfigPaths,
  precedenceNote,
  readKubeconfig,
  readKubeconfigs,
  serverOf,
} from '../../../../cli/client/kubeconfig/kubeconfig.ts';
import { withCredentials } from '../../../../cli/client/kubeconfig/credential-program.ts';
import { kubeconfigText } from '../../../../cli/client/kubeconfig/kubeconfig-text.ts';

const peer = (name: string, authority: string): PeerAccess => ({
  name,
  server: `https://${name}.test:6443`,
  authority,
  certificate: 'CERTIFICATE',
  key: 'KEY',
  skipVerification: false,
  namespace: 'default',
});

describe('the kubeconfig', () => {
  let directory: string;
  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-kubeconfig-'));
  });
  after(() => rmSync(directory, { recursive: true, force: true }));

  const put = (path: string, text = 'x'): string => {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return path;
  };

  it('is the first existing file in the search order', () => {
    const surroundings = {
      environment: { KUBECONFIG: join(directory, 'variable') },
      directory: join(directory, 'here'),
      home: join(directory, 'home'),
      isRoot: false,
    };
    const places = kubeconfigPaths(surroundings);
    assert.deepEqual(places, [
      join(directory, 'here/.skein/kubeconfig'),
      join(directory, 'home/.skein/kubeconfig'),
      join(directory, 'variable'),
      join(directory, 'home/.local/share/skein/kubeconfig'),
      join(directory, 'home/.kube/config'),
    ]);
    for (const path of places.toReversed()) {
      put(path);
      assert.equal(chooseKubeconfig(undefined, surroundings), path);
    }
    const named = put(join(directory, 'named'));
    const environment = { SKEIN_KUBECONFIG: named };
    assert.equal(chooseKubeconfig(undefined, { ...surroundings, environment }), named);
    const flag = put(join(directory, 'here/flag'));
    assert.equal(chooseKubeconfig('flag', { ...surroundings, environment }), flag);
  });

  it('is not replaced by another when the named one is missing', () => {
    const surroundings = { environment: {}, directory, home: directory, isRoot: false };
    put(join(directory, '.skein/kubeconfig'));
    assert.throws(
      () => chooseKubeconfig('missing', surroundings),
      /--kubeconfig is set to .*missing, which does not exist/,
    );
    const environment = { SKEIN_KUBECONFIG: 'gone' };
    assert.throws(
      () => chooseKubeconfig(undefined, { ...surroundings, environment }),
      /SKEIN_KUBECONFIG is set to .*gone/,
    );
  });

  const configText = (server: string, user: object = {}, cluster: object = {}): string =>
    JSON.stringify({
      'current-context': 'c',
      contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
      clusters: [{ name: 'c', cluster: { server, ...cluster } }],
      users: [{ name: 'u', user }],
    });
  const surroundingsIn = (name: string, environment: Record<string, string> = {}) => ({
    environment,
    directory: join(directory, name, 'project'),
    home: join(directory, name, 'home'),
    isRoot: false,
  });

  it('of the current folder is refused if it could run a program or reach another machine', () => {
    const surroundings = surroundingsIn('cloned');
    put(join(surroundings.home, '.skein/kubeconfig'), configText('https://own.test'));
    const path = join(surroundings.directory, '.skein/kubeconfig');
    const local = 'https://127.0.0.1:6443';
    for (const text of [
      configText(local, { exec: { command: 'touch' } }),
      configText(local, { 'auth-provider': { name: 'oidc' } }),
      configText(local, { tokenFile: '/etc/passwd' }),
      configText(local, {}, { 'proxy-url': 'http://other.test' }),
      ...['192.0.2.1', '127.0.0.1.other.test', '127.0.0.1@other.test', '[2001:db8::1]', ''].map(
        (host) => configText(`https://${host}`),
      ),
    ]) {
      put(path, text);
      assert.throws(() => chooseKubeconfig(undefined, surroundings), { exitCode: 1 }, text);
      assert.equal(chooseKubeconfig(path, surroundings), path);
      const named = { ...surroundings, environment: { KUBECONFIG: path } };
      assert.equal(chooseKubeconfig(undefined, named), path);
      const atHome = { ...surroundings, home: surroundings.directory };
      assert.equal(chooseKubeconfig(undefined, atHome), path);
    }
    for (const host of ['127.0.0.1', '127.9.8.7:1', 'localhost', '[::1]:6443']) {
      put(path, configText(`https://${host}`));
      assert.equal(chooseKubeconfig(undefined, surroundings), path);
    }
  });

  it('is explained if it comes before one that names another cluster', () => {
    const variable = join(directory, 'two-clusters');
    const surroundings = surroundingsIn('signed-in', { KUBECONFIG: variable });
    const own = peer('one', 'A');
    const login = put(join(surroundings.home, '.skein/kubeconfig'), kubeconfigText(own, [own]));
    const note = (flag?: string): string | undefined => precedenceNote(flag, surroundings, own);
    assert.equal(note(), undefined);
    const [fellow, stranger] = [peer('two', 'A'), peer('one', 'B')];
    put(variable, kubeconfigText(fellow, [fellow]));
    assert.equal(note(), undefined);
    put(variable, kubeconfigText(stranger, [stranger]));
    assert.match(note()!, /^Using https:\/\/one.test:6443 .*the login comes before KUBECONFIG/);
    assert.equal(note(login), undefined);
  });

  it('says what to do, with code 3, when there is none', () => {
    const empty = join(directory, 'empty');
    const surroundings = { environment: {}, directory: empty, home: empty, isRoot: false };
    assert.throws(
      () => chooseKubeconfig(undefined, surroundings),
      (error) => {
        assert.ok(error instanceof CommandFailure);
        assert.equal(error.exitCode, 3);
        assert.match(error.message, /skein up.*--kubeconfig/);
        return true;
      },
    );
  });

  it('reads what it writes', () => {
    const [one, two] = [peer('peer-1', 'CA'), peer('peer-2', 'CA')];
    const path = put(join(directory, 'written'), kubeconfigText(two, [one, two]));
    assert.deepEqual(readKubeconfig(path), { path, currentContext: 'peer-2', peers: [one, two] });
  });

  it('refuses a file that is not a kubeconfig, with its path', () => {
    const text = put(join(directory, 'text'), 'a: [');
    assert.throws(() => readKubeconfig(text), /text is not YAML/);
    const list = put(join(directory, 'list'), '[]');
    assert.throws(() => readKubeconfig(list), /list has no contexts/);
    const lost = put(join(directory, 'lost'), 'contexts: [{name: a, context: {cluster: b}}]');
    assert.throws(() => readKubeconfig(lost), /context "a" of .* names no cluster/);
    assert.throws(() => readKubeconfig(directory), /Cannot read/);
  });
});

describe('the peer', () => {
  const file: Kubeconfig = {
    path: '/k',
    currentContext: 'b',
    peers: [peer('a', 'CA'), peer('b', 'CA'), peer('c', 'CA'), peer('x', 'OTHER')],
  };
  const names = (choice: { readonly peers: readonly PeerAccess[] }): readonly string[] =>
    choice.peers.map(({ name }) => name);

  it('is the current context, then the other contexts of the same cluster', () => {
    const choice = choosePeers(file, {});
    assert.deepEqual(names(choice), ['b', 'a', 'c']);
    assert.equal(choice.isExplicit, false);
  });

  it('is only the one that was named, by context, name or address', () => {
    for (const given of [{ context: 'c' }, { peer: 'c' }, { peer: 'c.test' }]) {
      const choice = choosePeers(file, given);
      assert.deepEqual(names(choice), ['c']);
      assert.equal(choice.isExplicit, true);
    }
    const elsewhere = choosePeers(file, { peer: '192.0.2.1:7000' });
    assert.equal(elsewhere.peers[0]!.server, 'https://192.0.2.1:7000');
    assert.equal(
      elsewhere.peers[0]!.authority,
      'CA',
      'with the credentials of the current context',
    );
    const foreign = choosePeers(file, { peer: '192.0.2.1:7000', context: 'x' });
    assert.equal(foreign.peers[0]!.authority, 'OTHER');
  });

  it('is looked up at the others when the file does not know its name', () => {
    const choice = choosePeers(file, { peer: 'peer-9' });
    assert.deepEqual([choice.unknownName, names(choice)], ['peer-9', ['b', 'a', 'c']]);
  });

  it('is refused when the context is unknown, with those that are known', () => {
    assert.throws(() => choosePeers(file, { context: 'z' }), /no context "z". It has: a, b, c, x/);
  });

  it('may be written in several ways', () => {
    assert.equal(serverOf('localhost'), 'https://localhost:6443');
    assert.equal(serverOf('::1'), 'https://[::1]:6443');
    assert.equal(serverOf('[::1]:80'), 'https://[::1]:80');
    assert.equal(serverOf('https://a.b:1/path'), 'https://a.b:1');
    assert.equal(serverOf('peer-1'), undefined);
    assert.throws(() => serverOf('http://a.b'), /peers serve only HTTPS/);
    assert.throws(() => serverOf('a.b:c:d'), /is not an address/);
  });
});

describe('several kubeconfigs', () => {
  let directory: string;
  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-kubeconfigs-'));
  });
  after(() => rmSync(directory, { recursive: true, force: true }));

  const put = (name: string, lines: readonly string[]): string => {
    const path = join(directory, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, lines.join('\n'));
    return path;
  };
  const cluster = (name: string, more = ''): string =>
    `  - {name: ${name}, cluster: {server: "https://${name}.test:6443"${more}}}`;
  const context = (name: string, user: string): string =>
    `  - {name: ${name}, context: {cluster: ${name}, user: ${user}}}`;

  it('in KUBECONFIG are read as one: the first that has a name or a current context counts', () => {
    const one = put('one', [
      'clusters:',
      cluster('production'),
      'users: [{name: me, user: {token: first}}]',
      'contexts:',
      context('production', 'me'),
    ]);
    const two = put('two', [
      'current-context: flock',
      'clusters:',
      cluster('flock'),
      'users: [{name: me, user: {token: second}}]',
      'contexts:',
      context('flock', 'me'),
      context('production', 'nobody'),
    ]);
    const environment = { KUBECONFIG: [one, join(directory, 'missing'), two].join(':') };
    const surroundings = { environment, directory, home: directory, isRoot: false };
    const paths = chooseKubeconfigs(undefined, surroundings);
    assert.deepEqual(paths, [one, two]);
    const file = readKubeconfigs(paths);
    assert.deepEqual(
      choosePeers(file, {}).peers.map(({ name, token }) => [name, token]),
      [['flock', 'first']],
    );
    assert.equal(choosePeers(file, { context: 'production' }).peers[0]!.token, 'first');
    assert.deepEqual(chooseKubeconfigs(two, surroundings), [two], 'a named file stands alone');
  });

  it('without a current context mean none', () => {
    const path = put('none', ['clusters:', cluster('a'), 'contexts:', context('a', 'me')]);
    const file = readKubeconfig(path);
    assert.throws(
      () => choosePeers(file, {}),
      /has no current context. Specify one with --context: a/,
    );
    assert.equal(choosePeers(file, { context: 'a' }).peers[0]!.name, 'a');
  });

  it('may hold a context whose files are gone, which fails only when it is used', () => {
    const path = put('minikube', [
      'current-context: flock',
      'clusters:',
      cluster('flock'),
      cluster('minikube', ', certificate-authority: gone/ca.crt'),
      'contexts:',
      context('flock', 'me'),
      context('minikube', 'me'),
    ]);
    const file = readKubeconfig(path);
    assert.equal(choosePeers(file, {}).peers[0]!.name, 'flock');
    assert.throws(() => choosePeers(file, { context: 'minikube' }), /Cannot read .*gone\/ca\.crt/);
  });

  it('may name a file with a token, or a program that gives one', async () => {
    put('run/token', ['from-a-file', '']);
    const answer = { kind: 'ExecCredential', status: { token: 'from-a-program' } };
    put('say.mjs', [
      `const { spec } = JSON.parse(process.env.KUBERNETES_EXEC_INFO);`,
      `if (process.env.WHO !== 'me' || spec.interactive) process.exit(7);`,
      `console.log(${JSON.stringify(JSON.stringify(answer))});`,
    ]);
    const program = (word: string): string =>
      `{exec: {command: ${process.execPath}, args: [${word}], env: [{name: WHO, value: me}], installHint: Get it.}}`;
    const path = put('users', [
      'clusters:',
      ...['file', 'program', 'broken'].map((name) => cluster(name)),
      'users:',
      '  - {name: file, user: {tokenFile: run/token, token: old}}',
      `  - {name: program, user: ${program(join(directory, 'say.mjs'))}}`,
      `  - {name: broken, user: ${program('-e, process.exit(3)')}}`,
      'contexts:',
      ...['file', 'program', 'broken'].map((name) => context(name, name)),
    ]);
    const file = readKubeconfig(path);
    const { signal: interrupted } = new AbortController();
    const terminal = { environment: {}, directory, isInteractive: false, interrupted };
    const tokenOf = async (name: string): Promise<string | undefined> =>
      (await withCredentials(choosePeers(file, { context: name }).peers, terminal))[0]?.token;
    assert.equal(await tokenOf('file'), 'from-a-file');
    assert.equal(await tokenOf('program'), 'from-a-program');
    await assert.rejects(tokenOf('broken'), /credential program .* exited with code 3. Get it./);
  });
});
