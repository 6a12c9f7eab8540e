// `skein deploy` and `skein undeploy` delete a volume only with --delete-volumes.

import { deepEqual, equal } from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExtraResource } from '../../../actors/api/extra-resources.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { ok } from '../../../runtime/index.ts';
import { createMemoryStore } from '../../actors/objects/memory-store.ts';
import { startApiServer, type ApiServer } from '../api-server.ts';

/** Without replicas the rollout needs no node. */
const WEB = { image: 'web:1', deploy: { replicas: 0 } };

const noImages: ExtraResource = {
  plural: 'loadedimages',
  singular: 'loadedimage',
  kind: 'LoadedImage',
  verbs: ['list'],
  handler: () => Promise.resolve(ok({ body: { metadata: {}, items: [] } })),
};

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
    const store = createMemoryStore();
    api = await startApiServer({ store, extras: [noImages] });
    const objects = createObjects(store);
    // Plays the Deployment controller.
    objects.view.watch(['Deployment'], ({ key }) => {
      const found = objects.view.get('Deployment', key.namespace, key.name);
      const { generation = 1 } = found?.metadata ?? {};
      if (found === undefined || found.status?.observedGeneration === generation) return;
      const object = { ...found, status: { observedGeneration: generation } };
      void objects.write([{ type: 'update', kind: 'Deployment', object }]);
    });
    writeProject({
      services: { web: { ...WEB, volumes: ['data:/data:nocopy'] } },
      volumes: { data: {} },
    });
    await skein('deploy');
  });
  afterEach(() => api.close());

  for (const command of ['deploy', 'undeploy']) {
    it(`is deleted by ${command} only with --delete-volumes`, async () => {
      writeProject({ services: { web: WEB } });
      await skein(command);
      deepEqual(claims(), ['data']);
      await skein(command, '--delete-volumes');
      deepEqual(claims(), []);
    });
  }
});
