// `skein compose`: its command lines, the pod of `run`, and the commands that need no machine.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { commands } from '../../../cli/command-table.ts';
import { builtServices } from '../../../cli/compose/deploy/images.ts';
import { fromDockerLine } from '../../../cli/compose/project-flags.ts';
import type { ComposeProject } from '../../../cli/compose/project.ts';
import { oneOffPod, type OneOff } from '../../../cli/compose/translate/one-off.ts';
import { runAs, type Ran } from '../api-server.ts';
import { IDLE, startComposeApi, type ComposeApi } from './compose-api.ts';
import { translate } from './translation.ts';

describe('a command line of Docker', () => {
  for (const [typed, meant] of [
    ['-f a.yaml -p shop logs -f web', 'logs --file a.yaml -p shop -f web'],
    ['exec -T db psql -U postgres', 'exec -T db -- psql -U postgres'],
    ['run --rm -e A=1 -w /app web ls -l', 'run --rm -e A=1 -w /app web -- ls -l'],
    ['exec db -- ls', 'exec db -- ls'],
    ['up -d web db', 'up -d web db'],
    ['-f a.yaml nonsense', '-f a.yaml nonsense'],
  ] as const)
    it(`\`${typed}\` means \`${meant}\``, () => {
      const words = fromDockerLine(['compose', ...typed.split(' ')], commands);
      assert.equal(words.join(' '), `compose ${meant}`);
    });
});

describe('the pod of `skein compose run`', () => {
  const [web] = translate(`
services:
  web:
    image: web:1
    command: [serve]
    ports: ['80:80']
    environment: { A: b }
    volumes: [data:/data]
volumes: { data: {} }
`).services;
  const plain: OneOff = {
    name: 'once',
    entrypoint: undefined,
    command: [],
    workingDir: undefined,
    stdin: false,
    tty: false,
  };
  const specOf = (run: Partial<OneOff>): NonNullable<Pod['spec']> =>
    oneOffPod(web!, { ...plain, ...run }).spec as never;

  it("has the service's variables and volumes, and never gets its connections", () => {
    const { containers, volumes, readinessGates, restartPolicy } = specOf({});
    const { args, envFrom, ports, readinessProbe } = containers[0]!;
    assert.deepEqual(
      [args, envFrom?.length, ports, readinessProbe],
      [['serve'], 1, undefined, undefined],
    );
    assert.equal(volumes?.[0]?.persistentVolumeClaim?.claimName, 'data');
    assert.deepEqual([readinessGates?.length, restartPolicy], [1, 'Never']);
  });

  it("can open the service's private files and devices", () => {
    const [own] = translate(`
services:
  web: { image: 'web:1', user: '1000', devices: [/dev/fuse], x-skein: { machine: m1 }, configs: [{ source: key, mode: 0400 }] }
configs: { key: { content: text } }
`).services;
    assert.deepEqual(Object.keys(oneOffPod(own!, plain).metadata.annotations ?? {}).toSorted(), [
      'skein.dev/file-owners',
      'skein.dev/host-devices',
    ]);
  });

  it('passes the words of its command on as text', () => {
    const { args } = specOf({ command: ['echo', '$(A)'] }).containers[0]!;
    assert.deepEqual(args, ['echo', '$$(A)']);
  });

  it("drops the service's command with its entrypoint", () => {
    const { command, args = [] } = specOf({ entrypoint: 'sh' }).containers[0]!;
    assert.deepEqual([command, args], [['sh'], []]);
  });
});

describe('the images of a project', () => {
  it('are built after those of their dependencies', () => {
    const services = { app: { build: {}, depends_on: { base: {} } }, base: { build: {} }, db: {} };
    assert.deepEqual(builtServices({ model: { services } } as unknown as ComposeProject), [
      'base',
      'app',
    ]);
  });
});

describe('`skein compose`', () => {
  let api: ComposeApi;
  beforeEach(async () => {
    api = await startComposeApi();
    const services = { web: { ...IDLE, image: 'web:${TAG:-1}' }, db: IDLE };
    writeFileSync(join(api.directory, 'compose.yaml'), JSON.stringify({ name: 'shop', services }));
  });
  afterEach(() => api.close());
  function compose(line: string): Promise<Ran> {
    const { directory } = api;
    const environment = { SKEIN_KUBECONFIG: join(directory, 'kubeconfig') };
    return runAs({ directory, environment }, ['compose', ...line.split(' ')]);
  }
  const deployments = (): number => api.fixture.options.objects.view.list('Deployment').length;

  it('deploys, lists and removes a project', async () => {
    assert.equal((await compose('up -d')).code, 0);
    assert.equal(deployments(), 2);
    assert.match((await compose('ps web')).out, /^SERVICE .*\nweb +not running\s*$/);
    assert.equal((await compose('down')).code, 0);
    assert.equal(deployments(), 0);
  });

  it('starts no service that has zero replicas on purpose', async () => {
    await compose('up');
    for (const verb of ['start', 'restart'])
      assert.equal((await compose(`${verb} web`)).out, 'web is scaled to 0 replicas\n');
    assert.equal(
      api.fixture.options.objects.view.get('Deployment', 'shop', 'web')?.spec?.replicas,
      0,
    );
  });

  it('prints the project after interpolation', async () => {
    const { services } = JSON.parse((await compose('config --format json')).out);
    assert.equal(services.web.image, 'web:1');
    assert.deepEqual((await compose('config --services')).out.split('\n').sort(), [
      '',
      'db',
      'web',
    ]);
  });

  for (const [line, message] of [
    ['stop', /no service in namespace shop: run `skein compose up`/],
    ['cp web:/a .', /web is not running/],
    ['cp a b', /FILE SERVICE:FILE/],
    ['run -v nothing:/a web ls', /no volume nothing/],
    ['exec web ls', /web is not running/],
    ['exec web', /Specify a command/],
    ['logs wbe', /wbe/],
  ] as const)
    it(`explains why \`${line}\` fails before the first deployment`, async () => {
      const { code, err } = await compose(line);
      assert.notEqual(code, 0);
      assert.match(err, message);
    });
});
