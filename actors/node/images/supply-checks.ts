// Checks from where a replacement of one of this machine's pods would get its images. A registry gets one HEAD request
// for each image and login, and its verdict is cached.

import { createSingleFlight, failed, SkeinError, withTimeout } from '../../../runtime/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { imageSourceOf } from '../../kinds/pod/pod-images.ts';
import { parseImageReference, pullPolicyOf } from '../../kinds/values/image-reference.ts';
import { BUILT_IN_PROGRAMS } from '../../objects/images/built-in-image.ts';
import type { ImageStore, RegistryCredentials } from '../../objects/images/image-store.ts';
import type { ImageSupply } from '../../objects/images/image-supply.ts';
import { isOpenTo } from '../../objects/images/known-images.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { createBoundedCache } from '../../values/bounded-cache.ts';
import { pullCredentials, pullSecrets } from '../../objects/images/pull-credentials.ts';
import type { ProvideCredentials } from './credential-providers.ts';
import { describeImage } from './image-config.ts';
import { canServe } from './image-lists.ts';
import type { RegistryLocation } from './registry.ts';
import { isSame, type SharedImagesOptions } from './shared-images.ts';

type Pod = Stored<'Pod'>;
type Login = RegistryCredentials | undefined;

const VERDICTS_LIMIT = 2_048;
/** A failure is checked again sooner than the caller asks, so that its alert ends soon after the repair. */
const FAILURE_TTL_MS = 600_000;
/** A registry that gave no verdict last time delays a command only this long. */
const UNREACHABLE_TIMEOUT_MS = 2_000;
const WHY_LIMIT = 300;

export interface SupplyCheckOptions extends Pick<
  SharedImagesOptions,
  'registries' | 'locate' | 'lent' | 'loaded' | 'known' | 'remember'
> {
  readonly images: ImageStore;
  readonly view: Pick<ObjectView, 'get'>;
  readonly provided: ProvideCredentials | undefined;
  /** Whether another machine can serve the image with this digest. */
  readonly hasOtherCopy: (digest: string) => Promise<boolean>;
  readonly clock: Clock;
}

export interface SupplyChecks {
  /** Accepts verdicts of registries that are up to `maxAgeMs` old. */
  readonly check: (pod: Pod, maxAgeMs: number) => Promise<readonly ImageSupply[]>;
  /** Records that the pod's logins are accepted, so that other machines give it its images once they no longer are. */
  readonly recordAccess: (pod: Pod) => Promise<void>;
}

interface WantedImage {
  readonly image: string;
  readonly policy: string;
  /** The files of a volume suit any architecture. */
  readonly isVolume?: true;
}

const wanted = (image = '', policy: string = pullPolicyOf(image)): WantedImage => ({
  image,
  policy,
});

function wantedImages(pod: Pod): readonly WantedImage[] {
  const containers = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])];
  const sources = (pod.spec?.volumes ?? []).flatMap((volume) => imageSourceOf(volume) ?? []);
  const all = [
    ...sources.map((one) => ({
      ...wanted(one.reference, one.pullPolicy),
      isVolume: true as const,
    })),
    ...containers.map((one) => wanted(one.image, one.imagePullPolicy)),
  ];
  const distinct = new Map(all.map((one) => [`${one.image} ${one.policy}`, one]));
  return [...distinct.values()].filter(({ image }) => !BUILT_IN_PROGRAMS.has(image));
}

const isRefusal = ({ code }: SkeinError): boolean =>
  code === 'unauthorized' || code === 'not-found';

function createVerdictCache({ registries, locate, clock }: SupplyCheckOptions) {
  const verdicts = createBoundedCache<{ atMs: number; verdict: Result<string> }>(VERDICTS_LIMIT);
  const asking = createSingleFlight<Result<string>>();
  return async (image: string, credentials: Login, maxAgeMs: number): Promise<Result<string>> => {
    const key = JSON.stringify([image, credentials]);
    const last = verdicts.get(key);
    const atMs = clock.monotonicMs();
    const ttlMs = last?.verdict.ok === true ? maxAgeMs : Math.min(maxAgeMs, FAILURE_TTL_MS);
    if (last !== undefined && atMs - last.atMs < ttlMs) return last.verdict;
    const next = asking(key, async () => {
      const reference = parseImageReference(image)!;
      const location = await locate({ ...reference, credentials });
      const name = reference.digest ?? reference.tag ?? 'latest';
      const verdict = await registries.resolve(location, name, { isHeadOnly: true });
      verdicts.set(key, { atMs, verdict });
      return verdict;
    });
    if (last === undefined || last.verdict.ok || isRefusal(last.verdict.error)) return next;
    return (await withTimeout(clock, UNREACHABLE_TIMEOUT_MS, next)) ?? last.verdict;
  };
}

export function createSupplyChecks(options: SupplyCheckOptions): SupplyChecks {
  const { images, view, locate, lent, known, provided } = options;
  const ask = createVerdictCache(options);
  const referenceOf = (pod: Pod, image: string): string =>
    images.referenceIn?.(pod.metadata.namespace, image) ?? image;
  const loginsOf = (pod: Pod, image: string): readonly Login[] => {
    const own = pullCredentials(pod, image, view);
    return own.length === 0 ? [lent(image)] : own;
  };

  /** As in a pull, one accepted login is enough. A refusal counts only if all are refused. */
  const verdictOn = async (
    image: string,
    location: RegistryLocation,
    logins: readonly Login[],
    maxAgeMs: number,
  ): Promise<Result<string>> => {
    if (location.isEngineOnly === true)
      return failed(new SkeinError('unavailable', 'only the container engine knows its registry'));
    const { found = [], problems = [] } = (await provided?.(image)) ?? {};
    const errors: SkeinError[] = [];
    for (const login of [...found, ...logins]) {
      const verdict = await ask(image, login, maxAgeMs);
      if (verdict.ok) return verdict;
      errors.push(verdict.error);
    }
    errors.push(...problems.map((why) => new SkeinError('unavailable', why)));
    return failed(errors.find((error) => !isRefusal(error)) ?? errors[0]!);
  };

  const checkImage = async (
    pod: Pod,
    { image, policy, isVolume }: WantedImage,
    maxAgeMs: number,
  ): Promise<ImageSupply> => {
    const name = referenceOf(pod, image);
    const reference = parseImageReference(name);
    const found = await images.find(name);
    const held = found.ok ? found.value : undefined;
    const open = (digest: string, offset = 0) => images.content!.open(digest, offset);
    const loaded = options.loaded(name);
    const top = loaded?.digest ?? held?.digests[0]?.split('@')[1] ?? held?.id;
    const described =
      top === undefined || isVolume === true ? undefined : await describeImage(open, top);
    const architectures = described?.ok === true ? described.value.architectures : undefined;
    const about = { image, policy, architectures, isShared: false };
    if (loaded !== undefined) {
      const isOnlyCopy = !(await options.hasOtherCopy(loaded.digest));
      return { ...about, source: 'loaded', isShared: true, isOnlyCopy };
    }
    if (policy === 'Never' || reference === undefined) return { ...about, source: 'local' };
    const location = await locate(reference);
    const logins = loginsOf(pod, name);
    const verdict = await verdictOn(name, location, logins, maxAgeMs);
    if (verdict.ok) return { ...about, source: 'registry' };
    const { message, details } = verdict.error;
    if (!isRefusal(verdict.error))
      return { ...about, source: 'unknown', why: message.slice(0, WHY_LIMIT) };
    const { status } = details;
    const why = typeof status === 'number' ? `status ${status}` : message.slice(0, WHY_LIMIT);
    if (held?.digests.length === 0 && policy !== 'Always') return { ...about, source: 'local' };
    const record = known(name, location.via);
    const isOpen =
      record !== undefined &&
      [...logins, lent(name)].some((login) => isOpenTo(record, login?.source));
    const isOnlyCopy = !isOpen || !(await options.hasOtherCopy(record.digest));
    const isServedHere = isOpen && isSame(held, record.digest) && (await canServe(held, open));
    const secret = pullSecrets(pod, view).find(({ metadata }) =>
      logins[0]?.source?.startsWith(`${metadata.uid}/`),
    );
    return {
      ...about,
      source: verdict.error.code === 'not-found' ? 'gone' : 'denied',
      why,
      login: logins[0] && (secret?.metadata.name ?? ''),
      isShared: isServedHere || !isOnlyCopy,
      isOnlyCopy,
    };
  };

  const recordAccessTo = async (pod: Pod, image: string): Promise<void> => {
    const logins = loginsOf(pod, image).filter((login) => login !== undefined);
    const reference = parseImageReference(image);
    if (logins.length === 0 || reference === undefined || options.loaded(image) !== undefined)
      return;
    const { via, isEngineOnly } = await locate(reference);
    const record = known(image, via);
    if (isEngineOnly === true || logins.some(({ source }) => record && isOpenTo(record, source)))
      return;
    for (const login of logins) {
      const verdict = await ask(image, login, Infinity);
      if (!verdict.ok) continue;
      // If the tag has moved, no machine has the image that the record would name.
      const found = await images.find(image);
      if (found.ok && isSame(found.value, verdict.value))
        options.remember(image, verdict.value, [login.source], via);
      return;
    }
  };

  return {
    check: (pod, maxAgeMs) =>
      Promise.all(wantedImages(pod).map((one) => checkImage(pod, one, maxAgeMs))),
    recordAccess: async (pod) => {
      for (const { image, policy } of wantedImages(pod))
        if (policy !== 'Never') await recordAccessTo(pod, referenceOf(pod, image));
    },
  };
}
