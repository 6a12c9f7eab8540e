// An API server on which Compose projects can be deployed. It plays a registry, a machine and the controllers.

import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import type { ContainerStatus } from 'kubernetes-types/core/v1.d.ts';
import type { ExtraResource } from '../../../actors/api/extra-resources.ts';
import type { ImageConfig } from '../../../actors/index.ts';
import type { Stored } from '../../../actors/kinds/kinds.ts';
import { fullImageName } from '../../../actors/kinds/values/image-reference.ts';
import { credentialsIn } from '../../../actors/objects/images/registry-secrets.ts';
import type { Objects } from '../../../actors/objects/objects.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { ok } from '../../../runtime/index.ts';
import { createMemoryStore, type MemoryStore } from '../../actors/objects/memory-store.ts';
import { startApiServer, type ApiServer } from '../api-server.ts';

/** Without replicas, no image is pulled. */
export const IDLE = { image: 'web:1', deploy: { replicas: 0 } };

/** The annotation of a pod or a Job that does not end by itself. */
export const ENDLESS = 'test.example/endless';

export interface PublishedImage {
  /** Decides the digest. */
  readonly content: string;
  readonly config?: ImageConfig;
  /** The password of a private image. */
  readonly password?: string;
}

export const digestOf = (content: string): string =>
  `sha256:${createHash('sha256').update(content).digest('hex')}`;

/** The resource calls each image by its last path segment. */
const loadedImages = (images: Set<string>): ExtraResource => ({
  plural: 'loadedimages',
  singular: 'loadedimage',
  kind: 'LoadedImage',
  verbs: ['list', 'delete'],
  handler: ({ verb, name }) => {
    const items = [...images].map((image) => ({
      metadata: { name: basename(image).replace(':', '-') },
      spec: { image },
    }));
    if (verb === 'delete')
      images.delete(items.find(({ metadata }) => metadata.name === name)!.spec.image);
    return Promise.resolve(ok({ body: { metadata: {}, items } }));
  },
});

export interface ComposeApi extends ApiServer {
  readonly store: MemoryStore;
  /** The names of the loaded images. */
  readonly loaded: Set<string>;
  /** By name and tag. */
  readonly registry: Map<string, PublishedImage>;
}

type Registry = ComposeApi['registry'];

const publishedFor = (registry: Registry, pod: Stored<'Pod'>): PublishedImage | undefined =>
  registry.get(pod.spec!.containers[0]!.image!.split('@')[0]!);

/** Every pod that the command creates ends at once. */
function playMachine({ view, write }: Objects, registry: Registry): void {
  view.watch(['Pod'], ({ key }) => {
    const pod = view.get('Pod', key.namespace, key.name);
    if (pod === undefined || pod.status?.containerStatuses !== undefined) return;
    if (pod.metadata.annotations?.[ENDLESS] !== undefined) return;
    const { name, image = '' } = pod.spec!.containers[0]!;
    const found = publishedFor(registry, pod);
    const secrets = (pod.spec!.imagePullSecrets ?? []).flatMap(
      (one) => view.get('Secret', key.namespace, one.name!) ?? [],
    );
    const isPulled =
      found !== undefined &&
      (found.password === undefined ||
        credentialsIn(secrets, image)[0]?.password === found.password);
    const imageID = isPulled
      ? fullImageName(`${image.split('@')[0]}@${digestOf(found.content)}`)
      : '';
    const state = isPulled
      ? { terminated: { exitCode: 0 } }
      : {
          waiting: {
            reason: 'ErrImagePull',
            message: image.endsWith(':limited') ? '429 Too Many Requests' : 'not found',
          },
        };
    const container: ContainerStatus = {
      name,
      image,
      imageID,
      ready: false,
      restartCount: 0,
      state,
    };
    const status = {
      phase: isPulled ? 'Succeeded' : 'Pending',
      containerStatuses: [container],
    } as const;
    void write([
      {
        type: 'update',
        kind: 'Pod',
        object: { ...pod, status: { ...status, containerStatuses: [container] } },
      },
    ]);
  });
}

/** Every Deployment is available at once, and every Job complete. */
function playControllers({ view, write }: Objects): void {
  view.watch(['Deployment'], ({ key }) => {
    const found = view.get('Deployment', key.namespace, key.name);
    const { generation = 1 } = found?.metadata ?? {};
    if (found === undefined || found.status?.observedGeneration === generation) return;
    const replicas = found.spec?.replicas ?? 1;
    const counts = {
      replicas,
      updatedReplicas: replicas,
      readyReplicas: replicas,
      availableReplicas: replicas,
    };
    void write([
      {
        type: 'update',
        kind: 'Deployment',
        object: { ...found, status: { observedGeneration: generation, ...counts } },
      },
    ]);
  });
  view.watch(['Job'], ({ key }) => {
    const found = view.get('Job', key.namespace, key.name);
    if (found === undefined || found.status?.conditions !== undefined) return;
    if (found.metadata.annotations?.[ENDLESS] !== undefined) return;
    const status = { conditions: [{ type: 'Complete', status: 'True' }] };
    void write([{ type: 'update', kind: 'Job', object: { ...found, status } }]);
  });
}

export async function startComposeApi(): Promise<ComposeApi> {
  const store = createMemoryStore();
  const objects = createObjects(store);
  const registry: Registry = new Map();
  const loaded = new Set<string>();
  const podImages: ExtraResource = {
    plural: 'podimages',
    singular: 'podimage',
    kind: 'PodImage',
    namespaced: true,
    verbs: ['get'],
    handler: ({ namespace, name }) => {
      const { config = {} } = publishedFor(registry, objects.view.get('Pod', namespace, name)!)!;
      return Promise.resolve(
        ok({ body: { status: { config, architectures: ['amd64'], isLoaded: false } } }),
      );
    },
  };
  const api = await startApiServer({ store, extras: [loadedImages(loaded), podImages] });
  playMachine(objects, registry);
  playControllers(objects);
  return { ...api, store, registry, loaded };
}
