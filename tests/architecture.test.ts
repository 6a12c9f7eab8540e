// The architecture as a test: which folders may import which, and which files may do I/O.

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, normalize, relative } from 'node:path';
import { adapters } from './adapter-list.ts';
import { quickTests } from './quick-tests.ts';
import { batchesOf, PARTS } from './suites.ts';

const lineMax = 400;
const root = process.cwd();
/** Each folder may import only those before it. */
const order = ['runtime', 'mesh', 'consensus', 'actors', 'cli'] as const;
type Folder = (typeof order)[number];

interface Import {
  readonly from: string;
  /** What is named between the braces, without the types. */
  readonly names: string;
  readonly to: string;
  readonly typeOnly: boolean;
}

const sources = order.flatMap((folder) => filesUnder(folder));
const texts = new Map(sources.map((file) => [file, readFileSync(join(root, file), 'utf8')]));

const textOf = (file: string): string => texts.get(file) ?? readFileSync(join(root, file), 'utf8');

function filesUnder(folder: string): string[] {
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.tsx?$/.test(name))
    .map((name) => join(folder, name))
    .sort();
}

function importsOf(file: string): Import[] {
  const pattern = /^(import|export)\s+(type\s+)?(?:([^'";]*?)\s+from\s+)?'([^']+)'/gm;
  return [...textOf(file).matchAll(pattern)].map((match) => ({
    from: file,
    names: (match[3] ?? '').replace(/, type \w+/g, ''),
    to: match[4]!.startsWith('.') ? normalize(join(dirname(file), match[4]!)) : match[4]!,
    typeOnly: match[2] !== undefined,
  }));
}

const folderOf = (path: string): Folder | undefined =>
  order.find((folder) => path.startsWith(`${folder}/`));
const BELOW_FEATURES = ['values', 'promql', 'cel', 'kinds', 'objects', 'admission'];
/** The layers of actors/, each with the other layers that it may import. */
const layers: Readonly<Record<string, readonly string[]>> = {
  values: [],
  promql: ['values'],
  cel: ['values'],
  kinds: ['values', 'cel'],
  objects: ['values', 'cel', 'kinds'],
  admission: ['values', 'cel', 'kinds', 'objects'],
  api: BELOW_FEATURES,
  zone: BELOW_FEATURES,
  node: BELOW_FEATURES,
  'light-peers': [...BELOW_FEATURES, 'api', 'node'],
  resources: [...BELOW_FEATURES, 'api', 'zone', 'node', 'light-peers'],
  peer: [...BELOW_FEATURES, 'api', 'zone', 'node', 'light-peers', 'resources'],
};
const layerOf = (path: string): string | undefined => /^actors\/([^/]+)\//.exec(path)?.[1];
/** Features of zone/ and node/ communicate through the store or by messages, so they do not import each other. */
const featureOf = (path: string): string | undefined =>
  /^actors\/((?:zone|node)\/[^/]+)\//.exec(path)?.[1];
/** The exceptions: a feature, and the one that it is built on. Every feature of zone/ may use zone/duties/. */
const BUILT_ON: Readonly<Record<string, string>> = {
  'node/global-dns': 'node/routing',
  'node/ingress': 'node/routing',
  'node/storage': 'node/containers',
  'node/upgrade': 'node/images',
  'zone/machines': 'zone/pki',
  'zone/upgrade': 'zone/pki',
};
const isIndex = (path: string): boolean => /^[a-z]+\/index\.ts$/.test(path);

/** The source without comments and string contents, so that only code is checked. */
function codeOf(file: string): string {
  return texts
    .get(file)!
    .replace(/\/\*[\s\S]*?\*\//g, '')
    .replace(/(^|[^:'"`])\/\/.*$/gm, '$1')
    .replace(/'(?:[^'\\\n]|\\.)*'/g, "''");
}

/** Code that does I/O or is nondeterministic. */
const impure: readonly (readonly [RegExp, string])[] = [
  [/\bDate\.now\(|\bnew Date\(\)|\bperformance\.now\(/, 'reads a clock: take a Clock'],
  [/\bMath\.random\(|\brandomUUID\(/, 'rolls dice: take a Random'],
  [/\bset(Timeout|Interval|Immediate)\(/, 'sets a timer: take a Clock'],
  [/\bprocess\.(?!exitCode)/, 'reads the process: take what it needs as a value'],
  [/\bconsole\./, 'prints: take a Logger'],
  [/\b(runProgram|captureProgram)\(/, 'runs a program'],
  [/\b(replaceFile|writeFileAtomic(Sync)?)\(/, 'writes a file'],
  [/\b(sendHttpRequest|callExternal|openExternal)\(/, 'sends an HTTP request'],
];

/** Node's modules that only compute. */
const pureModules = new Set([
  'node:path',
  'node:stream',
  'node:stream/promises',
  'node:events',
  'node:util',
  'node:buffer',
]);
/** The pure exports of modules that otherwise do I/O. */
const pureNames = new Map([
  ['node:net', /^\{ (isIP(v4|v6)?(, )?)+ \}$/],
  [
    'node:crypto',
    /^\{ ((createDecipheriv|createHash|hash|createP(rivate|ublic)Key|verify|X509Certificate)(, )?)+ \}$/,
  ],
]);
/** Libraries that open sockets; one port hides each. */
const worldly = /^(libp2p|@libp2p\/|@chainsafe\/|@grpc\/|ws$|@peculiar\/x509)/;

/** Every way in which a file touches the outside world, as sentences. */
function touches(file: string): string[] {
  const found: string[] = [];
  for (const { to, names, typeOnly } of importsOf(file)) {
    if (typeOnly || pureNames.get(to)?.test(names)) continue;
    const isWorldly = to.startsWith('node:') ? !pureModules.has(to) : worldly.test(to);
    if (isWorldly) found.push(`${file} imports ${to}`);
  }
  const code = codeOf(file);
  for (const [pattern, reason] of impure) {
    if (pattern.test(code)) found.push(`${file} ${reason}`);
  }
  return found;
}

const covers = (adapter: string, file: string): boolean =>
  adapter.endsWith('/') ? file.startsWith(adapter) : file === adapter;

/** Modules that start programs or open connections. Quick tests and their helpers must not import them. */
const outward =
  /^(node:(child_process|cluster|dgram|dns|http|http2|https|net|tls|worker_threads)\b|@kubernetes\/)/;

/** A test file and every file under tests/ that it imports. */
function withHelpers(file: string, known = new Set<string>()): ReadonlySet<string> {
  if (known.has(file)) return known;
  known.add(file);
  for (const { to, typeOnly } of importsOf(file)) {
    if (!typeOnly && to.startsWith('tests/')) withHelpers(to, known);
  }
  return known;
}

/** What must not be left behind in any file, tests included. */
const leftovers: readonly (readonly [RegExp, string])[] = [
  [/\b(TODO|FIXME|XXX)\b/, 'puts something off'],
  [/\b(describe|it)\.only\(/, 'runs alone'],
  [/\bthis\.skip\(/, 'skips without a word: see tests/skip-because.ts'],
  [/\bMath\.random\(|\bDate\.now\(\) \/ 86_400/, 'differs from day to day: see tests/seeds.ts'],
  [/['"`](\/home|\/root|\/Users|\/work)\/\w/, 'names a path of one machine'],
];

describe('the architecture', () => {
  it('lets each folder import only those above it, through their index', () => {
    const wrong = sources.flatMap(importsOf).filter(({ from, to }) => {
      const [home, target] = [folderOf(from), folderOf(to)];
      if (home === undefined || target === undefined || home === target) return false;
      // The dashboard's page is compiled without Node's types, which the index of actors/ needs.
      const isOfPage = /^cli\/(dashboard\/|output\/forecast-words)/.test(from);
      if (
        isOfPage &&
        /^actors\/.*\/(health\/finding|protection\/forecast|history\/(change|field-changes))\.ts$/.test(
          to,
        )
      )
        return false;
      if (home === 'cli' && from.startsWith('cli/machines/recover') && target === 'consensus')
        return false;
      return order.indexOf(target) > order.indexOf(home) || !isIndex(to);
    });
    assert.deepEqual(wrong.map(arrow), []);
  });

  it('lets each layer of actors/ import only those below it', () => {
    const wrong = sources.flatMap(importsOf).filter(({ from, to }) => {
      const layer = layerOf(from);
      if (layer === undefined) return false;
      if (
        ['values', 'promql', 'cel', 'kinds'].includes(layer) &&
        ['mesh', 'consensus'].includes(folderOf(to) ?? '')
      )
        return true;
      const target = layerOf(to);
      return target !== undefined && target !== layer && !layers[layer]!.includes(target);
    });
    assert.deepEqual(wrong.map(arrow), []);
    assert.deepEqual(
      [...new Set(sources.flatMap((file) => layerOf(file) ?? []))].sort(),
      Object.keys(layers).sort(),
    );
  });

  it('keeps the features of a layer apart', () => {
    const wrong = sources.flatMap(importsOf).filter(({ from, to }) => {
      const [feature, target] = [featureOf(from), featureOf(to)];
      if (feature === undefined || target === undefined || feature === target) return false;
      return target !== 'zone/duties' && target !== BUILT_ON[feature];
    });
    assert.deepEqual(wrong.map(arrow), []);
  });

  it('lets nothing in peer/ import host/, and no feature there the internals of another', () => {
    const folderIn = (path: string): string | undefined =>
      /^actors\/peer\/([^/]+)\//.exec(path)?.[1];
    const wrong = sources.flatMap(importsOf).filter(({ from, to }) => {
      const home = folderIn(from);
      const target = folderIn(to);
      if (layerOf(from) !== 'peer' || home === 'host' || target === undefined || target === home)
        return false;
      if (target === 'host') return true;
      return home !== undefined && to !== `actors/peer/${target}/feature.ts`;
    });
    assert.deepEqual(wrong.map(arrow), []);
  });

  it('has no import cycle, not even of types', () => {
    assert.deepEqual(cyclesOf(new Map(sources.map((file) => [file, importsOf(file)]))), []);
  });

  it('lets only named adapters touch the outside world', () => {
    const judged = sources.filter(
      (file) => folderOf(file) !== 'cli' && !adapters.some((adapter) => covers(adapter, file)),
    );
    assert.deepEqual(judged.flatMap(touches), []);
  });

  it('names no adapter that is not there or touches nothing', () => {
    const idle = adapters.filter(
      (adapter) => !sources.some((file) => covers(adapter, file) && touches(file).length > 0),
    );
    assert.deepEqual(idle, []);
  });

  it('keeps files short and says in the first line what each is', () => {
    const wrong: string[] = [];
    for (const [file, text] of texts) {
      const lines = text.split('\n').length - 1;
      if (lines > lineMax && !file.endsWith('.generated.ts'))
        wrong.push(`${file} has ${lines} lines`);
      if (!/^(#!.*\n)?\/\//.test(text)) wrong.push(`${file} does not say what it is`);
    }
    assert.deepEqual(wrong, []);
  });

  it('names files as kebab-case nouns, none of them a drawer', () => {
    const drawers = /(^|[-/])(utils?|helpers?|common|manager|misc|types)\.tsx?$/;
    const allowed = new Set(['consensus/raft/types.ts']);
    const wrong = sources.filter(
      (file) =>
        (drawers.test(file) && !allowed.has(file)) || !/^[a-z0-9/.-]+$/.test(relative('.', file)),
    );
    assert.deepEqual(wrong, []);
  });

  it('gives one thing one name: a limit ends in LIMIT, the cause in a log line is `why`', () => {
    const limit = /\bconst (MAX_\w+|\w+_(MAX|MOST)(_\w+)?)\b/g;
    const cause = /\blog\.(?:debug|info|warn|error)\([^;]*?[{,]\s*(reason|error)\b(?=\s*[:,}])/g;
    const wrong = sources.flatMap((file) =>
      [limit, cause].flatMap((pattern) =>
        [...codeOf(file).matchAll(pattern)].map((match) => `${file}: ${match[0].slice(0, 80)}`),
      ),
    );
    assert.deepEqual(wrong, []);
  });

  it('assigns one variable per statement, unless it swaps two elements', () => {
    const packed =
      /(?:^ *|const |let )\[[\w.]+(?:, [\w.]+)+\](?:: \[[^=]*\])? = \[(?!\.\.\.)(?:(?!\]\.|\] as )[^;])*\];/gm;
    const wrong = sources.flatMap((file) =>
      [...codeOf(file).matchAll(packed)].map(([statement]) => `${file}: ${statement}`),
    );
    assert.deepEqual(wrong, []);
  });

  it('reads and writes YAML in one place, so that all texts mean the same everywhere', () => {
    const wrong = sources
      .filter((file) => !file.startsWith('runtime/yaml/'))
      .flatMap(importsOf)
      .filter(({ to }) => to === 'yaml' || to === 'js-yaml');
    assert.deepEqual(wrong.map(arrow), []);
  });

  it('leaves nothing behind that was meant for an hour', () => {
    const wrong: string[] = [];
    for (const file of [...sources, ...filesUnder('tests')]) {
      if (file === join('tests', 'architecture.test.ts')) continue;
      const text = textOf(file);
      for (const [pattern, reason] of leftovers) {
        if (pattern.test(text)) wrong.push(`${file} ${reason}`);
      }
    }
    assert.deepEqual(wrong, []);
  });

  it('gives no test a shorter timeout than the default, which a loaded machine would exceed', () => {
    const isShortened = (file: string): boolean =>
      [...textOf(file).matchAll(/(?:this|\}\))\.timeout\(([\d_]+)\)/g)].some(
        ([, ms]) => Number(ms!.replaceAll('_', '')) < 300_000,
      );
    assert.deepEqual(filesUnder('tests').filter(isShortened), []);
  });

  it('names tests after one source file only where they start no program and open no connection', () => {
    const wrong = quickTests().flatMap((name) =>
      [...withHelpers(`${name}.ts`)]
        .flatMap(importsOf)
        .filter(({ to, typeOnly }) => !typeOnly && outward.test(to))
        .map((found) => `${name}: ${arrow(found)}`),
    );
    assert.deepEqual(wrong, []);
  });

  it('names only test files that exist in the table of suites', () => {
    const named = PARTS.flatMap(({ patterns }) => patterns.flat()).filter(
      (one) => !one.includes('*'),
    );
    assert.deepEqual(
      named.filter((name) => !existsSync(`tests/${name}.test.ts`)),
      [],
    );
  });

  it('keeps tests that need root, packages or downloads out of `npm test`: see tests/suites.ts', () => {
    const needsSystem =
      /\b(needsRoot|needsMounts|\w+OrSkip|missingPackages|startBrowser|useEtcd|(machine|kernel|otherKernel|namespace|sandbox)Trouble)\(/;
    const files = PARTS.filter(({ suite }) => suite === 'default')
      .flatMap(batchesOf)
      .flatMap((batch) => batch.files);
    assert.deepEqual(
      files.filter((file) => needsSystem.test(textOf(file))),
      [],
    );
  });
});

const arrow = ({ from, to }: Import): string => `${from} -> ${to}`;

/** Each cycle once, as the files that close it. */
function cyclesOf(graph: ReadonlyMap<string, readonly Import[]>): string[] {
  const cycles: string[] = [];
  const done = new Set<string>();
  const visit = (file: string, way: readonly string[]): void => {
    if (way.includes(file)) {
      cycles.push([...way.slice(way.indexOf(file)), file].join(' -> '));
      return;
    }
    if (done.has(file)) return;
    for (const { to } of graph.get(file) ?? []) visit(to, [...way, file]);
    done.add(file);
  };
  for (const file of graph.keys()) visit(file, []);
  return cycles;
}
