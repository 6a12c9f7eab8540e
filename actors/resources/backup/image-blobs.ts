// Reads the blobs of loaded images for a backup, from whichever machine or zone has them.

import { SkeinError, type Clock } from '../../../runtime/index.ts';
import type { OpenedParts, NodeParts } from '../peer-parts.ts';
import type { ReadBlob } from '../../zone/backup/image-backups.ts';
import { fetchLoadedBlob } from '../images/zone-blobs.ts';

export const blobReader = (
  parts: OpenedParts,
  work: () => NodeParts | undefined,
  clock: Clock,
): ReadBlob =>
  async function* ({ digest, sizeBytes }) {
    const here = await work()?.images?.loadedBlobs.open(digest, 0);
    const opened = here?.ok === true ? here : await fetchLoadedBlob(parts, clock, digest, 0);
    if (!opened.ok)
      throw new SkeinError(
        'unavailable',
        `no machine that is up has its blob ${digest}: deploy or load the image again`,
      );
    let readBytes = 0;
    for await (const chunk of opened.value.bytes) {
      readBytes += chunk.length;
      yield chunk;
    }
    if (readBytes !== sizeBytes)
      throw new SkeinError('unavailable', `the transfer of ${digest} was interrupted`);
  };
