// Writes V8's code cache for the bundled program: loads its scripts with this Node, without starting anything.
//
//   node scripts/compile.mjs FOLDER

import { readdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { scripts } from '../dist/program/scripts.js';

const { commands, actors } = scripts.exportsOf('skein');
commands();
actors();
// @peculiar/x509 needs this polyfill.
await import('reflect-metadata');
for (const file of readdirSync(new URL('../dist/program', import.meta.url))) {
  if (file.endsWith('.script')) scripts.exportsOf(basename(file, '.script'));
}
for (const [name, { cache }] of scripts.loaded) {
  writeFileSync(join(process.argv[2], `${name}.cache`), cache());
}
