// Documentation as a test: lines are short, and every link and path in it exists.

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { documents, topFolders, type Document } from './all-documents.ts';

/** Tables cannot be wrapped, so their rows may be longer. */
const LINE_LIMIT = 120;
const root = process.cwd();

/** Folders that a newcomer opens first. */
const introduced = ['runtime', 'mesh', 'consensus', 'actors', 'cli', 'tests'].concat(
  ['kinds', 'objects', 'api', 'zone', 'node', 'peer'].map((floor) => `actors/${floor}`),
);

const isFolderReadme = ({ path }: Document): boolean => path.endsWith('/README.md');

const fences = /^ *```[\s\S]*?^ *```/gm;

/** The anchors that GitHub gives to headings. */
const anchorsOf = (text: string): readonly string[] =>
  [...text.replace(fences, '').matchAll(/^#+ (.+)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );

/** Why a link is broken; undefined if it is valid or external. */
function linkTrouble(document: Document, link: string): string | undefined {
  if (/^[a-z]+:/.test(link)) return undefined;
  const [file = '', anchor] = link.split('#');
  const path = file === '' ? document.path : normalize(join(dirname(document.path), file));
  if (!existsSync(join(root, path))) return 'leads to no file';
  if (anchor === undefined) return undefined;
  const target = readFileSync(join(root, path), 'utf8');
  return anchorsOf(target).includes(anchor) ? undefined : 'leads to no heading';
}

/** The files of a user's Compose project. */
const USERS_FILE = /^compose\.(\w+\.)?yaml$/;

/** Paths in code: files by their ending, folders by the slash behind them or a top-level folder before them. */
function pathsIn(document: Document): readonly string[] {
  const { text } = document;
  const code = [
    ...(text.match(fences) ?? []),
    ...(text.replace(fences, '').match(/`[^`]+`/g) ?? []),
  ];
  const word = /(?<![\w./~$*{<>@-])(?:\.{1,2}\/)*\w[\w.-]*(?:\/[\w.-]+)*\/?(?![\w*{/])/g;
  return code
    .flatMap((part) => part.match(word) ?? [])
    .filter((path) => !USERS_FILE.test(path))
    .filter(
      (path) =>
        /\w\.(ts|mjs|md|yaml|service)$/.test(path) ||
        topFolders.some((folder) => path.startsWith(`${folder}/`)) ||
        /^dist\/.*\.js$/.test(path) ||
        (isFolderReadme(document) && path.endsWith('/')),
    );
}

/** A path is relative to its document's folder or to the root. A compiled file is checked through its source. */
function isThere(document: Document, path: string): boolean {
  const source = path.replace(/^dist\/(.*)\.js$/, '$1.ts');
  return [dirname(document.path), '.'].some((from) => existsSync(join(root, from, source)));
}

describe('the documentation', () => {
  it('introduces each folder that a newcomer opens first', () => {
    const missing = introduced.filter((folder) => !existsSync(join(root, folder, 'README.md')));
    assert.deepEqual(missing, []);
  });

  it(`has at most ${LINE_LIMIT} characters in a line, tables aside`, () => {
    const long = documents.flatMap(({ path, text }) =>
      text.split('\n').flatMap((line, index) => {
        const isLong = !line.startsWith('|') && line.length > LINE_LIMIT;
        return isLong ? [`${path}:${index + 1} has ${line.length}`] : [];
      }),
    );
    assert.deepEqual(long, []);
  });

  it('links only to files and headings that exist', () => {
    const wrong = documents.flatMap((document) =>
      [...document.text.replace(fences, '').matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, link]) => {
        const trouble = linkTrouble(document, link!);
        return trouble === undefined ? [] : [`${document.path}: ${link} ${trouble}`];
      }),
    );
    assert.deepEqual(wrong, []);
  });

  it('names only paths of the project that exist', () => {
    const wrong = documents.flatMap((document) =>
      pathsIn(document)
        .filter((path) => !isThere(document, path))
        .map((path) => `${document.path}: ${path}`),
    );
    assert.deepEqual(wrong, []);
  });
});
