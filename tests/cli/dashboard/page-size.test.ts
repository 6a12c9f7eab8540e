// What a phone has to load before it sees the first page, and what it loads only on demand.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

const FOLDER = 'dist/program/dashboard';
const FIRST_PAGE_LIMIT_BYTES = 60 * 1024;
const ALL_LIMIT_BYTES = 400 * 1024;
/** A text that only this library contains, by the library's name. */
const LIBRARIES = {
  uplot: 'u-cursor-pt',
  '@xterm/xterm': 'xterm-rows',
  '@codemirror/view': 'cm-scroller',
};

const read = (name: string): string => readFileSync(join(FOLDER, name), 'utf8');

const packedSize = (names: readonly string[]): number =>
  names.reduce((sum, name) => sum + gzipSync(read(name)).length, 0);

/** The page and the files that it names, which include the chunks that its script imports. */
const firstFiles = (): readonly string[] => [
  'page.html',
  ...[...read('page.html').matchAll(/(?:href|src)="([^"]+)"/g)].map(([, name]) => name!),
];

describe('the dashboard', () => {
  it(`loads at most ${FIRST_PAGE_LIMIT_BYTES / 1024} KB, compressed, for its first page`, () => {
    const first = firstFiles();
    const imported = first.flatMap((name) =>
      [...read(name).matchAll(/(?:from|import)"\.\/([^"]+)"/g)].map(([, chunk]) => chunk!),
    );
    assert.ok(first.includes('page.js'));
    assert.deepEqual(
      imported.filter((chunk) => !first.includes(chunk)),
      [],
    );
    assert.ok(packedSize(first) <= FIRST_PAGE_LIMIT_BYTES, `it loads ${packedSize(first)} bytes`);
  });

  it(`is at most ${ALL_LIMIT_BYTES / 1024} KB with everything that it loads on demand`, () => {
    const all = packedSize(readdirSync(FOLDER));
    assert.ok(all <= ALL_LIMIT_BYTES, `it is ${all} bytes`);
  });

  it('has each large library in a chunk of its own, and in the SBOM', () => {
    const scripts = readdirSync(FOLDER).filter((name) => name.endsWith('.js'));
    const sbom = readFileSync('dist/program/sbom.cdx.json', 'utf8');
    const chunks = Object.entries(LIBRARIES).flatMap(([library, text]) => {
      assert.ok(sbom.includes(`"name": "${library}"`), library);
      return scripts.filter((name) => read(name).includes(text));
    });
    assert.equal(new Set(chunks).size, 3);
    assert.deepEqual(
      chunks.filter((chunk) => firstFiles().includes(chunk)),
      [],
    );
  });
});
