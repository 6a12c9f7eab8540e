// Documentation as a test: lines are short, and every link and path in it exists.

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { stepsOf } from './acceptance/tutorial-page.ts';
import { documents, topFolders, type Document } from './all-documents.ts';

/** Tables cannot be wrapped, so their rows may be longer. */
const LINE_LIMIT = 120;
const MANUAL_WORDS_LIMIT = 35_000;
const PAGE_PATH = /\bdocs\/[\w./-]+\.md/g;
const root = process.cwd();

const pagesIn = (folder: string): readonly Document[] =>
  documents.filter(({ path }) => path.startsWith(folder));
const guides = pagesIn('docs/guides/');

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

  it('begins each guide with a command and its output', () => {
    const lacking = guides.filter(({ text }) => {
      const [introduction = ''] = text.split(/^## /m);
      return !/^```(?:console|text)\n(?:\w*[$#] .*\n)+(?!```)/m.test(introduction);
    });
    assert.deepEqual(
      lacking.map(({ path }) => path),
      [],
    );
  });

  it('names the machine of each command on the pages that acceptance tests follow', () => {
    const followed = pagesIn('docs/').filter(({ text }) => text.includes('<!-- test: '));
    assert.notDeepEqual(followed, []);
    for (const { path, text } of followed) assert.doesNotThrow(() => stepsOf(text), path);
  });

  it(`has at most ${MANUAL_WORDS_LIMIT} words in its tutorials and guides`, () => {
    const pages = [...guides, ...pagesIn('docs/tutorials/')];
    const words = pages.flatMap(({ text }) => text.trim().split(/\s+/)).length;
    assert.ok(words <= MANUAL_WORDS_LIMIT, `${words} words: move rules to docs/reference/`);
  });

  it('links to each page from the index, or from the upgrade guide', () => {
    const links = ['docs/README.md', 'docs/guides/upgrading.md'].flatMap((path) =>
      [...readFileSync(path, 'utf8').matchAll(/\]\(([^)#]+)/g)].map(([, link]) =>
        join(dirname(path), link!),
      ),
    );
    const unlisted = pagesIn('docs/')
      .map(({ path }) => path)
      .filter((path) => path !== 'docs/README.md' && !links.includes(path));
    assert.deepEqual(unlisted, []);
  });

  it('is named by the source only with pages that exist', () => {
    const named = ['actors', 'cli', 'consensus', 'mesh', 'runtime'].flatMap((folder) =>
      readdirSync(folder, { recursive: true, encoding: 'utf8' })
        .filter((name) => /\.tsx?$/.test(name))
        .flatMap((name) => readFileSync(join(folder, name), 'utf8').match(PAGE_PATH) ?? []),
    );
    assert.deepEqual(
      named.filter((path) => !existsSync(path)),
      [],
    );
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
