// Credentials for CI: which namespaces may have one, the variable that carries it, and the renewal of ID tokens.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { confineNamespace } from '../../../../cli/compose/ci/confined-namespace.ts';
import { headersOf } from '../../../../cli/client/api-transport.ts';
import { createClient, type Client } from '../../../../cli/client/client.ts';
import { withCredentials } from '../../../../cli/client/kubeconfig/credential-program.ts';
import { encodeCredential } from '../../../../cli/client/kubeconfig/credential-variable.ts';
import { readKubeconfig } from '../../../../cli/client/kubeconfig/kubeconfig.ts';
import { pod } from '../../../actors/api/api-fixture.ts';
import { until } from '../../../until.ts';
import { runAs, startApiServer, type ApiServer } from '../../api-server.ts';

const ENFORCE = 'pod-security.kubernetes.io/enforce';

describe('a credential for CI', () => {
  let api: ApiServer;
  let client: Client;
  let kubeconfig: string;

  const admin = async (line: string): Promise<void> => {
    const { code, err } = await api.skein(line.split(' '));
    assert.equal(code, 0, err);
  };
  const levelOf = (namespace: string): string | undefined =>
    api.fixture.options.objects.view.get('Namespace', '', namespace)?.metadata.labels?.[ENFORCE];

  before(async () => {
    api = await startApiServer();
    kubeconfig = join(api.directory, 'kubeconfig');
    const { peers } = readKubeconfig(kubeconfig);
    client = createClient({ peers, mayMoveOn: false, note: () => undefined });
  });
  after(async () => {
    client.close();
    await api.close();
  });

  it('gets a namespace that enforces baseline, or stays stricter', async () => {
    for (const name of ['old', 'strict']) await admin(`create namespace ${name}`);
    await admin(`label namespace strict ${ENFORCE}=restricted`);
    const names = ['new', 'old', 'strict'];
    for (const name of names) await confineNamespace(client, name);
    assert.deepEqual(names.map(levelOf), ['baseline', 'baseline', 'restricted']);
  });

  it("gets none of the cluster's own namespaces, nor a privileged one", async () => {
    await admin('create namespace open');
    await admin(`label namespace open ${ENFORCE}=privileged`);
    for (const name of ['default', 'kube-system', 'kube-node-lease', 'open'])
      await assert.rejects(confineNamespace(client, name), /a namespace of its own with -n/);
  });

  it('gets no namespace with a pod that violates baseline', async () => {
    await admin('create namespace agents');
    await admin(`label namespace agents ${ENFORCE}=privileged`);
    const spec = { hostPID: true, containers: [{ name: 'main', image: 'none' }] };
    await api.fixture.json('POST', '/api/v1/namespaces/agents/pods', pod('agent', { spec }));
    await admin(`label namespace agents ${ENFORCE}-`);
    await assert.rejects(confineNamespace(client, 'agents'), /agent: host namespaces/);
    assert.equal(levelOf('agents'), undefined);
  });

  it('gets no namespace whose ServiceAccounts have roles anywhere', async () => {
    const bindings = {
      a: 'clusterrolebinding one --serviceaccount a:robot',
      b: 'rolebinding two -n default --serviceaccount b:default',
      c: 'clusterrolebinding three --group system:serviceaccounts:c',
      d: 'clusterrolebinding four --user system:serviceaccount:d:robot',
    };
    for (const [namespace, binding] of Object.entries(bindings)) {
      await admin(`create ${binding} --clusterrole view`);
      await assert.rejects(
        confineNamespace(client, namespace),
        new RegExp(`${binding.split(' ')[1]} gives rights`),
      );
    }
  });

  it('is refused for a name, a namespace or a subject that is empty or invalid', async () => {
    const lines = [
      ['-n=shop'],
      ['Git Hub', '-n=shop'],
      ['ci', '-n', ''],
      ['x'.repeat(60), '-n=shop'],
      ['ci', '-n=shop', '--issuer=https://id.test'],
      ['ci', '-n=shop', '--issuer', '', '--subject', ''],
    ];
    for (const line of lines) {
      const { code, err } = await api.skein(['credential', 'create', ...line]);
      assert.equal(code, 2, `${line.join(' ')}: ${err}`);
    }
  });

  it('is read from SKEIN_CREDENTIAL, and a broken one never leads to another kubeconfig', async () => {
    const credential = encodeCredential(readFileSync(kubeconfig, 'utf8'));
    const codeWith = async (
      environment: Readonly<Record<string, string>>,
      ...more: readonly string[]
    ): Promise<number> => (await runAs({ environment }, ['get', 'namespaces', ...more])).code;
    assert.equal(await codeWith({ SKEIN_CREDENTIAL: `${credential}\n` }), 0);
    for (const broken of ['', credential.slice(0, -20)])
      assert.equal(await codeWith({ SKEIN_CREDENTIAL: broken, SKEIN_KUBECONFIG: kubeconfig }), 1);
    assert.equal(await codeWith({ SKEIN_CREDENTIAL: '' }, '--kubeconfig', kubeconfig), 0);
  });

  it('says how a job gets an ID token', async () => {
    const { code, err } = await runAs({}, ['credential', 'token', '--audience=skein']);
    assert.equal(code, 1);
    assert.match(err, /id-token: write.*SKEIN_ID_TOKEN/);
    const job = { environment: { SKEIN_ID_TOKEN: 'of-the-job' } };
    const { out } = await runAs(job, ['credential', 'token', '--audience=skein']);
    assert.match(out, /"kind":"ExecCredential".*"token":"of-the-job"/);
  });

  it('renews a token that expires while a command runs', async () => {
    const script =
      'console.log(JSON.stringify({ status: { token: String(process.pid), expirationTimestamp: new Date(Date.now() + 3000) } }))';
    const program = {
      command: process.execPath,
      args: ['-e', script],
      environment: {},
      apiVersion: '',
      installHint: '',
    };
    const end = new AbortController();
    const terminal = {
      environment: {},
      directory: api.directory,
      isInteractive: false,
      interrupted: end.signal,
    };
    const [peer] = await withCredentials([{ ...client.peer(), program }], terminal);
    const header = (): string => headersOf(peer!)['authorization']!;
    const first = header();
    await until(header, () => header() !== first).finally(() => end.abort());
  });
});
