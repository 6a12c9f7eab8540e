// Everyday work with a Compose project: results for scripts, going back, renaming a volume, and a first `run`.

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { wrappedCommand, type ExecSettings } from '../../../cli/compose/exec-wrapper.ts';
import { useComposeProject } from './compose-project.ts';

describe('the owner of a Compose project', () => {
  const { api, write, define, compose, attempt, view, podOf } = useComposeProject();

  it('gets only JSON on standard output', async () => {
    define({ web: { image: 'web:2' } });
    const { version, changes, services } = JSON.parse((await compose('up -o json')).out);
    assert.deepEqual(
      [version, changes, services[0].name, services[0].state],
      [1, ['create web'], 'web', '1/1 ready'],
    );
    assert.deepEqual(JSON.parse((await compose('ps -o json')).out), []);
  });

  it('is told of missing external volumes and secrets before a service is stopped', async () => {
    define({ db: { image: 'db:1' } });
    await compose('up');
    write('compose.yaml', {
      services: { db: { image: 'db:2', volumes: ['old:/data'], secrets: ['key'] } },
      volumes: { old: { external: true } },
      secrets: { key: { external: true } },
    });
    const { err } = await attempt('up');
    assert.match(err, /db needs the external volume old, .* remove `external: true`/);
    assert.match(err, /db needs the external secret key, .*\nNothing was changed\./);
    assert.match(podOf('db')!.containers[0]!.image!, /^db:1@/);
  });

  it("gets the image's command for an empty one, as under Docker", async () => {
    define({ web: { image: 'web:2', command: '${UNSET:-}' } });
    await compose('up');
    assert.equal(podOf('web')!.containers[0]!.args, undefined);
  });

  it('sees commits and images, and goes further back with each rollback', async () => {
    const git = (...args: readonly string[]): string =>
      execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@a.test', ...args], {
        cwd: api().directory,
      })
        .toString()
        .trim();
    git('init', '-q');
    git('commit', '-q', '--allow-empty', '-m', 'first');
    for (const image of ['db:1', 'db:2', 'web:2']) {
      define({ web: { image } });
      await compose('up');
    }
    const commit = git('rev-parse', '--short', 'HEAD');
    assert.match(
      (await compose('history')).out,
      new RegExp(`^2 .* update web: image +${commit} +web=db:2@sha256:`, 'm'),
    );
    assert.match(
      (await compose('rollback')).err,
      new RegExp(`Going back to version 2 .*commit ${commit}, web=db:2@`),
    );
    assert.match((await compose('rollback')).err, /Going back to version 1 /);
    assert.match((await attempt('rollback')).err, /There is no earlier version/);
    assert.match(podOf('web')!.containers[0]!.image!, /^db:1@/);
  });

  it('gets no empty database from a renamed volume, also after `down`', async () => {
    const withVolume = (service: string, volume: string, settings: object = {}): void =>
      write('compose.yaml', {
        name: 'shop',
        services: { [service]: { image: 'db:1', volumes: [`${volume}:/data`] } },
        volumes: { [volume]: settings },
      });
    const isRefused = async (): Promise<void> => {
      const { code, err } = await attempt('up');
      assert.deepEqual(
        [
          code,
          /new, empty volume other at .data, and not its data in volume data\. .* `name: data`/.test(
            err,
          ),
        ],
        [1, true],
        err,
      );
    };
    withVolume('db', 'data');
    await compose('up');
    withVolume('postgres', 'other');
    await isRefused();
    withVolume('db', 'other', { name: 'data' });
    assert.match((await compose('up')).out, /^no changes/);
    await compose('down');
    withVolume('db', 'other');
    await isRefused();
    await compose('up --empty-volumes');
    assert.equal(view().list('PersistentVolumeClaim').length, 2);
    withVolume('db', 'data');
    assert.match(
      (await compose('up')).err,
      /gets the existing volume data .* stays in volume other/,
    );
  });

  it("gets each included project's secret from its own env file, and never sees it printed", async () => {
    for (const name of ['web', 'db']) {
      write(`${name}/.env`, `TOKEN=token-of-${name}`);
      write(`${name}/compose.yaml`, {
        services: { [name]: { image: 'web:2', secrets: [`${name}-token`] } },
        secrets: { [`${name}-token`]: { environment: 'TOKEN' } },
      });
    }
    write('compose.yaml', { name: 'shop', include: ['web/compose.yaml', 'db/compose.yaml'] });
    await compose('up');
    const values = view()
      .list('Secret')
      .filter(({ metadata }) => metadata.name.includes('-secret-'))
      .flatMap(({ data = {} }) => Object.values(data).map((text) => atob(text)));
    assert.deepEqual(values.toSorted(), ['token-of-db', 'token-of-web']);
    assert.doesNotMatch((await compose('config')).out, /token-of/);
  });

  it('can run a command before the first deployment, which starts only its dependencies', async () => {
    define({
      db: { image: 'db:1' },
      web: { image: 'web:2', volumes: ['data:/data'], depends_on: ['db'] },
      other: { image: 'db:2' },
    });
    const names = (kind: 'Deployment' | 'PersistentVolumeClaim' | 'Pod'): readonly string[] =>
      view()
        .list(kind)
        .map(({ metadata }) => metadata.name);
    assert.equal((await compose('run -d --name first --no-deps -u 7 web setup')).out, 'first\n');
    assert.deepEqual([names('Deployment'), names('PersistentVolumeClaim')], [[], ['data']]);
    assert.equal(
      view().get('Pod', 'shop', 'first')!.spec!.containers[0]!.securityContext!.runAsUser,
      7,
    );
    await compose('run -d web setup');
    assert.deepEqual(names('Deployment'), ['db']);
    define({ db: { image: 'db:2' }, web: { image: 'web:2', depends_on: ['db'] } });
    await compose('run -d web setup');
    assert.match(podOf('db')!.containers[0]!.image!, /^db:1@/);
    await compose('down');
    assert.deepEqual(names('Pod'), []);
  });
});

describe('the settings of `compose exec`', () => {
  const run = (
    argv: readonly string[],
    settings: Partial<ExecSettings>,
  ): ReturnType<typeof spawnSync> => {
    const [program, ...args] = wrappedCommand(argv, {
      user: undefined,
      workingDir: undefined,
      environment: [],
      isDetached: false,
      ...settings,
    });
    return spawnSync(program!, args, { encoding: 'utf8' });
  };

  it('reach the command as text', () => {
    const { stdout } = run(['sh', '-c', 'echo "$PWD $A $1"', 'sh', '$(b)'], {
      workingDir: '/usr',
      environment: [['A', '$(a) *']],
      user: `${process.getuid!()}:${process.getgid!()}`,
    });
    assert.equal(stdout, '/usr $(a) * $(b)\n');
  });

  it('fail with the name of what is missing', () => {
    for (const settings of [{ user: 'absent' }, { user: '0:absent' }, { workingDir: '/absent' }]) {
      const { status, stderr } = run(['true'], settings);
      assert.deepEqual([status, /absent/.test(String(stderr))], [126, true]);
    }
    assert.equal(run(['absent'], { isDetached: true }).status, 127);
  });
});
