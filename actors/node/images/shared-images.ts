// Peer-to-peer image pulls: wraps the engine's image store so that images come from other peers where possible.
//
//   pull --> the registry resolves the digest, and decides whether this pod may have the image
//              \--> the engine pulls that digest from this peer --> other peers, or the peer assigned to fetch it
//        --> a user loaded the image: other peers store it, and no registry is contacted
//        --> the registry is unreachable: the digest that the zone recorded, if this pod had access before
//        --> the registry refuses: the same, through `pullFromPeers`, unless the pod always pulls
//        --> the engine has a registry configuration that the peer cannot follow: the engine pulls directly
//
// If this fails, the engine pulls directly, as it would without other peers.

import { createSingleFlight, failed, ok, SkeinError, wait } from '../../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../../runtime/index.ts';
import { fullImageName, parseImageReference } from '../../kinds/values/image-reference.ts';
import type { ImageSettings } from '../../objects/images/image-settings.ts';
import { isDigest } from '../../objects/images/engine-content.ts';
import { isOpenTo, type KnownImage } from '../../objects/images/known-images.ts';
import type {
  HeldImage,
  ImageStore,
  PulledImage,
  RegistryCredentials,
} from '../../objects/images/image-store.ts';
import type { LoadedImage } from '../../objects/images/loaded-images.ts';
import type { PullServer } from './pull-server.ts';
import type { LocateRegistry } from './registry-location.ts';
import type { Registries, RegistryLocation } from './registry.ts';

/** The engine may reach a registry that this peer cannot, through its own proxy or mirrors. */
const ENGINE_FIRST_MS = 3_000;
/** If one peer sent corrupt bytes, another is tried. */
const TRIES = 3;
/** How long an unreachable registry is skipped. Otherwise every image and pod would wait for the same timeout. */
const REGISTRY_RETRY_MS = 20_000;
/** containerd's error for a blob of which it has kept corrupt bytes, for example from before a power failure. */
const WRONG_BLOB =
  /on ref "[a-z]+-(sha256:[0-9a-f]{64})": .*(?:unexpected commit digest|failed size validation)/;

export interface SharedImagesOptions {
  readonly engine: ImageStore;
  readonly server: PullServer;
  readonly registries: Registries;
  readonly locate: LocateRegistry;
  /** Called with the reason when the engine cannot pull from this peer, and with undefined when it can. */
  readonly report: (problem: string | undefined) => void;
  readonly settings: () => ImageSettings;
  /** Whether there are other peers to share images with. */
  readonly hasOthers: () => boolean;
  /** The zone's default credentials, for pods that have none for this image. */
  readonly lent: (image: string) => RegistryCredentials | undefined;
  /** Undefined unless a user loaded this image from a file. */
  readonly loaded: (image: string) => Pick<LoadedImage, 'digest'> | undefined;
  /** Copies a loaded image of another zone to this peer. False if that fails, or if this zone has loaded the image. */
  readonly copyFromZone?: (image: string) => Promise<boolean>;
  readonly known: (image: string, via: string | undefined) => KnownImage | undefined;
  /** Records the result in the store; a failure does not affect this pull. */
  readonly remember: (
    image: string,
    digest: string,
    sources: readonly (string | undefined)[],
    via: string | undefined,
  ) => void;
  readonly clock: Clock;
  readonly log: Logger;
}

export function createSharedImages(options: SharedImagesOptions): ImageStore {
  const { engine, server, registries, locate, settings, known, clock, log } = options;
  const content = engine.content!;
  /** Registries that did not answer, by the time at which they are asked again. */
  const away = new Map<string, { readonly untilMs: number; readonly error: SkeinError }>();
  const noticed = new Set<string>();
  const resolve = async (
    location: RegistryLocation,
    reference: string,
  ): Promise<Result<string>> => {
    const last = away.get(location.registry);
    if (last !== undefined && clock.monotonicMs() < last.untilMs) return failed(last.error);
    const asked = await registries.resolve(location, reference);
    away.delete(location.registry);
    // A registry that fails for one image may still serve the next, and so may a mirror while the registry is
    // unreachable.
    if (
      !asked.ok &&
      asked.error.code === 'unavailable' &&
      asked.error.details['isAnswered'] !== true
    ) {
      away.set(location.registry, {
        untilMs: clock.monotonicMs() + REGISTRY_RETRY_MS,
        error: asked.error,
      });
    }
    return asked;
  };
  /**
   * Records an image that was pulled before the zone recorded any, since other peers may need it when its registry is
   * down.
   */
  const notice = async (image: string, held: HeldImage): Promise<void> => {
    // An image without a digest was built or imported here, and its name does not refer to a registry.
    if (held.digests.length === 0 || noticed.has(image)) return;
    noticed.add(image);
    if (options.loaded(image) !== undefined) return;
    const reference = parseImageReference(image);
    if (reference === undefined) return;
    const location = await locate(reference);
    if (location.isEngineOnly === true || known(image, location.via) !== undefined) return;
    const { digest, tag = 'latest' } = reference;
    const asked = await resolve(location, digest ?? tag);
    if (!asked.ok || !isSame(held, asked.value)) return;
    options.remember(image, asked.value, [undefined], location.via);
  };
  let lastLogged = '';
  /** An engine that does not support peer-to-peer pulls fails at every pull, but one log line is enough. */
  const logOnce = (image: string, why: string): void => {
    if (why === lastLogged) return;
    lastLogged = why;
    log.info('the container engine pulls directly, without peer-to-peer sharing', { image, why });
  };

  const pullOnce = async (
    image: string,
    digest: string,
    location: RegistryLocation,
    isRegistryAway: boolean,
  ): Promise<Result<PulledImage>> => {
    const seen = await content.open(digest, 0);
    if (!seen.ok && seen.error.code === 'unsupported') return seen;
    for (let tried = 1; ; tried++) {
      const pull = server.open({ digest, location, isRegistryAway });
      const start = (): Promise<Result<PulledImage>> => engine.pull(pull.name, pull.credentials);
      const pulled = await (engine.withoutMirror?.(server.address, start) ?? start());
      const damaged = new Set([...pull.close(), ...wrongBlobs(pulled)]);
      if (pulled.ok || pull.wasAsked()) options.report(undefined);
      if (pulled.ok) {
        const { registry, repository } = location;
        const names = [`${registry}/${repository}@${digest}`, fullImageName(image)];
        const named = await content.rename(pull.name, [...new Set(names)]);
        if (!named.ok) return named;
        const found = await engine.find(image);
        if (!found.ok) return found;
        if (found.value !== undefined) {
          // The engine may briefly still list the temporary name that the image was pulled under.
          const digests = found.value.digests.filter((one) => one !== pull.name);
          return ok({ ...found.value, digests });
        }
        return failed(
          new SkeinError('unavailable', `image ${image} disappeared right after it was pulled`),
        );
      }
      const { noVariant } = pulled.error.details;
      if (typeof noVariant === 'string') {
        // The engine's message has the image's temporary name.
        return failed(new SkeinError('not-found', `image ${image}: ${noVariant}`, { noVariant }));
      }
      if (!pull.wasAsked() && damaged.size === 0) {
        const why = `the container engine did not pull from this peer at ${server.address}: exempt that address from the engine's mirrors and proxy (${pulled.error.message})`;
        options.report(why);
        return failed(new SkeinError('unavailable', why, { isEngineFault: true }));
      }
      for (const one of damaged) await content.forget(one);
      if (damaged.size === 0 || tried === TRIES) return failed(pull.failure() ?? pulled.error);
    }
  };
  const pulling = createSingleFlight<Result<PulledImage>>();
  /**
   * Pods that start together share one pull. Otherwise the first to finish would remove the temporary name that the
   * others need.
   */
  const pullDigest: typeof pullOnce = (image, digest, location, isRegistryAway) => {
    const key = JSON.stringify([fullImageName(image), digest, isRegistryAway]);
    return pulling(key, () => pullOnce(image, digest, location, isRegistryAway));
  };

  /** Lets the engine pull by itself, after the peer has failed with `cause`. */
  const pullDirectly = async (
    image: string,
    shown: RegistryCredentials | undefined,
    cause: SkeinError,
  ): Promise<Result<PulledImage>> => {
    const pulled = await engine.pull(image, shown);
    return pulled.ok ? pulled : failed(pullError(image, cause, pulled.error));
  };

  const completing = createSingleFlight<void>();
  /** Runs in the background: the pod does not need these blobs. */
  const complete = (image: string, digest: string, location: RegistryLocation): void =>
    void completing(digest, async () => {
      const done = await server.complete({ digest, location, isRegistryAway: false });
      if (done.ok || done.error.code === 'unsupported') return;
      log.info('other peers cannot get an image from this one', { image, why: done.error.message });
    });

  const pullResolved = async (
    image: string,
    digest: string,
    location: RegistryLocation,
    shown: RegistryCredentials | undefined,
  ): Promise<Result<PulledImage>> => {
    const held = await engine.find(image);
    if (held.ok && isSame(held.value, digest)) return ok(held.value);
    if (!options.hasOthers() && location.mirrors.length === 0) return engine.pull(image, shown);
    const pulled = await pullDigest(image, digest, location, false);
    if (pulled.ok) return pulled;
    logOnce(image, pulled.error.message);
    return pullDirectly(image, shown, pulled.error);
  };

  const pullWhileAway = async (
    image: string,
    location: RegistryLocation,
    shown: RegistryCredentials | undefined,
    mustBeNew: boolean,
    cause: SkeinError,
  ): Promise<Result<PulledImage>> => {
    const own = pullDirectly(image, shown, cause);
    const last = known(image, location.via);
    const isRefused = mustBeNew && settings().whenAway === 'none';
    const isOpen = [shown, options.lent(image)].some(
      (one) => last !== undefined && isOpenTo(last, one?.source),
    );
    if (last === undefined || isRefused || !isOpen) return own;
    const first = await Promise.race([own, wait(clock, ENGINE_FIRST_MS)]);
    if (first?.ok === true) return first;
    const given = await pullDigest(image, last.digest, location, true);
    if (!given.ok) {
      log.info('failed to pull an image from other peers', { image, why: given.error.message });
      return own;
    }
    if (image.includes('@')) return given;
    const warning = `${location.registry} is unreachable, so "${image}" may be outdated: using ${last.digest}, its last known digest (${cause.message})`;
    return ok({ ...given.value, warning });
  };

  /** Whether other pods may pull the image is checked only when the image is about to be recorded. */
  const rememberFor = async (
    image: string,
    digest: string,
    location: RegistryLocation,
    shown: RegistryCredentials | undefined,
  ): Promise<void> => {
    const last = known(image, location.via);
    if (last?.digest === digest && isOpenTo(last, shown?.source)) return;
    const isOpen =
      shown === undefined ||
      (await registries.resolve({ ...location, credentials: undefined }, digest)).ok;
    options.remember(image, digest, isOpen ? [undefined] : [shown.source], location.via);
  };

  return {
    ...engine,
    find: async (image) => {
      const found = await engine.find(image);
      if (found.ok && found.value !== undefined) void notice(image, found.value);
      return found;
    },
    pullFromPeers: async (image, credentials) => {
      const reference = parseImageReference(image);
      const isOfRegistry = reference !== undefined && options.loaded(image) === undefined;
      const location = isOfRegistry ? await locate(reference) : undefined;
      const last = location?.isEngineOnly === false ? known(image, location.via) : undefined;
      const shown = [...credentials, options.lent(image)];
      return last !== undefined && shown.some((one) => isOpenTo(last, one?.source))
        ? pullDigest(image, last.digest, location!, true)
        : failed(new SkeinError('unauthorized', `this pod has had no access to image ${image}`));
    },
    pull: async (image, own, mustBeNew = false) => {
      const shown = own ?? options.lent(image);
      const reference = parseImageReference(image);
      if (reference === undefined) return engine.pull(image, shown);
      const location = await locate({ ...reference, credentials: shown });
      const loaded = options.loaded(image);
      if (loaded !== undefined) {
        const before = await engine.find(image);
        if (before.ok && isSame(before.value, loaded.digest)) return ok(before.value);
        let given = await pullDigest(image, loaded.digest, location, true);
        // A new pod can be faster than the peers that copy its image into this zone.
        if (
          !given.ok &&
          given.error.code !== 'unsupported' &&
          (await options.copyFromZone?.(image))
        )
          given = await pullDigest(image, loaded.digest, location, true);
        if (given.ok || lacksVariant(given.error)) return given;
        // A registry may have an unrelated image with the same name. So the registry is used only if the engine cannot
        // import the loaded image at all.
        if (given.error.code !== 'unsupported') return notHere(image, given.error);
        const why = 'it was loaded from a file, which only machines with containerd can use';
        return pullDirectly(image, shown, new SkeinError('unsupported', why));
      }
      if (location.isEngineOnly === true) {
        logOnce(image, `the source of ${reference.registry} depends on this machine`);
        return engine.pull(image, shown);
      }
      const { digest, tag = 'latest' } = reference;
      const asked = await resolve(location, digest ?? tag);
      if (!asked.ok) {
        return asked.error.code === 'unavailable'
          ? pullWhileAway(image, location, shown, mustBeNew, asked.error)
          : pullDirectly(image, shown, asked.error);
      }
      if (!isDigest(asked.value)) return engine.pull(image, shown);
      void rememberFor(image, asked.value, location, shown);
      const pulled = await pullResolved(image, asked.value, location, shown);
      if (!pulled.ok || !isSame(pulled.value, asked.value)) return pulled;
      complete(image, asked.value, location);
      // The pod's status shows the first digest. The engine may also know the image by those of other repositories.
      const resolved = `${reference.registry}/${reference.repository}@${asked.value}`;
      return ok({ ...pulled.value, digests: [...new Set([resolved, ...pulled.value.digests])] });
    },
  };
}

export const isSame = (held: HeldImage | undefined, digest: string): held is HeldImage =>
  held?.digests.some((one) => one.endsWith(`@${digest}`)) === true;

const wrongBlobs = (pulled: Result<unknown>): readonly string[] =>
  pulled.ok ? [] : (WRONG_BLOB.exec(pulled.error.message)?.slice(1) ?? []);

const lacksVariant = ({ details }: SkeinError): boolean => details['noVariant'] !== undefined;

const notHere = (image: string, { code, message, details }: SkeinError): Result<never> => {
  const sentence =
    details['isEngineFault'] === true
      ? `image ${image} was loaded from a file, but ${message}`
      : `image ${image} was loaded from a file, and no machine can serve it now: load it again, or remove it with skein images unload (${message})`;
  return failed(new SkeinError(code, sentence));
};

/**
 * The error of a pull at which both the peer and the engine failed. The engine does not know the zone's mirrors, so its
 * failure to connect says nothing if the peer has the registry's answer.
 */
function pullError(image: string, peer: SkeinError, engine: SkeinError): SkeinError {
  const unfit = [peer, engine].find(lacksVariant);
  if (unfit !== undefined) return unfit;
  const isAnswer = ({ code }: SkeinError): boolean =>
    code === 'not-found' || code === 'unauthorized';
  if (isAnswer(peer) && !isAnswer(engine)) {
    const verdict = peer.code === 'not-found' ? 'not found' : 'access denied';
    return new SkeinError(peer.code, `image ${image}: ${verdict}: ${peer.message}`);
  }
  const own = engine.message.replace(`image ${image}: `, '');
  return new SkeinError(
    engine.code,
    `image ${image}: ${peer.message}; the container engine: ${own}`,
  );
}
