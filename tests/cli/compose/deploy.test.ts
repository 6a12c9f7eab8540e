// `skein deploy` and `skein undeploy` delete a volume only with --delete-volumes.

import { deepEqual, equal } from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { IDLE, startComposeApi } from './compose-api.ts';
import type { ApiServer } from '../api-server.ts';

describe('the volume of a Compose project', () => {
  let api: ApiServer;
  const skein = async (...line: string[]): Promise<void> => {
    const { code, err } = await api.skein(line);
    equal(code, 0, err);
  };
  const writeProject = (project: object): void =>
    writeFileSync(
      join(api.directory, 'compose.yaml'),
      JSON.stringify({ name: 'shop', ...project }),
    );
  const claims = (): readonly (string | undefined)[] =>
    api.fixture.options.objects.view
      .list('PersistentVolumeClaim')
      .flatMap(({ metadata }) => (metadata?.deletionTimestamp === undefined ? metadata?.name : []));

  beforeEach(async () => {
    api = await startComposeApi();
    writeProject({
      services: { web: { ...IDLE, volumes: ['data:/data:nocopy'] } },
      volumes: { data: {} },
    });
    await skein('deploy');
  });
  afterEach(() => api.close());

  for (const command of ['deploy', 'undeploy']) {
    it(`is deleted by ${command} only with --delete-volumes`, async () => {
      writeProject({ services: { web: IDLE } });
      await skein(command, ...(command === 'deploy' ? ['--empty-volumes'] : []));
      deepEqual(claims(), ['data']);
      await skein(command, '--delete-volumes');
      deepEqual(claims(), []);
    });
  }
});
