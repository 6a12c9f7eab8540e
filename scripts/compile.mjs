// Writes V8's code cache for the bundled program: loads its scripts with this Node.
//
//   node scripts/compile.mjs FOLDER [--start]
//
// With --start, a peer runs until it is ready, so that the cache also has the functions that a start calls. Use that
// only in a network namespace of its own, and not as root.

import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { scripts } from '../dist/program/scripts.js';

const [folder, mode] = process.argv.slice(2);

// A short command runs most of the code in these scripts, so their caches get all functions.
setFlagsFromString('--no-lazy');
for (const name of ['client', 'js-yaml']) scripts.exportsOf(name);
setFlagsFromString('--lazy');

const { commands, actors } = scripts.exportsOf('skein');
commands();
actors();
// @peculiar/x509 needs this polyfill.
await import('reflect-metadata');
for (const file of readdirSync(new URL('../dist/program', import.meta.url))) {
  if (file.endsWith('.script')) scripts.exportsOf(basename(file, '.script'));
}
if (mode === '--start') await runPeer();
for (const [name, { cache }] of scripts.loaded)
  writeFileSync(join(folder, `${name}.cache`), cache());
// The peer may have left timers behind.
process.exit(0);

async function runPeer() {
  const data = mkdtempSync(join(tmpdir(), 'skein-compile-'));
  const interrupt = new AbortController();
  const terminal = {
    out: () => interrupt.abort(),
    err: (text) => process.stderr.write(text),
    errStream: process.stderr,
    environment: {},
    directory: data,
    home: data,
    interrupted: interrupt.signal,
    setOutputPolicy: () => undefined,
  };
  const line = [
    'up',
    `--data=${join(data, 'peer')}`,
    '--name=build',
    '--driver=process',
    '--stop-pods',
    '--log-level=error',
  ];
  const code = await commands().runProgram(line, terminal);
  rmSync(data, { recursive: true });
  if (code !== 0) process.exit(code);
  // The peer has changed these flags, and V8 takes a cache only with the flags that it was written with.
  setFlagsFromString('--heap-growing-percent=0 --semi-space-growth-factor=2');
}
