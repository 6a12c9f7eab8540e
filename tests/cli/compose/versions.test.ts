// A project's images stay at their digests until they are pulled, and the whole project can be rolled back.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pinnedName } from '../../../cli/compose/deploy/image-inspection.ts';
import { isPullDue } from '../../../cli/compose/deploy/known-images.ts';
import { until } from '../../until.ts';
import type { Ran } from '../api-server.ts';
import { digestOf } from './compose-api.ts';
import { useComposeProject } from './compose-project.ts';

describe('a Compose project', () => {
  const { api, write, define, attempt, compose, view, podOf } = useComposeProject();
  const imageOf = (name: string): string | undefined => podOf(name)?.containers[0]!.image;
  const pinned = (name: string, content = name): string => `${name}@${digestOf(content)}`;
  const planOf = ({ out }: Ran): readonly string[] =>
    out
      .split('\n')
      .filter((line) => /^(create|update|remove|run|restart|no changes)/.test(line))
      .map((line) => line.replaceAll(/ +/g, ' '));

  describe('with a tag that has moved', () => {
    beforeEach(async () => {
      define({ web: { image: 'web:latest', volumes: ['data:/data:nocopy'] } });
      await compose('up');
      api().registry.set('web:latest', { content: 'newer' });
    });

    it('keeps its digest through `up` and `down`, until `pull`', async () => {
      assert.deepEqual(planOf(await compose('up')), ['no changes']);
      await compose('down');
      await compose('up');
      assert.match((await compose('pull')).out, /^web +new +web:latest/);
      assert.equal(imageOf('web'), pinned('web:latest'));
      await compose('up');
      assert.equal(imageOf('web'), pinned('web:latest', 'newer'));
    });

    it('gets the new digest with `--pull always`, and stays rolled back', async () => {
      await compose('up --pull always');
      assert.equal(imageOf('web'), pinned('web:latest', 'newer'));
      assert.match((await compose('rollback')).err, /earlier image of web may not read/);
      assert.deepEqual(planOf(await compose('up')), ['no changes']);
      assert.equal(imageOf('web'), pinned('web:latest'));
    });
  });

  it('adopts the digest that a pod runs without a record of it', async () => {
    const labels = { 'skein.dev/compose-project': 'shop' };
    await api().fixture.json('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
    await api().fixture.json('POST', '/api/v1/namespaces/shop/pods', {
      metadata: { name: 'web', labels },
      spec: { containers: [{ name: 'web', image: 'web:latest' }] },
    });
    await until(
      'the pod has its image',
      () => view().get('Pod', 'shop', 'web')?.status?.containerStatuses !== undefined,
    );
    api().registry.set('web:latest', { content: 'newer' });
    define({ web: { image: 'web:latest' } });
    await compose('up');
    assert.equal(imageOf('web'), pinned('web:latest'));
  });

  it('says in the plan that a service restarts, also if only its ports seem to change', async () => {
    const web = { image: 'web:latest', expose: [80] };
    define({ web });
    await compose('up');
    define({ web: { ...web, hostname: 'www', labels: { a: 'b' } } });
    assert.deepEqual(planOf(await compose('up')), ['update web: settings, ports; it restarts']);
  });

  it('changes nothing if one image cannot be pulled', async () => {
    define({ db: { image: 'db:1', volumes: ['data:/data'] }, web: { image: 'web:typo' } });
    const { code, err } = await attempt('up');
    assert.match(err, /web failed: its image web:typo cannot be pulled/);
    assert.deepEqual(
      [code, view().list('Deployment'), view().list('PersistentVolumeClaim')],
      [1, [], []],
    );
  });

  it("names a registry's rate limit, and a login that soon expires", async () => {
    define({ web: { image: 'registry.example/web:limited' } });
    const auth = Buffer.from('AWS:short-lived').toString('base64');
    write('.docker/config.json', { auths: { 'registry.example': { auth } } });
    const { err } = await attempt('up --with-registry-auth');
    assert.match(err, /expires within 12 hours.*credential provider/);
    assert.match(err, /429.*\nThe registry limits the rate of pulls/);
  });

  it('gets a registry login only if the user agrees, and loses it with `down`', async () => {
    const image = 'registry.example/team/web:1';
    api().registry.set(image, { content: 'private', password: 'secret' });
    const auth = (password: string): object => ({
      auth: Buffer.from(`me:${password}`).toString('base64'),
    });
    write('.docker/config.json', {
      auths: { 'registry.example': auth('secret'), 'other.example': auth('other') },
    });
    define({ web: { image }, db: { image: 'db:1' } });
    assert.match((await attempt('up')).err, /--with-registry-auth/);
    assert.equal((await attempt('up', { isInteractive: true, input: 'no\n' })).code, 1);
    assert.equal(view().get('Secret', 'shop', 'compose-shop-registry-login'), undefined);
    await compose('up', { isInteractive: true, input: 'yes\n' });
    const secret = view().get('Secret', 'shop', 'compose-shop-registry-login');
    assert.deepEqual(
      JSON.parse(Buffer.from(secret!.data!['.dockerconfigjson']!, 'base64').toString()),
      { auths: { 'registry.example': auth('secret') } },
    );
    assert.deepEqual(
      [podOf('web')!.imagePullSecrets, podOf('db')!.imagePullSecrets],
      [[{ name: secret!.metadata.name }], undefined],
    );
    await compose('down');
    await compose('up --with-registry-auth');
    await compose('down');
    assert.deepEqual(view().list('Secret'), []);
  });

  it("uses a published image's health check only where another service waits for it", async () => {
    api().registry.set('db:1', {
      content: 'db',
      config: { Healthcheck: { Test: ['CMD', 'ping'] } },
    });
    define({
      db: { image: 'db:1' },
      worker: { image: 'db:1', depends_on: { db: { condition: 'service_healthy' } } },
    });
    await compose('up');
    const probes = ['db', 'worker'].map(
      (name) => podOf(name)!.containers[0]!.readinessProbe?.exec?.command,
    );
    assert.deepEqual(probes, [['ping'], undefined]);
  });

  it('pulls the published image of a service that also has a `build`', async () => {
    write('Dockerfile', 'FROM scratch');
    define({ web: { image: 'web:2', build: '.' } });
    await compose('up');
    assert.equal(imageOf('web'), pinned('web:2'));
  });

  it('runs a migration again when its database is replaced, or when asked, and not in a rollback', async () => {
    const services = (db: string, web: string): object => ({
      db: { image: db },
      migrate: { image: web, restart: 'no', depends_on: ['db'] },
    });
    define(services('db:1', 'web:latest'));
    await compose('up');
    const uids = (): readonly string[] =>
      view()
        .list('Job')
        .map(({ metadata }) => metadata.uid);
    const first = uids();
    assert.deepEqual([planOf(await compose('up')), uids()], [['no changes'], first]);
    assert.deepEqual(planOf(await compose('up migrate')), ['run migrate']);
    assert.notDeepEqual(uids(), first);
    define(services('db:2', 'web:latest'));
    assert.deepEqual(planOf(await compose('up')), ['update db: image', 'run migrate']);
    const last = uids();
    assert.deepEqual([planOf(await compose('rollback')), uids()], [['update db: image'], last]);
  });

  it('is rolled back as a whole, with the variables and services that it had', async () => {
    const web = (mode: string): object => ({ image: 'web:2', environment: { MODE: mode } });
    define({ web: web('one'), db: { image: 'db:1' } });
    await compose('up');
    for (const mode of ['two', 'three', 'four', 'five']) {
      define({ web: web(mode), cache: { image: 'db:2' } });
      await compose('up');
    }
    assert.deepEqual(planOf(await compose('rollback 1')), [
      'update web: environment',
      'create db',
      'remove cache',
    ]);
    const { name } = podOf('web')!.containers[0]!.envFrom![0]!.secretRef!;
    assert.equal(
      Buffer.from(view().get('Secret', 'shop', name!)!.data!['MODE']!, 'base64').toString(),
      'one',
    );
    const { out } = await compose('history');
    assert.deepEqual(out.match(/^\d+/gm), ['1', '2', '3', '4', '5', '6']);
    assert.match(out, /^6 .* rollback to 1 /m);
    await compose('up');
    assert.match(
      (await attempt('rollback 1')).err,
      /no version 1\. The project has: 2, 3, 4, 5, 6, 7/,
    );
  });

  it('does not call a volume obsolete that a rollback keeps', async () => {
    for (const image of ['db:1', 'db:2']) {
      define({ db: { image, volumes: ['./absent:/data'] } });
      await compose('up');
    }
    assert.doesNotMatch((await compose('rollback')).err, /--delete-volumes/);
  });

  it("keeps an environment out of the plain project's namespace, unless it names that", async () => {
    const services = { web: { image: 'web:2' } };
    write('compose.yaml', { name: 'shop', services, 'x-skein': { namespace: '${NS:-live}' } });
    write('.env.staging', 'MODE=staging');
    write('.env.test', 'NS=tests');
    write('compose.production.yaml', { 'x-skein': { namespace: 'live' } });
    const namespaces = (): readonly string[] =>
      view()
        .list('Deployment')
        .map(({ metadata }) => metadata.namespace)
        .sort();
    for (const name of ['staging', 'test']) await compose(`--environment ${name} up`);
    assert.deepEqual(namespaces(), ['live-staging', 'tests']);
    await compose('--environment production up');
    assert.deepEqual(namespaces(), ['live', 'live-staging', 'tests']);
  });

  it('unloads no built image that another workload of the namespace names', async () => {
    define({ web: { image: 'web:2' } });
    await compose('up');
    const image = 'skein.invalid/shop/shop/web:used';
    api().loaded.add(image).add('skein.invalid/shop/shop/web:unused');
    const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image }] } };
    await api().fixture.json('POST', '/apis/batch/v1/namespaces/shop/cronjobs', {
      metadata: { name: 'report' },
      spec: { schedule: '@daily', jobTemplate: { spec: { template } } },
    });
    await compose('up');
    assert.deepEqual([...api().loaded], [image]);
  });

  it('has environments with their own files, namespace and cluster', async () => {
    define({ web: { image: 'web:2', command: ['${MODE}', '${URL}'] } });
    write('.env', 'MODE=production\nDOMAIN=example.org\nURL=www');
    write('.env.staging', 'MODE=staging\nURL=$MODE.$DOMAIN');
    write('compose.override.yaml', { services: { web: { image: 'web:latest' } } });
    await compose('--environment staging up');
    const { image, envFrom } = podOf('web', 'shop-staging')!.containers[0]!;
    const { data } = view().get('Secret', 'shop-staging', envFrom![0]!.secretRef!.name!)!;
    const args = Object.values(data!).map(atob);
    assert.deepEqual(
      [image, args, podOf('web')],
      [pinned('web:2'), ['staging', 'staging.example.org'], undefined],
    );
    assert.match((await attempt('up --environment stagign')).err, /no environment "stagign"/);
    write('compose.production.yaml', { 'x-skein': { context: 'elsewhere' } });
    for (const verb of ['up', 'down', 'down -p shop', 'ps', 'rollback'])
      assert.match((await attempt(`${verb} --environment production`)).err, /elsewhere/, verb);
    write('compose.staging.yaml', 'x-skein: [');
    assert.equal((await attempt('down -p shop --environment staging')).code, 1);
    assert.notEqual(podOf('web', 'shop-staging'), undefined);
  });

  it('is not stopped from the folder of another application with the same name', async () => {
    define({ blog: { image: 'web:2' }, db: { image: 'db:1' } });
    await compose('up');
    write('wiki/compose.yaml', {
      name: 'shop',
      services: { wiki: { image: 'web:2' }, db: { image: 'db:1' } },
    });
    const elsewhere = { directory: join(api().directory, 'wiki') };
    for (const verb of ['stop', 'restart', 'down -v', 'rollback'])
      assert.match((await attempt(verb, elsewhere)).err, /these files lack: blog/, verb);
    assert.deepEqual(
      view()
        .list('Deployment')
        .map(({ spec }) => spec?.replicas),
      [1, 1],
    );
    await compose('down -p shop', elsewhere);
  });
});

describe('the digest of an image', () => {
  const digest = digestOf('');

  it('is added to its name only if it is a digest of that repository', () => {
    const ids = [`docker.io/library/web@${digest}`, `docker.io/library/other@${digest}`, digest];
    assert.deepEqual(
      ids.map((id) => pinnedName('web:1', id)),
      [`web:1@${digest}`, 'web:1', 'web:1'],
    );
  });

  it('is resolved again when `pull_policy` says so', () => {
    const policies = ['always', 'daily', 'weekly', 'every_1d12h', 'every_3d', 'missing', 'never'];
    const twoDaysMs = 2 * 86_400_000;
    assert.deepEqual(
      policies.filter((pull_policy) =>
        isPullDue({ pull_policy }, { name: 'web', resolvedAtMs: 0 }, twoDaysMs),
      ),
      ['always', 'daily', 'every_1d12h'],
    );
  });
});
