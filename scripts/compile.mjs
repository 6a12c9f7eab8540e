// Writes V8's code cache for the bundled program: loads its scripts with this Node.
//
//   node scripts/compile.mjs FOLDER

import { readdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { openScripts } from '../dist/program/scripts.js';
// @peculiar/x509 needs this polyfill.
import 'reflect-metadata';

const [folder] = process.argv.slice(2);
const program = new URL('../dist/program/', import.meta.url);
const scripts = openScripts(program, {
  read: () => undefined,
  write: (name, _variant, cache) => writeFileSync(join(folder, `${name}.cache`), cache),
});
for (const file of readdirSync(program)) {
  if (file.endsWith('.script')) scripts.exportsOf(basename(file, '.script'));
}
