// Adapter: runs the scripts that the program is bundled into. They are not ES modules, because only for scripts does
// Node accept a code cache that the caller supplies.

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { getRawAsset, isSea } from 'node:sea';
import { fileURLToPath } from 'node:url';
import { cachedDataVersionTag, setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { cacheOf, codeIn, variantOf, type Origin } from './code-cache.ts';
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
}

/** Where the V8 code caches are. The variant identifies a script's text, and the Node and flags that compile it. */
export interface CodeCaches {
  /** May throw if there is none. */
  readonly read: (name: string, variant: string) => Buffer | undefined;
  /** Gets each cache that was missing or damaged. */
  readonly write?: (name: string, variant: string, cache: Buffer) => void;
}

/** The exports of the script `skein`: each runs a part of the program. */
type Parts = Readonly<Record<'commands' | 'host', () => unknown>>;

/** A short command runs most of the code in these scripts, so their caches get all functions. */
const COMPILED_EAGERLY: ReadonlySet<string> = new Set(['client', 'js-yaml']);

/** A script requires another by this prefix and its name. */
const SIBLING = 'script:';

const NODE = JSON.stringify([process.version, process.arch, process.versions.v8, process.config]);

/** `NAME.script` in the folder is a function of `module`, `require` and its own URL (scripts/bundle.mjs). */
export function openScripts(folder: URL, caches: CodeCaches | undefined): Scripts {
  const loaded = new Map<string, Loaded>();
  const ofNode = createRequire(folder);
  const require = (name: string): unknown =>
    name.startsWith(SIBLING)
      ? onFirstUse(() => exportsOf(name.slice(SIBLING.length)))
      : ofNode(name);

  const load = (name: string): Loaded => {
    const url = new URL(`${name}.script`, folder);
    const origin = { node: NODE, source: bytesOf(folder, `${name}.script`) };
    const variant = variantOf(origin, withDefaultHeapFlags(cachedDataVersionTag));
    const cachedData = cachedCode(() => caches?.read(name, variant), origin);
    const write = cachedData === undefined ? caches?.write : undefined;
    const compile = (): Script =>
      new Script(origin.source.toString('latin1'), {
        filename: fileURLToPath(url),
        ...(cachedData !== undefined && { cachedData }),
      });
    const isEager = write !== undefined && COMPILED_EAGERLY.has(name);
    const script = withDefaultHeapFlags(isEager ? () => eagerly(compile) : compile);
    const module = { exports: {} };
    (script.runInThisContext() as (...given: unknown[]) => void)(module, require, url.href);
    if (write !== undefined) {
      // A cache has only the code that was compiled so far.
      if (name === 'skein') loadParts(module.exports as Parts);
      const code = withDefaultHeapFlags(() => script.createCachedData());
      write(name, variant, cacheOf(origin, code));
    }
    return { exports: module.exports, isFromCache: script.cachedDataRejected === false };
  };
  const exportsOf = (name: string): object => {
    if (!loaded.has(name)) loaded.set(name, load(name));
    return loaded.get(name)!.exports;
  };
  return { exportsOf, loaded };
}

const bytesOf = (folder: URL, file: string): Buffer =>
  isSea() ? Buffer.from(getRawAsset(`dist/program/${file}`)) : readFileSync(new URL(file, folder));

function cachedCode(read: () => Buffer | undefined, origin: Origin): Buffer | undefined {
  try {
    const cache = read();
    return cache && codeIn(cache, origin);
  } catch {
    // Without the code cache, the start only takes longer.
    return undefined;
  }
}

function eagerly(compile: () => Script): Script {
  setFlagsFromString('--no-lazy');
  try {
    return compile();
  } finally {
    setFlagsFromString('--lazy');
  }
}

function loadParts({ commands, host }: Parts): void {
  commands();
  host();
}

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
