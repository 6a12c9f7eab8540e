// The cluster holds a project's variables, for everybody who deploys it.

import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { useComposeProject } from './compose-project.ts';

describe('the variables of a Compose project', () => {
  const { api, write, define, attempt, compose, view, podOf } = useComposeProject();
  const password = (): string => {
    const name = podOf('web')!.containers[0]!.envFrom![0]!.secretRef!.name!;
    return atob(view().get('Secret', 'shop', name)!.data!['PASSWORD']!);
  };
  /** Runs a command in a second checkout, which has these variables. */
  function asColleague(line: string, variables?: string): ReturnType<typeof attempt> {
    const directory = join(api().directory, 'colleague');
    write('colleague/.env', variables ?? '');
    if (variables === undefined) rmSync(join(directory, '.env'));
    cpSync(join(api().directory, 'compose.yaml'), join(directory, 'compose.yaml'));
    return attempt(line, { directory });
  }

  beforeEach(async () => {
    define({
      web: { image: 'web:2', restart: 'always', environment: { PASSWORD: '${PASSWORD:?}' } },
    });
    write('.env', 'PASSWORD=first\nUNRELATED=token\n');
    await compose('up');
  });

  it('are enough for a colleague, also after `down`', async () => {
    assert.match((await asColleague('up')).out, /no changes/);
    await compose('down');
    assert.equal((await asColleague('up')).code, 0);
    assert.equal(password(), 'first');
  });

  it('are listed without their values, and without those that the project does not use', async () => {
    assert.match((await compose('env')).out, /^NAME +AGE +SET BY\nPASSWORD +\S+ +\S+\n$/);
    assert.match((await compose('env --show-values')).out, /^PASSWORD .* first$/m);
  });

  it('are set and removed by one command', async () => {
    await compose('env PASSWORD=a=b OTHER=1');
    await compose('env OTHER-');
    assert.doesNotMatch((await compose('env')).out, /OTHER/);
    assert.match((await attempt('env OTHER-')).err, /has no variable OTHER/);
    assert.match((await attempt('env 1st=secret')).err, /^skein: "1st" is neither/);
    await asColleague('up');
    assert.equal(password(), 'a=b');
  });

  it('are not replaced by a stale copy', async () => {
    write('.env', 'PASSWORD=second\n');
    await compose('up');
    const { code, err } = await asColleague('up', 'PASSWORD=first\n');
    assert.deepEqual([code, password()], [1, 'second']);
    assert.match(err, /PASSWORD in .env is older than the cluster's value/);
    assert.doesNotMatch(err, /=first|second/);
  });

  it("are replaced by a colleague's new value, which makes the first copy stale", async () => {
    const { code, err } = await asColleague('up', 'PASSWORD=third\n');
    assert.match(err, /PASSWORD in .env replaces the value that the cluster has had/);
    assert.deepEqual([code, (await attempt('up')).code, password()], [0, 1, 'third']);
  });
});
