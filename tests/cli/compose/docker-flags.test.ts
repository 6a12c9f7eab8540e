// Flags that scripts for `docker compose` have.

import assert from 'node:assert/strict';
import type { ProjectObjects } from '../../../cli/compose/deploy/project-objects.ts';
import { checkStopTimeout } from '../../../cli/compose/stop-timeout.ts';
import { SERVICE_LABEL } from '../../../cli/compose/translate/names.ts';
import type { Arguments } from '../../../cli/shell/flags.ts';
import { useComposeProject } from './compose-project.ts';

describe('a script for Docker', () => {
  const { write, define, compose, attempt, view } = useComposeProject();

  it('may choose the style of the output, and remove images', async () => {
    define({ web: { image: 'web:2' } });
    await compose('--ansi never --progress=plain --compatibility up -d');
    await compose('restart -t 1');
    await compose('down -t0 --rmi all');
    assert.equal(view().list('Deployment').length, 0);
  });

  it('keeps the input of a detached `run` open', async () => {
    define({ web: { image: 'web:2' } });
    await compose('run -d --name open web sh');
    await compose('run -d --interactive=false --name closed web sh');
    const stdinOf = (name: string): boolean | undefined =>
      view().get('Pod', 'shop', name)!.spec!.containers[0]!.stdin;
    assert.deepEqual([stdinOf('open'), stdinOf('closed')], [true, undefined]);
  });

  it('gives `run` variables from a file', async () => {
    define({ web: { image: 'web:2' } });
    write('more.env', 'A=file\nB="two words"');
    await compose('run -d --name once --env-from-file more.env -e A=flag web env');
    const { env, envFrom } = view().get('Pod', 'shop', 'once')!.spec!.containers[0]!;
    const { data } = view().get('Secret', 'shop', envFrom![0]!.secretRef!.name!)!;
    assert.deepEqual([env, data], [undefined, { A: btoa('flag'), B: btoa('two words') }]);
    assert.match(
      (await attempt('run --env-from-file absent web env')).err,
      /absent: there is no such file/,
    );
  });
});

describe('the timeout of `compose stop`', () => {
  const pod = {
    metadata: { labels: { [SERVICE_LABEL]: 'db' } },
    spec: { terminationGracePeriodSeconds: 10 },
  };
  const objects = { list: () => Promise.resolve([pod]) } as unknown as ProjectObjects;
  const check = (seconds: number, keys?: readonly string[]): Promise<void> =>
    checkStopTimeout({ count: () => seconds } as unknown as Arguments, objects, keys);

  it('is refused if a selected service would be killed earlier', async () => {
    await check(10);
    await check(60, ['web']);
    await assert.rejects(check(60), /db would be killed after 10 s/);
  });
});
