// The typed API: commands name resources instead of paths, and get the server's own types.

import type { SendJson } from './collection.ts';
import { accessResources } from './access-resources.ts';
import { healthResources } from './health-resources.ts';
import { imageResources } from './image-resources.ts';
import { networkResources } from './network-resources.ts';
import { storedKinds } from './stored-kinds.ts';
import { zoneResources } from './zone-resources.ts';
import { machineResources } from './machine-resources.ts';
import { storageResources } from './storage-resources.ts';

export function createApi(send: SendJson) {
  return {
    ...storedKinds(send),
    ...accessResources(send),
    ...healthResources(send),
    ...imageResources(send),
    ...machineResources(send),
    ...networkResources(send),
    ...storageResources(send),
    ...zoneResources(send),
  };
}

export type Api = ReturnType<typeof createApi>;
