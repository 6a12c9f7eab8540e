// Reads manifests of static pods from a directory of this machine. Adapter.

import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { asSkeinError, failed, ok } from '../../../../runtime/index.ts';
import type { StaticFile, UnreadFile } from './static-pod.ts';
import type { StaticPodSource } from './static-pod-source.ts';

const MANIFEST = /^[^.].*\.(ya?ml|json)$/i;
/** The same size limit as for an API object. */
const FILE_LIMIT_BYTES = 1_500_000;
/** The same as the maximum number of pods on a node. */
const FILES_LIMIT = 110;

/** Undefined if the file was removed in the meantime. */
async function readOne(name: string, path: string): Promise<StaticFile | UnreadFile | undefined> {
  try {
    const { size } = await stat(path);
    // A file that is too large is treated as empty, so that it is refused with its name.
    return { name, text: size > FILE_LIMIT_BYTES ? '' : await readFile(path) };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? undefined : { name, why: message };
  }
}

export function createStaticPodDirectory(directory: string): StaticPodSource {
  return {
    read: async () => {
      try {
        const names = (await readdir(directory)).filter((name) => MANIFEST.test(name)).sort();
        const files = [];
        for (const name of names.slice(0, FILES_LIMIT)) {
          files.push(await readOne(name, join(directory, name)));
        }
        return ok(files.filter((file) => file !== undefined));
      } catch (error) {
        return failed(asSkeinError(error));
      }
    },
  };
}
