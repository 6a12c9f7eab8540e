// Finds the blobs that an engine lacks of an image that it has: it skips the download of a layer that it has unpacked.

import { asSkeinError, failed, ok, type Result } from '../../../runtime/index.ts';
import type { EngineContent } from '../../objects/images/engine-content.ts';
import { partsOf, readManifest } from './manifest.ts';

/** An index may name other indexes. */
const MANIFESTS_LIMIT = 256;

export interface MissingBlob {
  readonly digest: string;
  /** The manifest that names the blob. */
  readonly manifest: string;
}

/** Manifests of other platforms are ignored. Errors: not-found (the image's own manifest), unsupported. */
export async function missingBlobs(
  content: Pick<EngineContent, 'open'>,
  digest: string,
): Promise<Result<readonly MissingBlob[]>> {
  const missing = new Map<string, MissingBlob>();
  const manifests = new Set([digest]);
  try {
    for (const manifest of manifests) {
      const opened = await content.open(manifest, 0);
      if (!opened.ok && manifest === digest) return opened;
      if (!opened.ok) continue;
      for (const part of partsOf((await readManifest(opened.value.bytes)).toString()) ?? []) {
        if (part.isManifest) {
          if (manifests.size < MANIFESTS_LIMIT) manifests.add(part.digest);
        } else if (!(await content.open(part.digest, 0)).ok) {
          missing.set(part.digest, { digest: part.digest, manifest });
        }
      }
    }
  } catch (error) {
    return failed(asSkeinError(error));
  }
  return ok([...missing.values()]);
}
