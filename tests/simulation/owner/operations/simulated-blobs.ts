// A machine's blobs of images and releases, in memory. They outlive the peers that use them.

import type { BlobFiles } from '../../../../actors/node/images/blob-files.ts';
import type { BlobUploads, LoadedBlobs } from '../../../../actors/node/images/loaded-blobs.ts';
import { blobOf } from '../../../../cli/images/image-archive.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { openBlob, type Blobs } from './simulated-registry.ts';

const EMPTY = Buffer.alloc(0);

/** A complete blob is also added to `shared`. */
function createUploads(shared: Blobs, complete: Blobs = new Map()): BlobUploads {
  const incomplete: Blobs = new Map();
  return {
    size: async (digest) => complete.get(digest)?.length,
    begun: async (digest) => incomplete.get(digest)?.length ?? 0,
    open: (digest, offset) => openBlob(complete, digest, offset),
    add: async (digest, offset, bytes) => {
      const before = incomplete.get(digest) ?? EMPTY;
      if (offset !== before.length)
        return failed(new SkeinError('conflict', `${digest} continues at byte ${before.length}`));
      incomplete.set(digest, Buffer.concat([before, bytes]));
      return ok(offset + bytes.length);
    },
    finish: async (digest) => {
      const bytes = incomplete.get(digest) ?? complete.get(digest) ?? EMPTY;
      incomplete.delete(digest);
      if (blobOf(bytes).digest !== digest)
        return failed(new SkeinError('corrupt', `the bytes do not have the hash ${digest}`));
      for (const blobs of [complete, shared]) blobs.set(digest, bytes);
      return ok(undefined);
    },
  };
}

/** No run lasts the day after which unused blobs are removed. */
export function createSimulatedLoadedBlobs(): LoadedBlobs {
  const blobs: Blobs = new Map();
  const byNamespace = new Map<string, BlobUploads>();
  return {
    ...createUploads(blobs, blobs),
    sentBy: (namespace) => {
      const uploads = byNamespace.get(namespace) ?? createUploads(blobs);
      byNamespace.set(namespace, uploads);
      return uploads;
    },
    removeOthers: async () => undefined,
  };
}

/** A download begins again after a restart of the peer. */
export const simulatedBlobFiles: BlobFiles = {
  left: async () => [],
  open: async () => {
    let content = EMPTY;
    return {
      firstBytes: 0,
      write: async (bytes, at) => {
        content = Buffer.concat([content.subarray(0, at), bytes]);
      },
      read: async (at, most) => content.subarray(at, at + most),
      clear: async () => {
        content = EMPTY;
      },
      close: async () => undefined,
      remove: async () => undefined,
    };
  },
};
