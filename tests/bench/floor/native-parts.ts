// What native code or WebAssembly from a package would save for each entry of the log.

import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { crc32c } from '../../../consensus/log/crc32c.ts';
import { median } from '../consensus/contender.ts';

/** Only measured, so they are no dependencies of the project. */
const [NATIVE, WEB_ASSEMBLY] = ['@node-rs/crc32', 'hash-wasm'];
const PACKAGES = [`${NATIVE}@1.10.8`, `${WEB_ASSEMBLY}@4.13.0`];
const CASTAGNOLI = 0x82f63b78;
const [ROUNDS, TIMES] = [7, 100_000];

interface Hasher {
  readonly init: () => Hasher;
  readonly update: (bytes: Uint8Array) => Hasher;
  readonly digest: (as: 'binary') => Uint8Array;
}

function eachNs(work: () => unknown): number {
  const rounds = Array.from({ length: ROUNDS }, () => {
    const beganMs = performance.now();
    for (let at = 0; at < TIMES; at++) work();
    return ((performance.now() - beganMs) * 1e6) / TIMES;
  });
  return Math.round(median(rounds));
}

export async function measureChecksums(directory: string): Promise<unknown> {
  const words = ['install', '--prefix', directory, '--ignore-scripts', ...PACKAGES];
  await promisify(execFile)('npm', words);
  const load = createRequire(join(directory, 'package.json'));
  const native = load(NATIVE) as { readonly crc32c: (bytes: Uint8Array) => number };
  const wasm = load(WEB_ASSEMBLY) as {
    readonly createCRC32: (polynomial: number) => Promise<Hasher>;
  };
  const hasher = await wasm.createCRC32(CASTAGNOLI);
  const entry = randomBytes(400);
  return {
    javaScriptNs: eachNs(() => crc32c(entry)),
    nativeNs: eachNs(() => native.crc32c(entry)),
    webAssemblyNs: eachNs(() => hasher.init().update(entry).digest('binary')),
  };
}
