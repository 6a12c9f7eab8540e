// Wires up peer-to-peer image sharing: registries, other peers, the local registry server, and the zone's record of
// images.

import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { failed, SkeinError } from '../../../runtime/index.ts';
import type { Clock, Logger, Random, Result } from '../../../runtime/index.ts';
import { podImages } from '../../kinds/pod/pod-images.ts';
import { parseImageReference } from '../../kinds/values/image-reference.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';
import { imageSettings } from '../../objects/images/image-settings.ts';
import type { ImageStore } from '../../objects/images/image-store.ts';
import { knownImage, rememberImage } from '../../objects/images/known-images.ts';
import {
  imageReferenceIn,
  isImageUsableIn,
  keptImage,
  keptImages,
} from '../../objects/federation/spread-images.ts';
import { loadedImage, loadedImages, type LoadedImage } from '../../objects/images/loaded-images.ts';
import { credentialsIn } from '../../objects/images/registry-secrets.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { BlobFiles } from './blob-files.ts';
import { createBlobDownloads } from './blob-downloads.ts';
import { createBlobFetcher, fetchImage, type FetchBlob } from './blob-fetcher.ts';
import { requestBlob } from './blob-protocol.ts';
import { withCredentialProviders, type CredentialPlugins } from './credential-providers.ts';
import { LIST_PROTOCOL, listImages, requestedReplica, serveImageList } from './image-lists.ts';
import type { ImageList } from './image-lists.ts';
import { createImageReplicas, type ImageReplicas } from './image-replicas.ts';
import { blobOrder, loadedImageHolders } from './blob-sources.ts';
import type { LoadedBlobs } from './loaded-blobs.ts';
import type { OpenImageServer } from './image-server.ts';
import { readManifest } from './manifest.ts';
import { openPullServer } from './pull-server.ts';
import { createRegistryLocator } from './registry-location.ts';
import type { Registries } from './registry.ts';
import { createSharedImages, type SharedImagesOptions } from './shared-images.ts';
import { createSupplyChecks, type SupplyChecks } from './supply-checks.ts';

const NO_DIGEST = `sha256:${'0'.repeat(64)}`;

export interface ImagePorts {
  readonly files: BlobFiles;
  readonly loadedBlobs: LoadedBlobs;
  readonly openServer: OpenImageServer;
  readonly registries: Registries;
  readonly credentialPlugins?: CredentialPlugins | undefined;
}

export interface SharedImagesDependencies extends ImagePorts {
  /** The engine's image store, with access to its content. */
  readonly engine: ImageStore;
  readonly mesh: Pick<
    Mesh,
    'self' | 'members' | 'member' | 'memberNamed' | 'openStream' | 'handleStream'
  >;
  readonly store: Pick<Store, 'view' | 'transact'>;
  readonly view: Pick<ObjectView, 'get' | 'list' | 'podsOnNode'>;
  /** Asks other machines for a blob of a loaded image. Default: the peers of this zone. */
  readonly openRemoteBlob?: (digest: string, offset: number) => Promise<Result<OpenBlob>>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export interface SharedImages {
  readonly images: ImageStore;
  /** Lists the images that this peer has. */
  readonly list: () => Promise<Result<ImageList>>;
  /** For the doctor: why the engine cannot use what the zone provides. Undefined if it can. */
  readonly problem: () => Promise<string | undefined>;
  /** The blobs of loaded images. */
  readonly loadedBlobs: LoadedBlobs;
  readonly supply: SupplyChecks;
  readonly fetchBlob: FetchBlob;
  readonly replicate: ImageReplicas['replicate'];
  readonly storeReplica: ImageReplicas['store'];
  readonly close: () => void;
}

const peersWithEngine = (mesh: SharedImagesDependencies['mesh']): readonly string[] =>
  mesh
    .members()
    .filter(({ peer, status, facts }) => {
      const isAlive = peer === mesh.self || status === 'alive';
      // A peer that has not advertised its drivers yet may have images.
      const hasEngine = facts.drivers?.includes('cri') ?? facts.isWitness !== true;
      return isAlive && hasEngine;
    })
    .map(({ peer }) => peer);

/** Asks other peers for a blob of a loaded image. */
export async function requestLoadedBlob(
  mesh: SharedImagesDependencies['mesh'],
  clock: Clock,
  digest: string,
  offset: number,
  holders: readonly string[] = [],
): Promise<Result<OpenBlob>> {
  const around = {
    self: mesh.self,
    peers: peersWithEngine(mesh),
    holders,
    isRegistryAway: true,
  };
  let given: Result<OpenBlob> = failed(new SkeinError('not-found', `no source has ${digest}`));
  for (const step of blobOrder({ ...around, digest })) {
    if (given.ok || step.type !== 'peer') break;
    given = await requestBlob(mesh, step.peer, { digest, offset }, clock);
  }
  return given;
}

/** Whether another peer serves the image's manifest or, of a loaded image, the end of its largest blob. */
async function hasOtherCopy(
  { mesh, clock, view, store }: SharedImagesDependencies,
  digest: string,
  holders: readonly string[],
): Promise<boolean> {
  const { blobs = [] } = keptImages(view, store.view).find((one) => one.digest === digest) ?? {};
  const [largest] = blobs.toSorted((a, b) => b.sizeBytes - a.sizeBytes);
  const probe = { digest: largest?.digest ?? digest, offset: (largest?.sizeBytes ?? 1) - 1 };
  const given = await requestLoadedBlob(mesh, clock, probe.digest, probe.offset, holders);
  return given.ok && (await readManifest(given.value.bytes).then(Boolean, () => false));
}

/** Replicates loaded images, and tells other peers which images this one has. */
function serveImages(
  deps: SharedImagesDependencies,
): Omit<SharedImages, 'images' | 'problem' | 'supply'> {
  const { engine, mesh, store, loadedBlobs, clock } = deps;
  const loaded = (): readonly LoadedImage[] => keptImages(deps.view, store.view);
  const fetchBlob = createBlobFetcher(loadedBlobs, [
    (digest, offset) => engine.content!.open(digest, offset),
    deps.openRemoteBlob ?? ((digest, offset) => requestLoadedBlob(mesh, clock, digest, offset)),
  ]);
  const replicas = createImageReplicas({ mesh, loadedBlobs, fetchBlob, loaded, clock });
  const list: SharedImages['list'] = () =>
    listImages(engine, loadedBlobs, loadedImages(store.view));
  const close = mesh.handleStream(LIST_PROTOCOL, (_peer, header, stream) => {
    const request = requestedReplica(header);
    const listing = request === undefined ? list() : replicas.store(request);
    void listing.then((listed) => serveImageList(stream, listed));
  });
  return {
    list,
    loadedBlobs,
    fetchBlob,
    replicate: replicas.replicate,
    storeReplica: replicas.store,
    close,
  };
}

export async function openImages(deps: SharedImagesDependencies): Promise<SharedImages> {
  const { engine, mesh, store, view, clock, log } = deps;
  const settings = (): ReturnType<typeof imageSettings> => imageSettings(store.view);
  const peers = (): readonly string[] => peersWithEngine(mesh);
  /** Each Node's status lists its largest images, as in Kubernetes. */
  const holders = (digest: string): readonly string[] => [
    ...(keptImages(view, store.view).some((one) => one.digest === digest)
      ? loadedImageHolders(digest, peers())
      : []),
    ...view.list('Node').flatMap(({ metadata, status }) => {
      const isHere = status?.images?.some(({ names }) =>
        names?.some((name) => name.endsWith(`@${digest}`)),
      );
      const peer = isHere === true ? mesh.memberNamed(metadata.name)?.peer : undefined;
      return peer ?? [];
    }),
  ];
  const secretNamed = (path: string | undefined) => {
    const [namespace = '', name] = path?.split('/') ?? [];
    return name === undefined ? undefined : view.get('Secret', namespace, name);
  };
  const locate = createRegistryLocator(engine, settings, secretNamed);
  let problem: string | undefined;
  const pullServer = await openPullServer({
    ...deps,
    content: engine.content!,
    arrivals: createBlobDownloads(deps.files, clock),
    peers,
    isLight: (peer) => mesh.member(peer)?.facts.isLight === true,
    holders,
    locate,
    isUsedBy: (peer, registry, repository) => {
      const node = mesh.member(peer)?.facts.name ?? '';
      return view.podsOnNode(node).some((pod) =>
        podImages(pod).some((image) => {
          const named = parseImageReference(image);
          return named?.registry === registry && named.repository === repository;
        }),
      );
    },
  });
  const served = serveImages(deps);
  const options: SharedImagesOptions = {
    ...deps,
    server: pullServer,
    locate,
    report: (why) => (problem = why),
    settings,
    hasOthers: () => peers().length > 1,
    lent: (image) => {
      const secret = secretNamed(settings().credentials);
      return secret && credentialsIn([secret], image)[0];
    },
    loaded: (image) => keptImage(view, store.view, image),
    copyFromZone: async (image) => {
      const kept = keptImage(view, store.view, image);
      if (kept === undefined || loadedImage(store.view, image) !== undefined) return false;
      return (await fetchImage(served.fetchBlob, kept)).ok;
    },
    known: (image, via) => knownImage(store.view, image, via),
    remember: (image, digest, sources, via) => {
      const transaction = rememberImage(store.view, image, digest, sources, via);
      if (transaction === undefined) return;
      void store.transact(transaction).then((written) => {
        if (!written.ok)
          log.debug('failed to record the digest of an image', { why: written.error.message });
      });
    },
  };
  const images: ImageStore = {
    ...createSharedImages(options),
    referenceIn: (namespace, image) => imageReferenceIn(view, store.view, namespace, image),
    isUsableIn: (namespace, image) => isImageUsableIn(view, store.view, namespace, image),
  };
  const { credentialPlugins: plugins } = deps;
  const withProviders = plugins && withCredentialProviders(images, plugins, clock, log);
  return {
    ...served,
    images: withProviders ?? images,
    supply: createSupplyChecks({
      ...options,
      images,
      view,
      provided: withProviders?.provided,
      hasOtherCopy: (digest) => hasOtherCopy(deps, digest, holders(digest)),
    }),
    problem: async () => {
      const isUsed = Object.keys(settings().mirrors).length + loadedImages(store.view).length > 0;
      const probe = isUsed ? await engine.content!.open(NO_DIGEST, 0) : undefined;
      const isUnsupported = probe?.ok === false && probe.error.code === 'unsupported';
      return isUnsupported ? 'its container engine is not containerd' : problem;
    },
    close: () => {
      served.close();
      pullServer.close();
    },
  };
}
