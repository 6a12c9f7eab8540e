// Parses OCI and Docker image manifests: reads them within limits, infers their media type, and lists their
// descriptors. Pure.

import { z } from 'zod';
import { SkeinError } from '../../../runtime/index.ts';
import { isDigest } from '../../objects/images/engine-content.ts';

const OCI = 'application/vnd.oci.image';
export const MANIFEST_TYPES: readonly string[] = [
  `${OCI}.index.v1+json`,
  `${OCI}.manifest.v1+json`,
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
];

/** Registries refuse larger manifests too. */
export const MANIFEST_LIMIT_BYTES = 8 << 20;

/**
 * The maximum number of JSON objects, arrays and items in a manifest. Parsed, 8 MiB of empty objects would take over
 * 100 MB.
 */
const VALUES_LIMIT = 100_000;

/** Reads a body of at most `limitBytes`. Throws `too-large`. */
export async function readBody(
  bytes: AsyncIterable<Uint8Array>,
  what: string,
  limitBytes: number,
): Promise<Buffer> {
  // Uses one buffer that doubles in size: a list of chunks would cost memory per chunk, and each chunk may be a single
  // byte.
  let body = Buffer.alloc(0);
  let length = 0;
  for await (const chunk of bytes) {
    const end = length + chunk.length;
    if (end > limitBytes) throw new SkeinError('too-large', `${what} exceeds ${limitBytes} bytes`);
    if (end > body.length) body = Buffer.concat([body], Math.min(2 * end, limitBytes));
    body.set(chunk, length);
    length = end;
  }
  return body.subarray(0, length);
}

/** Throws `too-large`, also for a manifest that would be too expensive to parse. */
export async function readManifest(bytes: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const body = await readBody(bytes, 'a manifest', MANIFEST_LIMIT_BYTES);
  let values = 0;
  for (const sign of ',[{') {
    for (let at = body.indexOf(sign); at !== -1; at = body.indexOf(sign, at + 1)) {
      if (++values > VALUES_LIMIT) {
        throw new SkeinError('too-large', `a manifest exceeds ${VALUES_LIMIT} JSON values`);
      }
    }
  }
  return body;
}

/** Throws `invalid` if the text is not a manifest. */
export function manifestType(text: string): string {
  const { mediaType, manifests } = JSON.parse(text) as Readonly<Record<string, unknown>>;
  if (typeof mediaType === 'string') {
    if (MANIFEST_TYPES.includes(mediaType)) return mediaType;
    throw new SkeinError(
      'invalid',
      `the manifest type ${mediaType.slice(0, 255)} is not supported`,
    );
  }
  return Array.isArray(manifests) ? `${OCI}.index.v1+json` : `${OCI}.manifest.v1+json`;
}

export interface Part {
  readonly digest: string;
  readonly sizeBytes: number;
  readonly isManifest: boolean;
}

const descriptor = z.object({ digest: z.string().refine(isDigest), size: z.number() });
const descriptors = z.array(z.unknown()).default([]);
const manifest = z.object({
  manifests: descriptors,
  config: z.unknown().optional(),
  layers: descriptors,
});

/** Whether the text is a manifest or an index, and not some other JSON. */
export const isManifest = (text: string): boolean => (partsOf(text)?.length ?? 0) > 0;

/**
 * A manifest's descriptors: platform manifests, or configuration and layers. Undefined if the text is not a manifest.
 */
export function partsOf(text: string): readonly Part[] | undefined {
  // One descriptor at a time, so that the first invalid one ends the work.
  const partOf =
    (isManifest: boolean) =>
    (given: unknown): Part => {
      const { digest, size } = descriptor.parse(given);
      return { digest, sizeBytes: size, isManifest };
    };
  try {
    const { manifests, config, layers } = manifest.parse(JSON.parse(text));
    const blobs = config === undefined ? layers : [config, ...layers];
    return [...manifests.map(partOf(true)), ...blobs.map(partOf(false))];
  } catch {
    return undefined;
  }
}
