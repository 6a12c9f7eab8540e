// Finds the work in Node's thread pool: files, compression and cryptography. Virtual time must wait for it.

import { createHook } from 'node:async_hooks';
import { setTimeout } from 'node:timers/promises';

/** The types of async resources that end with their first callback. */
const REQUESTS = new Set([
  'FSREQCALLBACK',
  'FSREQPROMISE',
  'FILEHANDLECLOSEREQ',
  'SCRYPTREQUEST',
  'KEYPAIRGENREQUEST',
  'KEYEXPORTREQUEST',
  'SIGNREQUEST',
  'HASHREQUEST',
]);

/** A zlib handle lives as long as its stream, and has a buffer only while it works on one. */
interface ZlibHandle {
  readonly buffer?: unknown;
}

export interface RealWork {
  readonly isRunning: () => boolean;
  readonly untilDone: () => Promise<void>;
  readonly stopWatching: () => void;
}

/** The hook slows down every promise, so only runs whose commands use files should have it. */
export function watchRealWork(): RealWork {
  const requests = new Set<number>();
  const compressors = new Set<ZlibHandle>();
  const hook = createHook({
    init: (id, type, _trigger, resource) => {
      if (REQUESTS.has(type)) requests.add(id);
      else if (type === 'ZLIB') compressors.add(resource);
    },
    after: (id) => void requests.delete(id),
  }).enable();
  const isRunning = (): boolean =>
    requests.size > 0 || [...compressors].some(({ buffer }) => Boolean(buffer));
  return {
    isRunning,
    untilDone: async () => {
      while (isRunning()) await setTimeout(1);
    },
    stopWatching: () => void hook.disable(),
  };
}
