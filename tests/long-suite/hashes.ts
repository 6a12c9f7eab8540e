// The hashes under which a result of the long suite counts: one of the built program, and one of each test's inputs.

import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import type { Hashes } from './progress.ts';

/** Tests run the bundle, import the compiled modules, and package releases with the scripts. */
const PROGRAM = [
  ...['program', 'runtime', 'mesh', 'consensus', 'actors', 'cli'].map((name) => `dist/${name}`),
  'scripts',
  'package.json',
  'package-lock.json',
];
/** V8's code caches differ between two builds of the same source. */
const DERIVED = /\.(cache|map)$/;

/** The paths by which a module may import or start another, or read a page. They end before a `${`. */
const MODULE_PATH = /[\w./-]+\.js\b|\bdist\/tests\/[\w./-]*/g;
const PAGE_PATH = /\bdocs\/[\w./-]*|(?<=')(?:docs|[A-Z]+\.md)(?=')/g;
const ALL_PAGES = ['docs', 'README.md', 'CHANGELOG.md'];
const COMMENT_LINE = /^\s*(?:\/\/|\/?\*).*$/gm;

function listFiles(path: string): readonly string[] {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined || DERIVED.test(path)) return [];
  if (!stats.isDirectory()) return [normalize(path)];
  return readdirSync(path).flatMap((name) => listFiles(join(path, name)));
}

const hashOf = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex');

interface Input {
  readonly hash: string;
  /** The test modules and pages that this file names. */
  readonly named: readonly string[];
  /** The environment variables that it names, such as SKEIN_ROUNDS, which shortens a test. */
  readonly variables: readonly string[];
}

function readInput(path: string): Input {
  const content = readFileSync(path);
  const hash = hashOf(content);
  if (!/^dist\/tests\/.*\.js$|^\.mocharc\.json$/.test(path))
    return { hash, named: [], variables: [] };
  const code = content.toString().replace(COMMENT_LINE, '');
  const modules = (code.match(MODULE_PATH) ?? [])
    .flatMap((name) => [normalize(name), join(dirname(path), name)])
    .filter((name) => name.startsWith('dist/tests/'));
  // A computed name, such as `${name}.js`, may mean any module beside this one, and a search for `.md` any page.
  if (code.includes('}.js`')) modules.push(dirname(path));
  const pages = code.includes("'.md'") ? ALL_PAGES : (code.match(PAGE_PATH) ?? []);
  const named = [...modules, ...pages].flatMap(listFiles);
  return { hash, named, variables: code.match(/\bSKEIN_\w+/g) ?? [] };
}

/** Returns a function that hashes a test file. It reads each input once, so create another to notice changes. */
export function createHasher(): (file: string) => Hashes {
  const inputs = new Map<string, Input>();
  function inputAt(path: string): Input {
    if (!inputs.has(path)) inputs.set(path, readInput(path));
    return inputs.get(path)!;
  }
  function hashAll(paths: Iterable<string>, settings: readonly string[]): string {
    const lines = [...paths].map((path) => `${path} ${inputAt(path).hash}`);
    return hashOf([...lines, ...settings].sort().join('\n'));
  }

  const programHash = hashAll(PROGRAM.flatMap(listFiles), [process.version, process.arch]);
  // Tests reach examples and data files in too many ways to trace, so these count for every test.
  const shared = ['.mocharc.json', 'examples', 'tests']
    .flatMap(listFiles)
    .filter((path) => !/^tests\/.*\.(ts|md)$/.test(path));

  return (file) => {
    const paths = new Set([...listFiles(`dist/${file.replace(/\.ts$/, '.js')}`), ...shared]);
    // The loop also visits the paths that it adds.
    for (const path of paths) for (const named of inputAt(path).named) paths.add(named);
    const variables = new Set([...paths].flatMap((path) => inputAt(path).variables));
    const settings = [...variables]
      .filter((name) => process.env[name] !== undefined)
      .map((name) => `${name}=${process.env[name]}`);
    return { programHash, testHash: hashAll(paths, settings) };
  };
}
