// What `skein deploy` checks before it changes anything, against the real API server without machines.

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { KindId } from '../../../actors/kinds/kinds.ts';
import { failed, SkeinError } from '../../../runtime/index.ts';
import { runAs, type Person, type Ran } from '../api-server.ts';
import { IDLE, startComposeApi, type ComposeApi } from './compose-api.ts';

describe('a deployment', () => {
  let api: ComposeApi;
  beforeEach(async () => {
    api = await startComposeApi();
  });
  afterEach(() => api.close());

  /** Runs in `FOLDER/docker`, so every project is called `docker`. */
  function deploy(
    folder: string,
    services: object,
    flags: readonly string[] = [],
    person: Person = {},
  ): Promise<Ran> {
    const directory = join(api.directory, folder, 'docker');
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, 'compose.yaml'), JSON.stringify({ services }));
    const environment = { SKEIN_KUBECONFIG: join(api.directory, 'kubeconfig') };
    return runAs({ directory, environment, ...person }, ['deploy', ...flags]);
  }
  async function succeeds(ran: Promise<Ran>): Promise<Ran> {
    const result = await ran;
    assert.equal(result.code, 0, result.err);
    return result;
  }
  const names = (kind: KindId = 'Deployment'): readonly (string | undefined)[] =>
    api.fixture.options.objects.view.list(kind).map(({ metadata }) => metadata?.name);

  it('refuses to replace the services of a project from another folder, unless it is told to', async () => {
    await succeeds(deploy('blog', { blog: IDLE, db: IDLE }));
    const wiki = { wiki: IDLE, db: IDLE };
    const { code, err } = await deploy('wiki', wiki);
    assert.deepEqual([code, names()], [1, ['blog', 'db']]);
    assert.match(err, /deployed from \S+blog\/docker.*would remove blog.*-p.*--remove-orphans/);
    await succeeds(deploy('wiki', wiki, ['--remove-orphans']));
    assert.deepEqual(names(), ['db', 'wiki']);
    assert.equal((await deploy('blog', { blog: IDLE })).code, 1);
  });

  it('removes services without a terminal if the files are of the same project', async () => {
    await succeeds(deploy('runner-1', { web: IDLE, worker: IDLE }));
    await succeeds(deploy('runner-1', { app: IDLE, worker: IDLE }));
    await succeeds(deploy('runner-2', { app: IDLE }));
    assert.deepEqual(names(), ['app']);
  });

  it('asks a person before it removes a service', async () => {
    await succeeds(deploy('shop', { web: IDLE, worker: IDLE }));
    const answering = (input: string): Promise<Ran> =>
      deploy('shop', { web: IDLE }, [], { isInteractive: true, input });
    const { code, err } = await answering('no\n');
    assert.deepEqual([code, names()], [1, ['web', 'worker']]);
    assert.match(err, /Remove worker\?/);
    await succeeds(answering('yes\n'));
    assert.deepEqual(names(), ['web']);
  });

  it('takes turns with another deployment of the project', async () => {
    const both = await Promise.all([1, 2].map(() => succeeds(deploy('shop', { web: IDLE }))));
    assert.deepEqual(both.map(({ out }) => out.split(/\s/)[0]!).sort(), ['create', 'no']);
  });

  it('leaves no Lease behind when the project is removed', async () => {
    await succeeds(deploy('shop', { web: IDLE }));
    assert.deepEqual(names('Lease'), ['compose-docker']);
    await succeeds(api.skein(['undeploy', '-p', 'docker']));
    assert.deepEqual(names('Lease'), []);
  });

  it('outlasts the loss of the leader, whether or not a write was applied', async () => {
    const { store } = api;
    const { transact } = store;
    let writes = 0;
    const failing: typeof transact = async (transaction, options) => {
      writes += 1;
      if (writes === 1) return failed(new SkeinError('unavailable', 'no leader'));
      const result = await transact(transaction, options);
      return writes <= 3 ? failed(new SkeinError('timeout', 'no answer')) : result;
    };
    Object.assign(store, { transact: failing });
    await succeeds(deploy('shop', { web: IDLE }));
    assert.deepEqual(names(), ['web']);
    assert.ok(writes > 3, `${writes} writes`);
  });

  it('refuses a host that another project has, before it creates a service', async () => {
    const paths = [
      {
        path: '/',
        pathType: 'Prefix',
        backend: { service: { name: 'web', port: { number: 80 } } },
      },
    ];
    await api.fixture.json('POST', '/api/v1/namespaces', { metadata: { name: 'default' } });
    await api.fixture.json('POST', '/apis/networking.k8s.io/v1/namespaces/default/ingresses', {
      metadata: { name: 'production' },
      spec: { rules: [{ host: 'app.example.org', http: { paths } }] },
    });
    const web = (path: string): object => ({
      web: { ...IDLE, 'x-skein': { host: 'app.example.org', port: 80, path } },
    });
    const { code, err } = await deploy('staging', web('/'));
    assert.deepEqual([code, names()], [1, []]);
    assert.match(err, /app\.example\.org\/: the Ingress default\/production serves it/);
    await succeeds(deploy('staging', web('/staging'), ['--dry-run']));
  });
});
