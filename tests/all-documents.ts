// Every Markdown file of the project.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const NOT_OURS = new Set(['node_modules', 'dist', '.git', '.skein']);

export interface Document {
  readonly path: string;
  readonly text: string;
}

export const topFolders: readonly string[] = readdirSync('.', { withFileTypes: true })
  .filter((entry) => entry.isDirectory() && !NOT_OURS.has(entry.name))
  .map(({ name }) => name);

export const filesBelow = (folder: string): readonly string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name));

export const documents: readonly Document[] = [
  ...readdirSync('.'),
  ...topFolders.flatMap(filesBelow),
]
  .filter((name) => name.endsWith('.md'))
  .sort()
  .map((path) => ({ path, text: readFileSync(path, 'utf8') }));
