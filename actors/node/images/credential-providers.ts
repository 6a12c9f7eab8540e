// The kubelet's image credential providers: programs that give a machine short-lived registry credentials, as for ECR.

import { z } from 'zod';
import { createSingleFlight, failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../../runtime/index.ts';
import { parseDuration } from '../../cel/times.ts';
import { parseImageReference } from '../../kinds/values/image-reference.ts';
import type { ImageStore, RegistryCredentials } from '../../objects/images/image-store.ts';
import { matchesImage } from '../../objects/images/registry-secrets.ts';

const CACHE_LIMIT = 1_024;

const durationMs = z.string().transform((text, ctx) => {
  try {
    return Number(parseDuration(text).nanos / 1_000_000n);
  } catch {
    ctx.addIssue({ code: 'custom', message: `write a duration such as 12h, not "${text}"` });
    return z.NEVER;
  }
});
const version = (group: string) =>
  z.enum(['v1', 'v1beta1', 'v1alpha1'].map((name) => `${group}/${name}`));

export const credentialProviderConfig = z.object({
  apiVersion: version('kubelet.config.k8s.io'),
  kind: z.literal('CredentialProviderConfig'),
  providers: z
    .array(
      z.strictObject({
        name: z
          .string()
          .regex(/^[\w][\w.-]{0,99}$/, "give the program's file name, without a path"),
        matchImages: z.array(z.string()).min(1),
        defaultCacheDuration: durationMs,
        apiVersion: version('credentialprovider.kubelet.k8s.io'),
        args: z.array(z.string()).nullish(),
        env: z.array(z.object({ name: z.string(), value: z.string() })).nullish(),
        tokenAttributes: z
          .undefined('plugins get no ServiceAccount tokens: remove this field')
          .optional(),
      }),
    )
    .min(1),
});
export type CredentialProvider = z.infer<typeof credentialProviderConfig>['providers'][number];

const providerResponse = z.object({
  apiVersion: z.string(),
  kind: z.literal('CredentialProviderResponse'),
  cacheKeyType: z.enum(['Image', 'Registry', 'Global']),
  cacheDuration: durationMs.nullish(),
  auth: z
    .record(
      z.string(),
      z.object({ username: z.string().default(''), password: z.string().default('') }),
    )
    .nullish(),
});
type ProviderResponse = z.infer<typeof providerResponse>;

/** The port to this machine's credential providers. */
export interface CredentialPlugins {
  readonly providers: readonly CredentialProvider[];
  /** Runs a provider's program with this standard input, and returns its output. */
  readonly run: (provider: CredentialProvider, request: string) => Promise<Result<string>>;
}

/** An error never quotes the output, which may contain a password. */
function parseResponse(text: string, { apiVersion }: CredentialProvider): Result<ProviderResponse> {
  let why = 'it is not JSON';
  try {
    const { data, error } = providerResponse.safeParse(JSON.parse(text));
    if (data?.apiVersion === apiVersion) return ok(data);
    why = `its ${error?.issues[0]!.path.join('.') ?? 'apiVersion'} is wrong`;
  } catch {
    // Reported below.
  }
  return failed(new SkeinError('invalid', `its output is no CredentialProviderResponse: ${why}`));
}

function createProviderCache({ run }: CredentialPlugins, clock: Clock) {
  const cache = new Map<
    string,
    { readonly response: ProviderResponse; readonly untilMs: number }
  >();
  const running = createSingleFlight<Result<ProviderResponse>>();
  return (provider: CredentialProvider, registry: string, image: string) => {
    const { name, apiVersion, defaultCacheDuration } = provider;
    const keys = { Image: `${name} ${image}`, Registry: `${name} ${registry}`, Global: name };
    return running(keys.Image, async () => {
      const cached = Object.values(keys)
        .map((key) => cache.get(key))
        .find((entry) => entry !== undefined && clock.monotonicMs() < entry.untilMs);
      if (cached !== undefined) return ok(cached.response);
      const request = { apiVersion, kind: 'CredentialProviderRequest', image };
      const output = await run(provider, JSON.stringify(request));
      const parsed = output.ok ? parseResponse(output.value, provider) : output;
      if (!parsed.ok) return parsed;
      const response = parsed.value;
      const untilMs = clock.monotonicMs() + (response.cacheDuration ?? defaultCacheDuration);
      if (cache.size >= CACHE_LIMIT) cache.delete(cache.keys().next().value!);
      cache.set(keys[response.cacheKeyType], { response, untilMs });
      return parsed;
    });
  };
}

/** The credentials of the providers that match an image, and the failures of those providers. */
export type ProvideCredentials = (image: string) => Promise<{
  readonly found: readonly RegistryCredentials[];
  readonly problems: readonly string[];
}>;

/** As in the kubelet, a pod's own credentials are tried first, and then those of the providers that match the image. */
export function withCredentialProviders(
  images: ImageStore,
  plugins: CredentialPlugins,
  clock: Clock,
  log: Logger,
): ImageStore & { readonly provided: ProvideCredentials } {
  const ask = createProviderCache(plugins, clock);
  const provided: ProvideCredentials = async (image) => {
    const found: RegistryCredentials[] = [];
    const problems: string[] = [];
    const { registry, repository } = parseImageReference(image) ?? {};
    for (const provider of plugins.providers) {
      if (!provider.matchImages.some((pattern) => matchesImage(pattern, image))) continue;
      const response = await ask(provider, registry!, `${registry}/${repository}`);
      if (!response.ok) {
        const why = response.error.message.slice(0, 500);
        log.warn('an image credential provider failed', { provider: provider.name, why });
        problems.push(`the credential provider ${provider.name} failed: ${why}`);
        continue;
      }
      const fitting = Object.entries(response.value.auth ?? {})
        .filter(([pattern]) => matchesImage(pattern, image))
        .sort(([a], [b]) => b.length - a.length);
      found.push(...fitting.map(([, one]) => ({ ...one, source: `provider/${provider.name}` })));
    }
    return { found, problems };
  };
  return {
    ...images,
    provided,
    pull: async (image, own, mustBeNew) => {
      let pulled = own && (await images.pull(image, own, mustBeNew));
      if (pulled?.ok === true) return pulled;
      const { found, problems } = await provided(image);
      for (const credentials of found) {
        pulled = await images.pull(image, credentials, mustBeNew);
        if (pulled.ok) return pulled;
      }
      if (pulled === undefined || (own === undefined && pulled.error.code === 'unauthorized')) {
        // The zone's default pull secret may still be accepted.
        const last = await images.pull(image, undefined, mustBeNew);
        if (last.ok) return last;
        pulled ??= last;
      }
      const { code, message } = pulled.error;
      return failed(new SkeinError(code, [message, ...problems].join('; ')));
    },
  };
}
