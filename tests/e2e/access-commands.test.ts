// The commands that give and end access, at real peers and without a browser. `users.test.ts` adds browsers and kubectl.

import assert from 'node:assert/strict';
import { existsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { askOnce } from '../../cli/access/sign-in-link.ts';
import { readKubeconfig } from '../../cli/client/kubeconfig/kubeconfig.ts';
import { startProvider, type TestProvider } from '../actors/api/users/oidc/test-provider.ts';
import { runAs } from '../cli/api-server.ts';
import { PROGRAM } from '../program.ts';
import { somePorts } from '../some-ports.ts';
import { eventually } from '../until.ts';
import { run, temporaryDirectory, type Ran } from './cluster.ts';
import { createSmallZone, insist, type SmallZone } from './small-zone.ts';
import { startSpoken } from './spoken-program.ts';

function outOf({ code, out, err }: Ran): string {
  assert.equal(code, 0, err);
  return out.trim();
}

describe('the commands for access', () => {
  let peers: SmallZone;
  let office: SmallZone | undefined;
  let provider: TestProvider | undefined;
  let home: ReturnType<typeof temporaryDirectory>;

  const withFile = (file: string, line: string, input = ''): Promise<Ran> =>
    runAs({ environment: { SKEIN_KUBECONFIG: file }, input }, line.split(' '));
  const admin = async (line: string, input = ''): Promise<string> =>
    outOf(await withFile(join(peers.directoryOf('ada'), 'kubeconfig'), line, input));
  const fileOf = (person: string): string => join(home.path, person, '.skein', 'kubeconfig');
  const as = (person: string, line: string): Promise<Ran> =>
    runAs({ home: join(home.path, person), directory: home.path }, line.split(' '));

  before(async () => {
    home = temporaryDirectory();
    peers = createSmallZone();
    await peers.start('ada', ['--zone=paris']);
    // A duty writes the default roles after the first peer is ready.
    const roles =
      'clusterrolebinding/skein:user-management clusterrole/skein:user-management clusterrole/view';
    await eventually(
      () => withFile(join(peers.directoryOf('ada'), 'kubeconfig'), `get ${roles} -o json`),
      ({ code, out }) => code === 0 && out.includes('"pods"'),
    );
  });
  after(async () => {
    provider?.close();
    await Promise.all([peers?.end(), office?.end()]);
    home?.remove();
  });

  it('makes an editor of a namespace whose pods control the machines only with consent', async () => {
    const kubeconfig = join(peers.directoryOf('ada'), 'kubeconfig');
    const invite = (): Promise<Ran> =>
      withFile(kubeconfig, 'user invite eve --role edit -n team', '');
    await admin('create namespace team');
    await admin('label namespace team pod-security.kubernetes.io/enforce=privileged');
    const [, consent] = /skein (annotate namespace .*=user:eve)/.exec((await invite()).err)!;
    await admin(consent!);
    outOf(await invite());
    await admin('user remove eve');
  });

  it('invites a user, who signs in and out, and is then removed', async () => {
    outOf(await as('anna', `login ${await admin('user invite anna --role view')}`));
    assert.match(await admin('user list'), /^anna +view +\(all\) +active +1 /m);
    outOf(await as('anna', 'get pods'));
    assert.match((await as('anna', 'create namespace shop')).err, /forbidden/);
    outOf(await as('anna', 'logout'));
    assert.equal(existsSync(fileOf('anna')), false);
    assert.equal(await admin('user remove anna'), 'user anna removed');
  });

  it('makes a file private before it prints a secret there', async () => {
    const file = join(home.path, 'secret');
    const kubeconfig = join(peers.directoryOf('ada'), 'kubeconfig');
    for (const line of ['kubeconfig', 'token create']) {
      const script = `umask 022; rm -f "$3"; "$0" "$1" ${line} --kubeconfig "$2" > "$3"`;
      outOf(await run('sh', ['-c', script, process.execPath, PROGRAM, kubeconfig, file]));
      assert.equal(statSync(file).mode & 0o777, 0o600, line);
    }
  });

  it('lists and revokes API tokens', async () => {
    const token = await admin('token create --api');
    const [peer] = readKubeconfig(join(peers.directoryOf('ada'), 'kubeconfig')).peers;
    const { certificate: _certificate, key: _key, ...anonymous } = peer!;
    const use = (): Promise<unknown> => askOnce({ ...anonymous, token }, { path: '/api' });
    await use();
    const [, id] = /^(\w{16}) +valid +admin:ada /m.exec(await admin('token list'))!;
    assert.equal(await admin(`token revoke ${token}`), `token ${id} revoked`);
    await assert.rejects(use(), /was revoked on/);
    assert.match(await admin('token list --api'), /revoked/);
  });

  it('signs a user in at an OIDC provider, and prints their token for kubectl', async () => {
    const [port] = await somePorts(1);
    provider = await startProvider([`http://127.0.0.1:${port}/`]);
    const claimMappings = { username: { claim: 'email', prefix: 'oidc:' } };
    const configuration = JSON.stringify({
      apiVersion: 'apiserver.config.k8s.io/v1',
      kind: 'AuthenticationConfiguration',
      jwt: [{ issuer: provider.issuer, claimMappings }],
    });
    const [link = ''] = /https:\S+/.exec(await admin('user oidc -f -', configuration)) ?? [];
    const words = [PROGRAM, 'login', link, `--port=${port}`];
    const login = startSpoken(home.path, process.execPath, words, {
      HOME: join(home.path, 'olga'),
    });
    const [, page = ''] = await login.says(/(https:\S+)\n/);
    await fetch(await provider.authorize(page, 'olga'));
    assert.equal(await login.exited, 0, login.text());
    const credential = outOf(await as('olga', `login token ${fileOf('olga')}.oidc.json`));
    const { token } = (JSON.parse(credential) as { status: { token: string } }).status;
    const [peer] = readKubeconfig(join(peers.directoryOf('ada'), 'kubeconfig')).peers;
    const { certificate: _certificate, key: _key, ...anonymous } = peer ?? assert.fail('no peer');
    const path = '/api/v1/namespaces/default/secrets';
    await assert.rejects(askOnce({ ...anonymous, token }, { path }), /oidc:olga@example.org/);
  });

  it('federates a running cluster, which then lets the first zone administer it', async () => {
    const other = (office = createSmallZone());
    await other.start('bob', ['--zone=office']);
    const token = await admin('token create --new-zone office');
    const { spec } = await peers.at('ada').api.peers.get('ada');
    const joined = await other.skein('bob', [
      'zones',
      'join',
      spec.addresses[0] ?? '',
      '--token',
      token,
    ]);
    assert.match(outOf(joined), /^federated with .*paris/);
    await insist(() => other.skein('bob', ['zones', 'allow', 'paris', '--admin']));
    const nodes = await insist(() => peers.skein('ada', ['get', 'nodes', '--zone=office']));
    assert.match(nodes.out, /^bob /m);
  });

  it("revokes the copies of an administrator's kubeconfig", async () => {
    const copy = join(home.path, 'copy');
    writeFileSync(copy, await admin('kubeconfig'));
    const [, id] = /^(\w+) +valid +admin:ada /m.exec(await admin('certificate list')) ?? [];
    await admin(`certificate revoke ${id}`);
    await eventually(
      () => withFile(copy, 'get nodes --context paris'),
      ({ err }) => err.includes('was revoked on'),
    );
  });
});
