// Plants a unique value in each place that can carry a secret, and reads everything that other people may read.

import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { laptopOf } from './people.ts';
import { runOnSite, type Site } from './site.ts';
import { builtInKinds } from '../../../../actors/kinds/served-kinds.ts';

const MARK = 'canary';
const IMAGE = 'registry.test/db:1';

/** Each call gives another value: as text, as a variable of `.env`, or as a file. */
function createPlanter({ write, home }: Site) {
  const planted: string[] = [];
  const variables: string[] = [];
  const text = (): string => {
    planted.push(`${MARK}${planted.length}x`);
    return planted.at(-1)!;
  };
  const name = (value = text()): string => {
    variables.push(`V${variables.length}='${value}'`);
    write('.env', variables.join('\n'));
    return `V${variables.length - 1}`;
  };
  const file = (path: string, content = text(), mode = 0o644): string => {
    mkdirSync(join(home, path, '..'), { recursive: true });
    write(path, content);
    chmodSync(join(home, path), mode);
    return `./${path}`;
  };
  return { planted, text, name, file, variable: (value?: string): string => `\${${name(value)}}` };
}

function projectOf({ text, name, file, variable }: ReturnType<typeof createPlanter>): object {
  /** The forms in which a command can have a variable. */
  const commands = [
    (): string => `simulate polite --password=${variable()}`,
    (): string => `simulate polite ${variable(`${text()} "${text()}"`)}`,
    (): string[] => ['simulate', 'polite', `postgres://u:${variable()}@db`],
    (): string[] => ['simulate', 'polite', `\${UNSET:-${variable()}}`],
  ];
  const words = (command: string | string[]): string | string[] =>
    typeof command === 'string' ? command : ['CMD', ...command];
  const running = commands.map((command) => ({
    image: IMAGE,
    restart: 'always',
    entrypoint: command(),
    command: command(),
    healthcheck: { test: words(command()), interval: '1s' },
    post_start: [{ command: command() }, { command: command() }],
    pre_stop: [{ command: command() }],
    'x-skein': { before_backup: command() },
  }));
  file('folder/settings.ini');
  const files = {
    image: IMAGE,
    restart: 'always',
    environment: {
      LITERAL: text(),
      FROM_VARIABLE: variable(),
      'odd:name[0]': text(),
      [name()]: null,
    },
    env_file: file('app.env', `IN_FILE=${text()}`),
    labels: [`token=${variable()}`],
    deploy: { labels: { token: variable() } },
    volumes: [
      `${file('app.yml')}:/app.yml:ro`,
      `${file('key', text(), 0o600)}:/key:ro`,
      './folder:/folder:ro',
    ],
    configs: ['file', 'content', 'variable'],
    secrets: ['file', 'variable'],
    expose: [80],
    'x-skein': { password: `anna:${variable()}`, host: 'shop.test', tls: false },
  };
  return {
    name: 'shop',
    services: {
      ...Object.fromEntries(running.map((service, index) => [`form${index}`, service])),
      files,
      task: { image: IMAGE, command: `simulate exit=0 ${variable()}`, 'x-skein': { job: true } },
    },
    jobs: {
      nightly: { image: IMAGE, command: commands[0]!(), triggers: { schedule: ['@daily'] } },
    },
    configs: {
      file: { file: file('config') },
      content: { content: `a=${variable()} b=${text()}` },
      variable: { environment: name() },
    },
    secrets: { file: { file: file('secret') }, variable: { environment: name() } },
  };
}

function manifestsOf({ text }: ReturnType<typeof createPlanter>): string {
  const secretKeyRef = { name: 'own', key: 'plain' };
  const container = {
    name: 'main',
    image: IMAGE,
    command: ['simulate', 'exit=1', '$(PASSWORD)'],
    env: [{ name: 'PASSWORD', valueFrom: { secretKeyRef } }],
  };
  return [
    {
      kind: 'Secret',
      metadata: { name: 'own' },
      stringData: { plain: text() },
      data: { encoded: btoa(text()) },
    },
    { kind: 'Pod', metadata: { name: 'crashing' }, spec: { containers: [container] } },
  ]
    .map((object) => JSON.stringify({ apiVersion: 'v1', ...object }))
    .join('\n---\n');
}

describe('the secrets of a project', () => {
  it("show to no viewer, other project's editor or receiver of alerts", () =>
    runOnSite({ aws: 1 }, async (site) => {
      const { skein, skeinFails, write, world, notices } = site;
      const planter = createPlanter(site);
      await skein('create namespace kube-system');
      await skein(`alerts to https://hooks.test/${planter.text()}`);
      // The second round changes every value, which the history records.
      for (const _round of [1, 2]) {
        write('compose.yaml', JSON.stringify(projectOf(planter), undefined, 1));
        write('own.yaml', manifestsOf(planter));
        await skein('deploy');
        await skein('apply -f own.yaml');
      }
      await skein(`compose run -d -e TOKEN=${planter.text()} form0`);
      const failing = {
        image: IMAGE,
        restart: 'always',
        command: `simulate exit=1 ${planter.variable()}`,
      };
      write('bad.yaml', JSON.stringify({ services: { failing } }));
      await skeinFails('deploy -f compose.yaml -f bad.yaml');
      await skein('create namespace blog');
      await world.sleep(400);

      // The reference is generated from the resources that a peer serves.
      const own = readFileSync('docs/reference/api.md', 'utf8').match(/(?<=^### )\w+/gm)!;
      const resources = [...builtInKinds.all.map(({ names }) => names.plural), ...own];
      const lines = [
        ...resources.flatMap((one) =>
          ['-A', '-n shop'].map((scope) => `get ${one} ${scope} -o json`),
        ),
        'why',
        'why -o json',
        'why pod/crashing',
        'events',
        'describe pods',
        'doctor',
        'alerts',
        'compose history -p shop',
        'compose ps -p shop',
        'rollout history deployment/form0',
      ];
      const readAs = async (...roles: readonly string[]): Promise<string> => {
        const laptop = laptopOf(site, 'user:other', ...roles);
        const outputs: string[] = [];
        for (const line of lines) outputs.push((await laptop.run('aws', line)).output);
        return outputs.join('\n');
      };
      const leaksIn = (text: string): readonly string[] => {
        const decoded = [...text.matchAll(/"([\w+/]{8,}=*)"/g)].map(([, one]) =>
          Buffer.from(one!, 'base64').toString(),
        );
        return [text, ...decoded].flatMap(
          (one) => one.match(new RegExp(`.{0,80}${MARK}\\d+x`, 'g')) ?? [],
        );
      };
      const viewed = await readAs('view');
      assert.match(viewed, /SKEIN_VALUE_1/);
      assert.deepEqual(leaksIn(viewed), []);
      assert.deepEqual(leaksIn(await readAs('view:shop', 'edit:blog')), []);
      assert.match(notices.join(), /crashing/);
      assert.deepEqual(leaksIn(notices.join('\n')), []);
      assert.ok(leaksIn(await skein('get secrets -o json')).length > planter.planted.length / 2);
    }));
});
