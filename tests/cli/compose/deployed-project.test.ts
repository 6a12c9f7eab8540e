// The commands that act on a deployed Compose project: how they find it, and which services and pods they select.

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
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
