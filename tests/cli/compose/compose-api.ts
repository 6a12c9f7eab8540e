// An API server on which Compose projects without replicas can be deployed.

import type { ExtraResource } from '../../../actors/api/extra-resources.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { ok } from '../../../runtime/index.ts';
import { createMemoryStore, type MemoryStore } from '../../actors/objects/memory-store.ts';
import { startApiServer, type ApiServer } from '../api-server.ts';

/** Without replicas the rollout needs no node. */
export const IDLE = { image: 'web:1', deploy: { replicas: 0 } };

const noImages: ExtraResource = {
  plural: 'loadedimages',
  singular: 'loadedimage',
  kind: 'LoadedImage',
  verbs: ['list'],
  handler: () => Promise.resolve(ok({ body: { metadata: {}, items: [] } })),
};

export type ComposeApi = ApiServer & { readonly store: MemoryStore };

export async function startComposeApi(): Promise<ComposeApi> {
  const store = createMemoryStore();
  const api = await startApiServer({ store, extras: [noImages] });
  const objects = createObjects(store);
  // Plays the Deployment controller.
  objects.view.watch(['Deployment'], ({ key }) => {
    const found = objects.view.get('Deployment', key.namespace, key.name);
    const { generation = 1 } = found?.metadata ?? {};
    if (found === undefined || found.status?.observedGeneration === generation) return;
    const object = { ...found, status: { observedGeneration: generation } };
    void objects.write([{ type: 'update', kind: 'Deployment', object }]);
  });
  return { ...api, store };
}
