// A Compose service is unchanged while the hash of its input is, whatever another release has made of that input.

import assert from 'node:assert/strict';
import { manifestsOf } from '../../../cli/compose/translate/translate.ts';
import type { Stored } from '../../../actors/kinds/kinds.ts';
import type { ObjectWrite } from '../../../actors/objects/objects.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import type {
  AppService,
  KubeObject,
  LocalContent,
  TranslationInput,
} from '../../../cli/compose/translate/context.ts';
import { hashOf, REVISION_LABEL } from '../../../cli/compose/translate/names.ts';
import { revisionOf, templateOf } from '../../../cli/compose/translate/pod-template.ts';
import { digestOf } from '../../../cli/compose/translate/service-input.ts';
import { useComposeProject } from './compose-project.ts';
import { file, translate } from './translation.ts';

const APP = {
  image: 'app:1',
  environment: { A: '1', B: '2' },
  volumes: ['data:/data', './conf:/conf:ro', './files:/files'],
  secrets: ['key'],
  configs: ['motd'],
  networks: ['back'],
  depends_on: { db: { condition: 'service_started', restart: true } },
};

const folder = (text: string): LocalContent =>
  ({ ...file('a', text), type: 'directory' }) as LocalContent;

interface Variant {
  readonly app?: object;
  readonly services?: object;
  readonly sections?: object;
  readonly contents?: Readonly<Record<string, LocalContent>>;
  readonly image?: object;
  readonly directory?: string;
}

function appOf({
  app,
  services,
  sections,
  contents,
  image,
  directory = '/srv/shop',
}: Variant = {}): AppService {
  const text = JSON.stringify({
    name: 'shop',
    services: { db: { image: 'db:1' }, app: { ...APP, ...app }, ...services },
    volumes: { data: {} },
    secrets: { key: { file: './key' } },
    configs: { motd: { content: 'hello' } },
    networks: { back: {} },
    ...sections,
  });
  const all = { key: file('key', 'k'), conf: folder('c'), files: folder('f'), ...contents };
  const images = new Map([['app', { name: 'app:1@sha256:1', ...image }]]);
  const translated = translate(text, all, { images, directory });
  assert.deepEqual(translated.errors, []);
  return translated.services.find(({ key }) => key === 'app')!;
}

describe("the hash of a Compose service's input", () => {
  // With another hash, the next release translates every deployed service again, and may restart it.
  it('is the same in every release', () => {
    const plain = translate('services: { db: { image: db, ports: ["80:80"] } }').services[0]!;
    const task = appOf({ app: { restart: 'no', command: 'migrate --all' } });
    assert.deepEqual(
      [plain.input, appOf().input, task.input],
      [
        '1b44dad54946f741de5d0f254d051a736755a481bba48d43a1574cb2d1a259d7',
        '22ecbd1e7f0d2e0038d5e1ae6dbc0fcde1869b13ecef7fc9a9daca8ac6c77d42',
        'e92584741590f9ac4175cb14b98394b734a0bbee1647024ae19f6639c900c770',
      ],
    );
  });

  const waiting = (condition: string): object => ({
    web: { image: 'web', depends_on: { app: { condition } } },
  });
  const changes: Readonly<Record<string, Variant>> = {
    'a variable': { app: { environment: { A: '1', B: '3' } } },
    'the replicas': { app: { deploy: { replicas: 2 } } },
    "the image's digest": { image: { name: 'app:1@sha256:2' } },
    "a loaded image's digest": { image: { loadedDigest: 'sha256:2' } },
    'a login for the registry': { image: { pullSecret: 'login' } },
    "a secret's content": { contents: { key: file('key', 'other') } },
    "a config's content": { sections: { configs: { motd: { content: 'bye' } } } },
    'an uploaded file': { contents: { conf: folder('other') } },
    "a volume's name": { sections: { volumes: { data: { name: 'other' } } } },
    "a network's name": { sections: { networks: { back: { name: 'other' } } } },
    "another service's link": {
      services: { web: { image: 'web', links: ['app:api'], networks: ['back'] } },
    },
    'a service that waits for its end': { services: waiting('service_completed_successfully') },
    'a service that writes to its folder': {
      services: { web: { image: 'web', volumes: ['./conf:/conf'] } },
    },
    'a dependency with which it restarts': { services: { db: { image: 'db:2' } } },
  };
  for (const [name, variant] of Object.entries(changes)) {
    it(`changes with ${name}`, () => {
      assert.notDeepEqual(appOf(variant).workload, appOf().workload);
      assert.notEqual(appOf(variant).input, appOf().input);
    });
  }

  const trifles: Readonly<Record<string, Variant>> = {
    "the project's folder": { directory: '/builds/checkout' },
    'the order of keys': { app: { environment: { B: '2', A: '1' } } },
    'the files of a data folder': { contents: { files: folder('other') } },
    "a volume's size": { sections: { volumes: { data: { 'x-skein': { size: '20Gi' } } } } },
    'another service': { services: waiting('service_started') },
  };
  for (const [name, variant] of Object.entries(trifles))
    it(`does not change with ${name}`, () => assert.equal(appOf(variant).input, appOf().input));
});

describe("the names of a service's Secrets", () => {
  const project = (password: string): string =>
    JSON.stringify({
      services: {
        web: {
          image: 'web',
          environment: { PASSWORD: password },
          secrets: ['key'],
          'x-skein': { host: 'shop.test', port: 80, password: `admin:${password}` },
        },
      },
      secrets: { key: { file: './key' } },
    });
  const objectsOf = (
    password: string,
    more: Partial<TranslationInput> = {},
  ): readonly KubeObject[] =>
    manifestsOf(translate(project(password), { key: file('key', password) }, more));
  const namesOf = (objects: readonly KubeObject[]): ReadonlySet<string> =>
    new Set(objects.filter(({ kind }) => kind === 'Secret').map(({ metadata }) => metadata.name));

  it("depend on the project's key", () => {
    const guessed = namesOf(objectsOf('weak'));
    assert.equal(guessed.size, 3);
    assert.ok(guessed.isDisjointFrom(namesOf(objectsOf('weak', { nameKey: 'key' }))));
  });

  it('stay as 0.5.0 left them, until their content changes', () => {
    const upgraded = { nameKey: 'key', deployed: objectsOf('weak') };
    assert.deepEqual(objectsOf('weak', upgraded), upgraded.deployed);
    assert.ok(namesOf(objectsOf('other')).isDisjointFrom(namesOf(objectsOf('other', upgraded))));
  });
});

describe('a deployed Compose service', () => {
  const { api, define, compose, attempt, view } = useComposeProject();
  const INPUTS = 'compose-shop-inputs';
  const DB = { image: 'db:1', environment: { PASSWORD: 'weak' }, volumes: ['data:/data'] };
  const MIGRATE = { image: 'web:2', 'x-skein': { job: true }, depends_on: ['db'] };
  const OTHER_REVISION = '0123456789';

  const write = async (...writes: ObjectWrite[]): Promise<void> =>
    assert.ok((await createObjects(api().store).write(writes)).ok);
  const database = (): Stored<'Deployment'> => view().get('Deployment', 'shop', 'db')!;
  const inputs = (): Stored<'Secret'> => view().get('Secret', 'shop', INPUTS)!;
  const forgetInputs = (): Promise<void> =>
    write({ type: 'delete', kind: 'Secret', object: inputs() });

  /** Rewrites the database and its records, as if another release had translated the same input. */
  async function deployAsOtherRelease(change: (workload: KubeObject) => void): Promise<void> {
    await compose('up');
    const record = view().get('ConfigMap', 'shop', 'compose-shop-v1')!;
    const version = JSON.parse(record.data!['record']!) as { services: AppService[] };
    const { workload } = version.services[0]!;
    const keyOf = (): string => digestOf({ workload, further: [] });
    const before = keyOf();
    const live = structuredClone(database());
    for (const one of [workload, live as unknown as KubeObject]) change(one);
    const hashes = Buffer.from(inputs().data!['record']!, 'base64')
      .toString()
      .replace(before, keyOf());
    await write(
      { type: 'update', kind: 'Deployment', object: live },
      {
        type: 'update',
        kind: 'ConfigMap',
        object: { ...record, data: { record: JSON.stringify(version) } },
      },
      {
        type: 'update',
        kind: 'Secret',
        object: { ...inputs(), data: { record: Buffer.from(hashes).toString('base64') } },
      },
    );
  }

  function withOtherPods(workload: KubeObject): void {
    const { metadata, spec } = templateOf(workload);
    metadata!.labels![REVISION_LABEL] = OTHER_REVISION;
    delete spec!.securityContext!.sysctls;
  }
  const revision = (): string => revisionOf(database() as unknown as KubeObject);

  beforeEach(() => define({ db: DB, migrate: MIGRATE }));

  it('keeps the pods of another release until its input changes, and gets them back with a rollback', async () => {
    await deployAsOtherRelease(withOtherPods);
    assert.match((await compose('up')).out, /^no changes$/m);
    define({ db: { ...DB, labels: { a: 'b' } }, migrate: MIGRATE });
    assert.match((await compose('up')).out, /^update +db: settings; it stops/m);
    assert.notEqual(revision(), OTHER_REVISION);
    await compose('rollback');
    define({ db: DB, migrate: MIGRATE });
    assert.match((await compose('up')).out, /^no changes$/m);
    assert.equal(revision(), OTHER_REVISION);
  });

  it('is translated again by --force-recreate', async () => {
    await deployAsOtherRelease(withOtherPods);
    await compose('up --force-recreate db');
    assert.ok(database().spec!.template.spec!.securityContext!.sysctls);
    assert.match((await compose('up')).out, /^no changes$/m);
  });

  it('gets its recorded settings back after an edit in the cluster', async () => {
    await deployAsOtherRelease(withOtherPods);
    const { template } = database().spec!;
    const edited = structuredClone(database());
    edited.spec!.template.spec!.containers[0]!.image = 'db:2';
    await write({ type: 'update', kind: 'Deployment', object: edited });
    await compose('up');
    assert.deepEqual(database().spec!.template, template);
  });

  it('is adopted without a change if release 0.5.0 has deployed it', async () => {
    await deployAsOtherRelease(({ metadata }) => {
      delete metadata.annotations!['skein.dev/compose-writers'];
      if (Object.keys(metadata.annotations!).length === 0) delete metadata.annotations;
    });
    await forgetInputs();
    const { resourceVersion } = database().metadata;
    for (let round = 0; round < 2; round++)
      assert.match((await compose('up')).out, /^no changes$/m);
    assert.equal(database().metadata.resourceVersion, resourceVersion);
    assert.ok(inputs());
    assert.equal(view().get('ConfigMap', 'shop', 'compose-shop-v2'), undefined);
  });

  it('runs no finished task again unasked if its input is unknown', async () => {
    await deployAsOtherRelease(withOtherPods);
    await forgetInputs();
    const { code, out, err } = await attempt('up');
    assert.deepEqual([code, revision()], [1, OTHER_REVISION]);
    assert.match(out, /^update +db: settings; it stops.*\nrun +migrate$/m);
    assert.match(err, /migrate has finished, and would run again[^]*--force-recreate migrate/);
    assert.equal((await attempt('up', { isInteractive: true, input: 'no\n' })).code, 1);
    await compose('up --force-recreate migrate');
    assert.match((await compose('up')).out, /^no changes$/m);
  });

  it('is updated without a question if its input is unknown, but its image has changed', async () => {
    await deployAsOtherRelease(withOtherPods);
    await forgetInputs();
    define({ db: { ...DB, image: 'db:2' }, migrate: MIGRATE });
    await compose('up');
  });

  it('shows the hash of its input to no viewer, and loses it with the project', async () => {
    await compose('up');
    const hashes = Object.values(
      JSON.parse(Buffer.from(inputs().data!['record']!, 'base64').toString()) as Record<
        string,
        string
      >,
    );
    const visible = JSON.stringify(
      (['ConfigMap', 'Deployment', 'Job', 'Service'] as const).map((kind) =>
        view().list(kind, 'shop'),
      ),
    );
    assert.deepEqual(
      hashes.map((hash) => visible.includes(hash)),
      [false, false],
    );
    await compose('down');
    assert.equal(inputs(), undefined);
  });

  const environmentName = (): string =>
    database().spec!.template.spec!.containers[0]!.envFrom![0]!.secretRef!.name!;
  const GUESSED_NAME = `db-env-${hashOf([['PASSWORD', 'weak']])}`;

  it('has a Secret whose name confirms no guess of a password', async () => {
    await compose('up');
    const first = environmentName();
    assert.notEqual(first, GUESSED_NAME);
    await forgetInputs();
    await compose('up');
    assert.equal(environmentName(), first);
    await compose('down');
    assert.deepEqual(view().list('Secret', 'shop'), []);
  });

  it('has the steps of the plan in its result, and those of services in its history', async () => {
    await compose('up');
    define({ db: { ...DB, image: 'db:2' }, migrate: MIGRATE });
    const { changes } = JSON.parse((await compose('up -o json')).out) as { changes: string[] };
    assert.deepEqual(changes, [
      'update db: image; it stops before the new version starts',
      'run migrate',
    ]);
    assert.match(
      (await compose('history')).out,
      / create db; run migrate  [^]* update db: image; run migrate  /,
    );
  });
});
