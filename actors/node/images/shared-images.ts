// Peer-to-peer image pulls: wraps the engine's image store so that images come from other peers where possible.
//
//   pull --> the registry resolves the digest, and decides whether this pod may have the image
//              \--> the engine pulls that digest from this peer --> other peers, or the peer assigned to fetch it
//        --> a user loaded the image: other peers store it, and no registry is contacted
//        --> the registry is unreachable: the digest that the zone recorded, if this pod had access before
//        --> this machine configures its own server or credentials for the registry: the engine pulls directly
//
// If this fails, the engine pulls directly, as it would without other peers.

import { createSingleFlight, failed, ok, SkeinError, wait } from '../../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../../runtime/index.ts';
import { fullImageName, parseImageReference } from '../../kinds/values/image-reference.ts';
import type { ImageReference } from '../../kinds/values/image-reference.ts';
import type { ImageSettings } from '../../objects/images/image-settings.ts';
import { isDigest } from '../../objects/images/engine-content.ts';
import { isOpenTo } from '../../objects/images/known-images.ts';
import type { KnownImage } from '../../objects/images/known-images.ts';
import type {
  HeldImage,
  ImageStore,
  PulledImage,
  RegistryCredentials,
} from '../../objects/images/image-store.ts';
import type { LoadedImage } from '../../objects/images/loaded-images.ts';
import type { PullServer } from './pull-server.ts';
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
  readonly settings: () => ImageSettings;
  /** Whether there are other peers to share images with. */
  readonly hasOthers: () => boolean;
  /** The zone's default credentials, for pods that have none for this image. */
  readonly lent: (image: string) => RegistryCredentials | undefined;
  /** Undefined unless a user loaded this image from a file. */
  readonly loaded: (image: string) => Pick<LoadedImage, 'digest'> | undefined;
  readonly known: (image: string) => KnownImage | undefined;
  /** Records the result in the store; a failure does not affect this pull. */
  readonly remember: (
    image: string,
    digest: string,
    sources: readonly (string | undefined)[],
  ) => void;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Registries local to this machine: on other peers the same name means another registry. */
const isLocal = (registry: string): boolean =>
  /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])(:\d+)?$/i.test(registry);

export function createSharedImages(options: SharedImagesOptions): ImageStore {
  const { engine, server, registries, settings, known, clock, log } = options;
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
      asked.error.details['isHeard'] !== true
    ) {
      away.set(location.registry, {
        untilMs: clock.monotonicMs() + REGISTRY_RETRY_MS,
        error: asked.error,
      });
    }
    return asked;
  };
  /**
   * If the engine overrides a registry, a tag may mean a different image on this machine than on others, so the zone's
   * tag resolutions are neither read nor written.
   */
  const isEngineOnly = async (registry: string): Promise<boolean> =>
    isLocal(registry) || (await engine.overridesRegistry?.(registry)) === true;
  /**
   * Records an image that was pulled before the zone recorded any, since other peers may need it when its registry is
   * down.
   */
  const notice = async (image: string, held: HeldImage): Promise<void> => {
    // An image without a digest was built or imported here, and its name does not refer to a registry.
    if (held.digests.length === 0 || noticed.has(image) || known(image) !== undefined) return;
    noticed.add(image);
    if (options.loaded(image) !== undefined) return;
    const reference = parseImageReference(image);
    if (reference === undefined || (await isEngineOnly(reference.registry))) return;
    const { digest, tag = 'latest' } = reference;
    const asked = await resolve(
      registryLocationOf(reference, settings(), undefined),
      digest ?? tag,
    );
    if (asked.ok && isSame(held, asked.value)) options.remember(image, asked.value, [undefined]);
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
      const pulled = await engine.pull(pull.name, pull.credentials);
      const damaged = new Set([...pull.close(), ...wrongBlobs(pulled)]);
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
      for (const one of damaged) await content.forget(one);
      if (damaged.size === 0 || tried === TRIES) return pulled;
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

  const pullWhileAway = async (
    image: string,
    location: RegistryLocation,
    shown: RegistryCredentials | undefined,
    mustBeNew: boolean,
    why: string,
  ): Promise<Result<PulledImage>> => {
    const own = engine.pull(image, shown);
    const last = known(image);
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
    const warning = `${location.registry} is unreachable, so "${image}" may be outdated: using ${last.digest}, its last known digest (${why})`;
    return ok({ ...given.value, warning });
  };

  /** Whether other pods may pull the image is checked only when the image is about to be recorded. */
  const rememberFor = async (
    image: string,
    digest: string,
    location: RegistryLocation,
    shown: RegistryCredentials | undefined,
  ): Promise<void> => {
    const last = known(image);
    if (last?.digest === digest && isOpenTo(last, shown?.source)) return;
    const isOpen =
      shown === undefined ||
      (await registries.resolve({ ...location, credentials: undefined }, digest)).ok;
    options.remember(image, digest, isOpen ? [undefined] : [shown.source]);
  };

  return {
    ...engine,
    find: async (image) => {
      const found = await engine.find(image);
      if (found.ok && found.value !== undefined) void notice(image, found.value);
      return found;
    },
    pull: async (image, own, mustBeNew = false) => {
      const shown = own ?? options.lent(image);
      const reference = parseImageReference(image);
      if (reference === undefined) return engine.pull(image, shown);
      const location = registryLocationOf(reference, settings(), shown);
      const loaded = options.loaded(image);
      if (loaded !== undefined) {
        const before = await engine.find(image);
        if (before.ok && isSame(before.value, loaded.digest)) return ok(before.value);
        const given = await pullDigest(image, loaded.digest, location, true);
        if (given.ok) return given;
        // A registry may have an unrelated image with the same name. So the registry is used only if the engine cannot
        // import the loaded image at all.
        if (given.error.code !== 'unsupported') return notHere(image, given.error);
      }
      if (await isEngineOnly(reference.registry)) {
        logOnce(image, `the source of ${reference.registry} depends on this machine`);
        return engine.pull(image, shown);
      }
      const { digest, tag = 'latest' } = reference;
      const asked = await resolve(location, digest ?? tag);
      if (!asked.ok) {
        const { code, message } = asked.error;
        if (code !== 'unavailable') return engine.pull(image, shown);
        return pullWhileAway(image, location, shown, mustBeNew, message);
      }
      if (!isDigest(asked.value)) return engine.pull(image, shown);
      void rememberFor(image, asked.value, location, shown);
      const held = await engine.find(image);
      if (held.ok && isSame(held.value, asked.value)) return ok(held.value);
      if (!options.hasOthers() && location.mirrors.length === 0) return engine.pull(image, shown);
      const pulled = await pullDigest(image, asked.value, location, false);
      if (pulled.ok) return pulled;
      logOnce(image, pulled.error.message);
      return engine.pull(image, shown);
    },
  };
}

const isSame = (held: HeldImage | undefined, digest: string): held is HeldImage =>
  held?.digests.some((one) => one.endsWith(`@${digest}`)) === true;

const wrongBlobs = (pulled: Result<unknown>): readonly string[] =>
  pulled.ok ? [] : (WRONG_BLOB.exec(pulled.error.message)?.slice(1) ?? []);

const notHere = (image: string, { code, message }: SkeinError): Result<never> => {
  const sentence = `image ${image} was loaded from a file, and no machine can serve it now: load it again, or remove it with skein images unload (${message})`;
  return failed(new SkeinError(code, sentence));
};

const registryLocationOf = (
  { registry, repository }: ImageReference,
  { mirrors }: ImageSettings,
  shown: RegistryCredentials | undefined,
): RegistryLocation => ({
  registry,
  repository,
  mirrors: mirrors[registry] ?? [],
  credentials: shown && { username: shown.username, password: shown.password },
});
