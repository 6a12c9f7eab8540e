// The keys that shape a container's life, and the guard for paths that would lose their data.

import assert from 'node:assert/strict';
import { processSettingsOf } from '../../../actors/kinds/pod/process-settings.ts';
import { templateOf } from '../../../cli/compose/translate/pod-template.ts';
import type { Application } from '../../../cli/compose/translate/context.ts';
import { useComposeProject } from './compose-project.ts';
import { translate } from './translation.ts';

const withApp = (keys: object): Application =>
  translate(JSON.stringify({ services: { app: { image: 'app', restart: 'always', ...keys } } }));

describe('the process of a Compose service', () => {
  it('gets its stop signal, its limits and its umask', () => {
    const ulimits = { nofile: { soft: 100, hard: 200 }, memlock: -1 };
    const { services } = withApp({ stop_signal: 'quit', ulimits, umask: '0027' });
    assert.deepEqual(processSettingsOf(templateOf(services[0]!.workload)), {
      stopSignal: 'SIGQUIT',
      ulimits: [
        { name: 'memlock', soft: -1, hard: -1 },
        { name: 'nofile', soft: 100, hard: 200 },
      ],
      umask: 0o27,
    });
  });

  it('is refused with a value that cannot be applied', () => {
    for (const [keys, message] of [
      [{ stop_signal: 'SIGSOON' }, /must be a signal such as SIGQUIT/],
      [{ ulimits: { nofile: { soft: 2, hard: 1 } } }, /must not be above the hard limit 1/],
      [{ ulimits: { rtprio: 99 } }, /rtprio is not supported/],
    ] as const)
      assert.match(JSON.stringify(withApp(keys).errors), message);
  });

  it('starts after the steps of pre_start, which run in their order', () => {
    const { services, errors } = withApp({ pre_start: [{ command: 'one' }, { command: 'two' }] });
    assert.deepEqual(errors, []);
    assert.deepEqual(
      services.map(({ name, workload, dependencies }) => [
        name,
        workload.kind,
        ...dependencies.map((one) => one.name),
      ]),
      [
        ['app-pre-start-1', 'Job'],
        ['app-pre-start-2', 'Job', 'app-pre-start-1'],
        ['app', 'Deployment', 'app-pre-start-1', 'app-pre-start-2'],
      ],
    );
  });
});

describe('a path with data', () => {
  const { api, define, attempt, compose } = useComposeProject();
  const OLD = '/var/lib/postgresql/data';
  const db = (image: string, ...volumes: readonly string[]): void =>
    define({ db: { image, restart: 'always', volumes: volumes.map((one) => `${one}:nocopy`) } });

  it('is not left empty unasked', async () => {
    db('db:1', `data:${OLD}`);
    await compose('up');
    for (const volumes of [[], ['data:/var/lib/postgresql'], ['data:/elsewhere']]) {
      db('db:1', ...volumes);
      const { code, err } = await attempt('up');
      assert.deepEqual([code, err.includes(OLD)], [1, true], err);
    }
    await compose('up --empty-volumes');
  });

  it('is not left empty by a new image that has its VOLUME elsewhere', async () => {
    api().registry.set('db:1', { content: '1', config: { Volumes: { [OLD]: {} } } });
    api().registry.set('db:2', {
      content: '2',
      config: { Volumes: { ['/var/lib/postgresql']: {} } },
    });
    db('db:1');
    await compose('up');
    db('db:2');
    const { code, err } = await attempt('up');
    assert.deepEqual([code, err.includes(OLD)], [1, true], err);
  });
});
