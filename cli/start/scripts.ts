// Adapter: runs the scripts that the program is bundled into. They are not ES modules, because Node 20 uses a code
// cache only for scripts.

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { getRawAsset, isSea } from 'node:sea';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';
import { cacheOf, codeIn } from './code-cache.ts';
import { withDefaultHeapFlags } from './heap-flags.ts';

export interface Scripts {
  /** The exports of the script with this name, which runs at the first call. */
  readonly exportsOf: (name: string) => object;
  /** The scripts that have run, by name. */
  readonly loaded: ReadonlyMap<string, Loaded>;
}

export interface Loaded {
  readonly exports: object;
  readonly isFromCache: boolean;
  /** The content for the file `NAME.cache`: all code of the script that was compiled so far. */
  readonly cache: () => Buffer;
}

/** A script requires another by this prefix and its name. */
const SIBLING = 'script:';

const NODE = JSON.stringify([process.version, process.arch, process.versions.v8, process.config]);

/** `NAME.script` in the folder is a function of `module`, `require` and its own URL (scripts/bundle.mjs). */
export function openScripts(folder: URL): Scripts {
  const loaded = new Map<string, Loaded>();
  const ofNode = createRequire(folder);
  const require = (name: string): unknown =>
    name.startsWith(SIBLING)
      ? onFirstUse(() => exportsOf(name.slice(SIBLING.length)))
      : ofNode(name);

  const load = (name: string): Loaded => {
    const url = new URL(`${name}.script`, folder);
    const source = bytesOf(folder, `${name}.script`);
    const cachedData = cachedCode(folder, name, source);
    const script = withDefaultHeapFlags(
      () =>
        new Script(source.toString('latin1'), {
          filename: fileURLToPath(url),
          ...(cachedData !== undefined && { cachedData }),
        }),
    );
    const module = { exports: {} };
    (script.runInThisContext() as (...given: unknown[]) => void)(module, require, url.href);
    return {
      exports: module.exports,
      isFromCache: script.cachedDataRejected === false,
      cache: cacheMaker(folder, name, script),
    };
  };
  const exportsOf = (name: string): object => {
    if (!loaded.has(name)) loaded.set(name, load(name));
    return loaded.get(name)!.exports;
  };
  return { exportsOf, loaded };
}

const bytesOf = (folder: URL, file: string): Buffer =>
  isSea()
    ? Buffer.from(getRawAsset(`dist/program/${file}`) as ArrayBuffer)
    : readFileSync(new URL(file, folder));

function cachedCode(folder: URL, name: string, source: Buffer): Buffer | undefined {
  try {
    return codeIn(bytesOf(folder, `${name}.cache`), { node: NODE, source });
  } catch {
    // Without the code cache, the start only takes longer.
    return undefined;
  }
}

/** Reads the script's source again when needed, so that a running peer does not keep a second copy in memory. */
const cacheMaker = (folder: URL, name: string, script: Script) => (): Buffer =>
  cacheOf({ node: NODE, source: bytesOf(folder, `${name}.script`) }, script.createCachedData());

/** A proxy for the exports of a library, which loads the library when one of them is first used. */
const onFirstUse = (exports: () => object): object =>
  new Proxy(
    {},
    {
      get: (_, name) => Reflect.get(exports(), name) as unknown,
      ownKeys: () => Object.keys(exports()),
      getOwnPropertyDescriptor: () => ({ enumerable: true, configurable: true }),
    },
  );
