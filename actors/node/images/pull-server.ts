// Serves blobs to this machine's container engine during a pull, and to other peers.

import {
  asSkeinError,
  failed,
  ok,
  randomHex,
  shuffled,
  SkeinError,
  wait,
} from '../../../runtime/index.ts';
import type { Clock, Random, Result } from '../../../runtime/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { singleChunk } from '../../objects/images/engine-content.ts';
import type { EngineContent, OpenBlob } from '../../objects/images/engine-content.ts';
import type { RegistryCredentials } from '../../objects/images/image-store.ts';
import type { BlobDownload, BlobSource } from './blob-download.ts';
import type { BlobDownloads } from './blob-downloads.ts';
import { blobOrder, type BlobStep } from './blob-sources.ts';
import { BLOB_PROTOCOL, type BlobRequest } from './blob-protocol.ts';
import { createBlobServer, requestRelayedBlob } from './blob-relays.ts';
import { parseBlobRequest, localImageName, passwordOf } from './registry-request.ts';
import type { RequestedBlob, ImageServerRequest } from './registry-request.ts';
import type { ImageServerResponse, OpenImageServer } from './image-server.ts';
import type { LoadedBlobs } from './loaded-blobs.ts';
import { MANIFEST_LIMIT_BYTES, manifestType, readManifest } from './manifest.ts';
import { missingBlobs } from './missing-blobs.ts';
import type { LocateRegistry } from './registry-location.ts';
import type { Registries, RegistryLocation } from './registry.ts';

const PASSWORD_BYTES = 16;
const POD_SYNC_TIMEOUT_MS = 2_000;
const POD_POLL_INTERVAL_MS = 50;

export interface PullRequest {
  /** The digest of the image's top-level manifest. */
  readonly digest: string;
  readonly location: RegistryLocation;
  readonly isRegistryAway: boolean;
}

interface OpenPull {
  /** The image name that the engine must pull, and the credentials for it. */
  readonly name: string;
  readonly credentials: RegistryCredentials;
  /** Returns the digests of the blobs of which the engine received corrupt bytes. */
  readonly close: () => readonly string[];
  /** Whether the engine has sent any request for this pull. */
  readonly wasAsked: () => boolean;
  /** Why the last blob that no source had could not be served. */
  readonly failure: () => SkeinError | undefined;
}

export interface PullServer {
  readonly address: string;
  readonly open: (request: PullRequest) => OpenPull;
  /** Gives the engine the blobs of a pulled image that it has skipped, so that other peers can get the whole image. */
  readonly complete: (request: PullRequest) => Promise<Result<void>>;
  readonly close: () => void;
}

export interface PullServerOptions {
  readonly content: EngineContent;
  readonly loadedBlobs: Pick<LoadedBlobs, 'open'>;
  readonly arrivals: BlobDownloads;
  readonly registries: Registries;
  readonly mesh: Pick<Mesh, 'self' | 'openStream' | 'handleStream'>;
  /** All live peers that may have images, including this peer. */
  readonly peers: () => readonly string[];
  readonly isLight: (peer: string) => boolean;
  /** The peers that report having this image. */
  readonly holders: (digest: string) => readonly string[];
  readonly locate: LocateRegistry;
  /**
   * Whether a pod of that peer uses an image from this repository. A peer cannot make others fetch arbitrary content.
   */
  readonly isUsedBy: (peer: string, registry: string, repository: string) => boolean;
  readonly openServer: OpenImageServer;
  readonly clock: Clock;
  readonly random: Random;
}

interface Pull extends PullRequest {
  readonly holders: readonly string[];
  readonly damaged: Set<string>;
  /** The peer that served the last blob probably has the next one. */
  giver?: string;
  wasAsked?: boolean;
  failure?: SkeinError;
}

export async function openPullServer(options: PullServerOptions): Promise<PullServer> {
  const { content, loadedBlobs, arrivals, registries, mesh, clock, random } = options;
  const pulls = new Map<string, Pull>();
  /** The downloads that were referred to a relay. */
  const relayed = new WeakSet<BlobDownload>();

  const sourceOf = (pull: Pull, { kind, digest }: RequestedBlob, step: BlobStep): BlobSource => {
    const { location } = pull;
    if (step.type === 'registry') return registrySource(registries, location, kind, digest);
    const { registry, repository } = location;
    const from = { registry, repository, kind, credentials: sharedCredentials(location) };
    return {
      name: `peer ${step.peer}`,
      isFetcher: step.mayFetch,
      open: async (offset) => {
        const blobRequest = { digest, offset, ...(step.mayFetch && { from }) };
        const given = await requestRelayedBlob(options, step.peer, blobRequest, () => {
          const download = arrivals.find(digest);
          if (download !== undefined) relayed.add(download);
        });
        if (given.ok && !step.mayFetch) pull.giver = step.peer;
        return given;
      },
    };
  };
  const find = (pull: Pull, asked: RequestedBlob): Promise<Result<OpenBlob>> => {
    const { giver, isRegistryAway } = pull;
    const others = pull.holders.filter((peer) => peer !== giver);
    const holders = giver === undefined ? others : [giver, ...others];
    const around = { self: mesh.self, peers: options.peers(), isLight: options.isLight, holders };
    const order = blobOrder({ ...around, isRegistryAway, digest: asked.digest });
    const sources = order.map((step) => sourceOf(pull, asked, step));
    return arrivals.follow(asked.digest, sources, asked.offset);
  };

  const openHere = async (digest: string, offset: number): Promise<Result<OpenBlob>> => {
    const here = await content.open(digest, offset);
    return here.ok ? here : loadedBlobs.open(digest, offset);
  };

  const handle = async (request: ImageServerRequest): Promise<ImageServerResponse> => {
    const pull = pulls.get(passwordOf(request));
    // Other programs on this machine must not be able to read private images from this server.
    if (pull === undefined) {
      return { status: 401, headers: { 'www-authenticate': 'Basic realm="skein"' } };
    }
    pull.wasAsked = true;
    const asked = parseBlobRequest(request);
    if (asked === undefined) return { status: request.url === '/v2/' ? 200 : 404, headers: {} };
    if (pull.damaged.has(asked.digest)) return { status: 503, headers: {} };
    const here = await openHere(asked.digest, asked.offset);
    const found = here.ok ? here : await find(pull, asked);
    if (!found.ok) {
      pull.failure = found.error;
      return errorResponse(found.error);
    }
    return asked.kind === 'manifests'
      ? manifestResponse(asked, found.value)
      : blobResponse(asked, found.value, () => pull.damaged.add(asked.digest));
  };

  const give = async (
    peer: string,
    { digest, offset, from, relay }: BlobRequest,
  ): Promise<Result<OpenBlob>> => {
    const here = await openHere(digest, offset);
    if (here.ok) return here;
    const arriving = arrivals.find(digest);
    if (arriving?.phase() === 'whole') return arriving.open(offset);
    if (arriving?.phase() === 'arriving') {
      if (relay === 'referred') return arrivals.follow(digest, [], offset);
      // The requesting peer may be the relay that this peer is waiting for.
      if (relayed.has(arriving)) return here;
    }
    if (from === undefined || arriving?.asksFetcher() === true) return here;
    if (!(await usesSoon(peer, from))) {
      const why = `no pod on the requesting node uses ${from.registry}/${from.repository}`;
      return failed(new SkeinError('forbidden', why));
    }
    const located = await options.locate(from);
    const location = { ...located, credentials: sharedCredentials(located) };
    const source = registrySource(registries, location, from.kind, digest);
    return arrivals.follow(digest, [source], offset);
  };

  /** This peer may see a new pod slightly later than the peer that runs it. */
  const usesSoon = async (peer: string, image: NonNullable<BlobRequest['from']>) => {
    const untilMs = clock.monotonicMs() + POD_SYNC_TIMEOUT_MS;
    while (!options.isUsedBy(peer, image.registry, image.repository)) {
      if (clock.monotonicMs() > untilMs) return false;
      await wait(clock, POD_POLL_INTERVAL_MS);
    }
    return true;
  };

  const server = await options.openServer(handle);
  const serve = createBlobServer(give, clock);
  const stopGiving = mesh.handleStream(BLOB_PROTOCOL, (peer, header, stream) => {
    void serve(peer, header, stream);
  });
  // If all peers used the same order, the first holder would have to serve the whole zone.
  const begin = (request: PullRequest): Pull => ({
    ...request,
    holders: shuffled(random, options.holders(request.digest)),
    damaged: new Set(),
  });
  return {
    address: server.address,
    complete: async (request) => {
      const missing = await missingBlobs({ open: openHere }, request.digest);
      if (!missing.ok) return missing;
      for (const { digest, manifest } of missing.value) {
        const open = () => find(begin(request), { kind: 'blobs', digest, offset: 0 });
        const added = await content.add(digest, manifest, open);
        if (!added.ok) return added;
      }
      return ok(undefined);
    },
    open: (pullRequest) => {
      const password = randomHex(random, PASSWORD_BYTES);
      const pull = begin(pullRequest);
      pulls.set(password, pull);
      const { registry, repository } = pullRequest.location;
      return {
        name: `${server.address}/${localImageName(registry, repository)}@${pullRequest.digest}`,
        credentials: { username: 'skein', password, server: `http://${server.address}` },
        wasAsked: () => pull.wasAsked === true,
        failure: () => pull.failure,
        close: () => {
          pulls.delete(password);
          return [...pull.damaged];
        },
      };
    },
    close: () => {
      stopGiving();
      server.close();
      arrivals.close();
    },
  };
}

/** Between peers, a pod's credentials are used only for the registry itself, and not for an engine's own servers. */
const sharedCredentials = ({
  via,
  credentials,
}: RegistryLocation): RegistryLocation['credentials'] =>
  via === undefined ? credentials : undefined;

/** 401 is never sent, because the engine would only repeat its password. */
function errorResponse({ code, message, details }: SkeinError): ImageServerResponse {
  const [status, name] =
    code === 'not-found'
      ? [404, 'BLOB_UNKNOWN']
      : code === 'unauthorized' || code === 'forbidden'
        ? [403, 'DENIED']
        : details['status'] === 429
          ? [429, 'TOOMANYREQUESTS']
          : [502, 'UNAVAILABLE'];
  const body = Buffer.from(JSON.stringify({ errors: [{ code: name, message }] }));
  return { status, headers: { 'content-type': 'application/json' }, bytes: singleChunk(body) };
}

const registrySource = (
  registries: Registries,
  location: RegistryLocation,
  kind: RequestedBlob['kind'],
  digest: string,
): BlobSource => ({
  name: location.registry,
  isFetcher: false,
  open: (offset) => registries.open(location, kind, digest, offset),
});

async function manifestResponse(
  { digest }: RequestedBlob,
  blob: OpenBlob,
): Promise<ImageServerResponse> {
  if (blob.sizeBytes > MANIFEST_LIMIT_BYTES) return { status: 413, headers: {} };
  const text = await readManifest(blob.bytes);
  const headers = {
    'content-type': manifestType(text.toString()),
    'content-length': String(text.length),
    'docker-content-digest': digest,
  };
  return { status: 200, headers, bytes: singleChunk(text) };
}

function blobResponse(
  { digest, offset }: RequestedBlob,
  { sizeBytes, bytes }: OpenBlob,
  damaged: () => void,
): ImageServerResponse {
  const range = `bytes ${offset}-${sizeBytes - 1}/${sizeBytes}`;
  const headers = {
    'content-type': 'application/octet-stream',
    'content-length': String(sizeBytes - offset),
    'docker-content-digest': digest,
    ...(offset > 0 && { 'content-range': range }),
  };
  return { status: offset > 0 ? 206 : 200, headers, bytes: watched(bytes, damaged) };
}

/** The engine keeps partial downloads, so corrupt ones must be recorded. */
async function* watched(
  bytes: AsyncIterable<Uint8Array>,
  damaged: () => void,
): AsyncGenerator<Uint8Array> {
  try {
    yield* bytes;
  } catch (error) {
    if (asSkeinError(error).code === 'corrupt') damaged();
    throw error;
  }
}
