// Reads what an image declares in its configuration, from the blobs of a machine that has the image.

import { z } from 'zod';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import { isDigest, type OpenBlob } from '../../objects/images/engine-content.ts';
import { readManifest } from './manifest.ts';

/** Durations are in nanoseconds. */
const healthcheckSchema = z.object({
  Test: z.array(z.string()).nullish(),
  Interval: z.number().optional(),
  Timeout: z.number().optional(),
  StartPeriod: z.number().optional(),
  StartInterval: z.number().optional(),
  Retries: z.number().optional(),
});

/** The fields of a Dockerfile that Compose projects need. The image's variables may be confidential, and are left out. */
const configSchema = z.object({
  Healthcheck: healthcheckSchema.nullish(),
  Volumes: z.record(z.string(), z.unknown()).nullish(),
  ExposedPorts: z.record(z.string(), z.unknown()).nullish(),
  Entrypoint: z.array(z.string()).nullish(),
  Cmd: z.array(z.string()).nullish(),
  User: z.string().nullish(),
});
export type ImageConfig = z.infer<typeof configSchema>;

const digest = z.string().refine(isDigest);
const platform = z.object({ os: z.string(), architecture: z.string() });
const indexSchema = z.object({
  manifests: z.array(z.object({ digest, platform: platform.optional() })),
});
const manifestSchema = z.object({ config: z.object({ digest }) });
const imageSchema = z.object({ architecture: z.string(), config: configSchema.nullish() });

export interface ImageDescription {
  readonly config: ImageConfig;
  /** The processor architectures for which the image has a variant. */
  readonly architectures: readonly string[];
}

export type OpenImageBlob = (digest: string) => Promise<Result<OpenBlob>>;

/** An index may list another index. */
const DEPTH_LIMIT = 4;

async function describe(
  open: OpenImageBlob,
  blob: string,
  depth: number,
): Promise<ImageDescription> {
  if (depth > DEPTH_LIMIT)
    throw new SkeinError('invalid', `the indexes above ${blob} are nested too deeply`);
  const opened = await open(blob);
  if (!opened.ok) throw opened.error;
  const document: unknown = JSON.parse((await readManifest(opened.value.bytes)).toString());
  const manifest = manifestSchema.safeParse(document).data;
  if (manifest !== undefined) return describe(open, manifest.config.digest, depth + 1);
  const index = indexSchema.safeParse(document).data;
  if (index === undefined) {
    const { architecture, config } = imageSchema.parse(document);
    return { config: config ?? {}, architectures: [architecture] };
  }
  // Attestations have the platform `unknown`.
  const variants = index.manifests.filter((one) => (one.platform?.os ?? 'linux') === 'linux');
  const architectures = [...new Set(variants.flatMap((one) => one.platform?.architecture ?? []))];
  for (const variant of variants) {
    try {
      const found = await describe(open, variant.digest, depth + 1);
      return architectures.length === 0 ? found : { ...found, architectures };
    } catch (error) {
      // A machine has only the variant that it runs.
      if (asSkeinError(error).code !== 'not-found') throw error;
    }
  }
  throw new SkeinError('not-found', `the machine has no variant of the image ${blob}`);
}

/** `blob` is the digest of the image's index, manifest or configuration. */
export const describeImage = (
  open: OpenImageBlob,
  blob: string,
): Promise<Result<ImageDescription>> =>
  describe(open, blob, 0).then(ok, (error: unknown) => failed(asSkeinError(error)));
