// The commands that act on a deployed Compose project: how they find it, and which services and pods they select.

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ProjectObjects } from '../../../cli/compose/deploy/project-objects.ts';
import { podForExec } from '../../../cli/compose/service-pods.ts';
import { ONE_OFF } from '../../../cli/compose/translate/one-off.ts';
import { useComposeProject } from './compose-project.ts';

describe('a deployed Compose project', () => {
  const { api, write, define, compose, attempt, view } = useComposeProject();
  const remove = (file: string): void => rmSync(join(api().directory, file));
  const started = (): readonly string[] =>
    view()
      .list('Deployment')
      .filter(({ spec }) => spec?.replicas !== 0)
      .map(({ metadata }) => metadata.name)
      .toSorted();

  it('is found by its name in a folder without files', async () => {
    define({ web: { image: 'web:2', depends_on: ['my_db'] }, my_db: { image: 'db:1' } });
    await compose('up');
    remove('compose.yaml');
    assert.match((await compose('-p shop ps')).out, /^my_db .*\nweb /m);
    assert.equal((await compose('-p shop stop')).out, 'web stopped\nmy_db stopped\n');
    await compose('-p shop start my_db');
    assert.deepEqual(started(), ['my-db']);
    assert.match((await attempt('-p shop logs wbe')).err, /no service wbe/);
    assert.match((await attempt('ps')).err, /no compose.yaml/);
    assert.match((await attempt('-p shop --environment staging stop')).err, /no compose.yaml/);
    const SKEIN_KUBECONFIG = join(api().directory, 'kubeconfig');
    await compose('down', { environment: { SKEIN_KUBECONFIG, COMPOSE_PROJECT_NAME: 'shop' } });
    assert.deepEqual(started(), []);
  });

  it('starts the stopped dependencies of a named service', async () => {
    const needing = (...keys: readonly string[]): object => ({ image: 'web:2', depends_on: keys });
    define({ web: needing('api'), api: needing('db'), db: needing(), other: needing('db') });
    await compose('up');
    await compose('stop');
    assert.equal(
      (await compose('start web')).out.match(/^\w+ started$/gm)?.join(),
      'db started,api started,web started',
    );
    await compose('stop');
    remove('compose.yaml');
    await compose('-p shop start api');
    assert.deepEqual(started(), ['api', 'db']);
  });

  it('restarts the running services that ask for it with their dependency', async () => {
    const needing = (key: string, restart: boolean): object => ({
      image: 'web:2',
      depends_on: { [key]: { condition: 'service_started', restart } },
    });
    define({
      web: needing('api', true),
      api: needing('db', true),
      db: { image: 'db:1' },
      other: needing('db', false),
      idle: needing('db', true),
    });
    await compose('up');
    await compose('stop idle');
    assert.deepEqual((await compose('restart db')).out.match(/^\w+(?= restarted$)/gm), [
      'db',
      'api',
      'web',
    ]);
  });

  it('lists the deployed services of an inactive profile, and with -a the pods of `run`', async () => {
    define({ web: { image: 'web:2' }, my_tool: { image: 'db:1', profiles: ['tools'] } });
    await compose('up web');
    assert.doesNotMatch((await compose('ps')).out, /tool/);
    await compose('up my_tool');
    assert.match((await compose('ps')).out, /^my_tool /m);
    await compose('run -d --name once web sleep 9');
    assert.deepEqual([(await compose('ps -q')).out, (await compose('ps -aq')).out], ['', 'once\n']);
  });

  it('can be listed, stopped and removed without the env files of its services', async () => {
    define({ web: { image: 'web:2', env_file: 'web.env' } });
    write('web.env', 'A=b');
    await compose('up');
    remove('web.env');
    assert.match((await attempt('up')).err, /no env file web.env/);
    for (const verb of ['ps', 'stop', 'start', 'down']) await compose(verb);
    assert.deepEqual(started(), []);
  });
});

describe('the pod of `compose exec`', () => {
  const running = (name: string, labels: Record<string, string>): object => ({
    metadata: { name, labels },
    status: { containerStatuses: [{ state: { running: {} } }] },
  });
  const [once, replica] = [running('once', { [ONE_OFF]: 'true' }), running('replica', {})];
  async function chosenFrom(pods: readonly Pod[], index?: number): Promise<string | undefined> {
    const list = (_kind: string, labels: Record<string, string>): Promise<readonly Pod[]> =>
      Promise.resolve(pods.filter((pod) => labels[ONE_OFF] === undefined || pod === once));
    return (await podForExec({ list } as unknown as ProjectObjects, 'web', index)).metadata!.name;
  }

  it('is one of `run` only without a replica and without --index', async () => {
    assert.deepEqual(
      [await chosenFrom([once, replica]), await chosenFrom([once])],
      ['replica', 'once'],
    );
    await assert.rejects(chosenFrom([once], 1), /web is not running/);
  });
});
