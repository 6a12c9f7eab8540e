// The files of simulated volumes, which are lists of numbered writes, and the adapters that archive and copy them.

import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { VolumeArchives } from '../../actors/node/containers/volumes/volume-archives.ts';
import type { FileCopier } from '../../actors/node/storage/moves/file-copier.ts';
import { asSkeinError, failed, ok, SkeinError, wait, type Clock } from '../../runtime/index.ts';

const WRITE_BYTES = 16;
const PASS_MS = 500;

export interface SimulatedFiles {
  /** Undefined unless a volume is mounted at the path. */
  readonly read: (path: string) => readonly number[] | undefined;
  /** Returns whether the write is acknowledged. */
  readonly append: (path: string, value: number) => boolean;
}

function readMounted(files: SimulatedFiles, path: string): readonly number[] {
  const writes = files.read(path);
  if (writes === undefined) throw new Error(`no volume is mounted at ${path}`);
  return writes;
}

/** Appends the writes of an archive that the volume lacks, and returns their number. */
function unpack(files: SimulatedFiles, path: string, archive: string): number {
  const present = new Set(readMounted(files, path));
  const missing = (JSON.parse(archive) as readonly number[]).filter((value) => !present.has(value));
  if (!missing.every((value) => files.append(path, value)))
    throw new Error(`failed to write to ${path}`);
  return missing.length;
}

/** A volume is packed at one moment, so no archive is torn. */
export function createSimulatedArchives(files: SimulatedFiles): VolumeArchives {
  const pack = (path: string): Readable =>
    Readable.from([Buffer.from(JSON.stringify(readMounted(files, path)))]);
  return {
    pack,
    fill: (path, over) => {
      let archive = '';
      return {
        hereBytes: () => archive.length,
        add: async (bytes) => {
          archive += Buffer.from(bytes).toString();
        },
        finish: async () => {
          over();
          return ok(unpack(files, path, archive));
        },
      };
    },
  };
}

export const createSimulatedCopier = (
  files: SimulatedFiles,
  clock: Clock,
  isFull: () => boolean,
): FileCopier => ({
  whyUnsupported: async () => undefined,
  usedBytes: async (path) => ok(readMounted(files, path).length * WRITE_BYTES),
  serve: async (path, _request, stream) => {
    stream.resume().end(JSON.stringify(readMounted(files, path)));
    return ok(undefined);
  },
  pull: async (path, { connect }) => {
    try {
      await wait(clock, PASS_MS);
      if (isFull()) return failed(new SkeinError('too-large', 'No space left on device'));
      const stream = await connect({});
      return ok(unpack(files, path, await text(stream.end())));
    } catch (error) {
      return failed(asSkeinError(error));
    }
  },
});
