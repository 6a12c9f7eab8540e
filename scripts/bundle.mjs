// Bundles the compiled modules into the `skein` program. Loading hundreds of small modules would take a peer longer
// than the whole rest of its start.
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { DESCRIPTIONS_PACKAGE, formatDescriptions } from './api-descriptions.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
process.chdir(root);
const outdir = join(root, 'dist', 'program');

/** @typedef {{ folder: string, name: string, version: string, license?: string }} NpmPackage */

/** @param {string} folder @returns {NpmPackage} */
function readPackage(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  return { folder, name, version, license };
}

/** @param {Record<string, unknown>} inputs esbuild's inputs, by path @returns {NpmPackage[]} */
function findBundledPackages(inputs) {
  const inside = /^(?:.*node_modules\/)(?:@[^/]+\/)?[^/]+/;
  const folders = new Set(Object.keys(inputs).flatMap((path) => inside.exec(path)?.[0] ?? []));
  return [...folders].sort().map(readPackage);
}

/** @param {NpmPackage[]} packages @returns {string} their CycloneDX software bill of materials (SBOM) */
function formatSbom(packages) {
  const describe = ({ name, version, license }) => ({
    name,
    version,
    ...(typeof license === 'string' ? { licenses: [{ expression: license }] } : {}),
  });
  // npm may install the same version of a package in several folders.
  const libraries = new Map(
    packages.map((library) => {
      const purl = `pkg:npm/${library.name.replace('@', '%40')}@${encodeURIComponent(library.version)}`;
      return [purl, { type: 'library', ...describe(library), purl }];
    }),
  );
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    // Skein has no package URL: its name on the npm registry belongs to another project.
    metadata: { component: { type: 'application', ...describe(readPackage(root)) } },
    components: [...libraries.values()],
  };
  return `${JSON.stringify(sbom, undefined, 2)}\n`;
}

/** @param {NpmPackage[]} packages @returns {string} their licence texts, which ship with the program */
function licencesOf(packages) {
  const texts = packages.map(({ folder, name, version, license }) => {
    const files = readdirSync(folder).filter((file) => /^(licen[cs]e|notice|copying)/i.test(file));
    const words = files.map((file) => readFileSync(join(folder, file), 'utf8').trim());
    return [`${name} ${version}: ${license}`, ...words].join('\n\n');
  });
  return `${texts.join(`\n\n${'-'.repeat(80)}\n\n`)}\n`;
}

const shape = {
  outdir,
  bundle: true,
  format: 'esm',
  platform: 'node',
  // The Node that the single executable embeds.
  target: 'node26',
  mainFields: ['module', 'main'],
  sourcemap: true,
  sourcesContent: false,
  logLevel: 'warning',
  metafile: true,
};

/** Large libraries that few commands need, or need only late. Each is a separate script, loaded at its first use. */
const LIBRARIES = {
  '@grpc/grpc-js': 'grpc',
  '@peculiar/x509': 'x509',
  ajv: 'ajv',
  jose: 'jose',
  'js-yaml': 'js-yaml',
  nodemailer: 'nodemailer',
  'openid-client': 'openid-client',
  pako: 'pako',
  'parse5-html-rewriting-stream': 'parse5',
  re2js: 're2js',
  'tar-fs': 'tar',
  ws: 'ws',
  yaml: 'yaml',
};
const librariesApart = {
  name: 'libraries-apart',
  setup: ({ onResolve }) => {
    const filter = new RegExp(`^(${Object.keys(LIBRARIES).join('|')})$`);
    onResolve({ filter }, ({ path }) => ({ path: `script:${LIBRARIES[path]}`, external: true }));
  },
};

/** @param {(text: string) => string} rewrite @returns a plugin that rewrites each of Skein's compiled modules */
const rewriting = (rewrite) => ({
  name: 'rewriting',
  setup: ({ onLoad }) => {
    onLoad({ filter: /\.js$/ }, ({ path }) => {
      if (!path.startsWith(join(root, 'dist'))) return undefined;
      return { contents: rewrite(readFileSync(path, 'utf8')) };
    });
  },
});

/**
 * Leaves out the DER codec of @libp2p/crypto, which only RSA and ECDSA keys need. Up to 5.1.8 at least, its decoder
 * allocates any length that a key claims, and Noise calls it before the other side is authenticated.
 */
const withoutDerKeys = {
  name: 'without-der-keys',
  setup: ({ onLoad }) => {
    const names = [
      'decodeDer',
      'encodeInteger',
      'encodeBitString',
      'encodeOctetString',
      'encodeSequence',
    ];
    const contents = `function refuse() { throw new Error('peers have Ed25519 keys'); }
      export { ${names.map((name) => `refuse as ${name}`).join(', ')} };`;
    onLoad({ filter: /@libp2p\/crypto\/.*\/der\.js$/ }, () => ({ contents }));
  },
};

/** Imports zod as a namespace, which can be tree-shaken. The object `z` would pull in all of zod with sixty locales. */
const zodByName = (text) => text.replace("import { z } from 'zod'", "import * as z from 'zod'");

/**
 * Builds the scripts that cli/start/scripts.ts runs. V8 keeps their text in memory, so whitespace is minified;
 * identifiers are kept for stack traces.
 */
async function buildScripts(options) {
  const { outputFiles, metafile } = await build({
    ...shape,
    format: 'cjs',
    outExtension: { '.js': '.script' },
    banner: {
      js: "(function (module, require, scriptUrl) { 'use strict'; var { exports } = module;",
    },
    footer: { js: '})' },
    define: { 'import.meta.url': 'scriptUrl' },
    supported: { 'dynamic-import': false },
    minifyWhitespace: true,
    lineLimit: 500,
    legalComments: 'none',
    write: false,
    ...options,
  });
  // Escapes non-ASCII characters, which regular expressions may contain: a single one makes V8 store the whole script
  // with two bytes per character.
  const escaped = (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`;
  for (const { path, text } of outputFiles) {
    writeFileSync(path, text.replace(/[\u0080-\uffff]/g, escaped));
  }
  return metafile.inputs;
}

/** Marks Skein's modules as free of side effects, so that the small programs include only the code they use. */
const onlyWhatIsUsed = {
  name: 'only-what-is-used',
  setup: ({ onResolve, resolve }) => {
    onResolve({ filter: /^\./ }, async ({ path, pluginData, ...from }) => {
      if (pluginData === 'resolved') return undefined;
      const found = await resolve(path, { ...from, pluginData: 'resolved' });
      return found.path.includes('node_modules') ? found : { ...found, sideEffects: false };
    });
  },
};

/** Makes the script `client`. esbuild keeps the target of an `import()` even if the module that has it is left out. */
const frequentCommandsOnly = {
  name: 'frequent-commands-only',
  setup: ({ initialOptions, onResolve, onEnd }) => {
    initialOptions.logOverride = { 'ignored-bare-import': 'silent' };
    const path = join(root, 'dist', 'cli', 'frequent-commands.js');
    onResolve({ filter: /\/command-table\.js$/ }, () => ({ path }));
    onResolve({ filter: /^\./ }, ({ kind }) =>
      kind === 'dynamic-import' ? { external: true } : undefined,
    );
    onEnd(({ metafile }) => {
      const imports = Object.values(metafile?.outputs ?? {}).flatMap((output) => output.imports);
      const lazy = imports.find((one) => one.path.startsWith('.'));
      if (lazy !== undefined)
        throw new Error(
          `a frequent command loads ${lazy.path} with import(): import it statically`,
        );
    });
  },
};

const PARTS = {
  main: 'dist/cli/main.js',
  commands: 'dist/cli/program.js',
  // For the tests and benchmarks that run a bundled peer in their own process.
  host: 'dist/actors/peer/host/host.js',
};

/** Builds the script `name`. It exports a function for each part, which runs that part and returns its exports. */
const buildParts = (name, parts, plugins = []) =>
  buildScripts({
    stdin: {
      contents: Object.entries(parts)
        .map(([part, path]) => `export const ${part} = () => require('./${path}');`)
        .join('\n'),
      resolveDir: root,
    },
    outdir: undefined,
    outfile: join(outdir, `${name}.script`),
    plugins: [...plugins, withoutDerKeys, librariesApart, rewriting(zodByName)],
  });

/** @returns {Promise<string>} the module that runs the program */
async function formatLauncher() {
  const { commands } = await import('../dist/cli/frequent-commands.js');
  const names = commands.flatMap(({ name, aliases = [] }) => [name, ...aliases]);
  const words = ['--version', ...new Set(names.map((name) => name.split(' ')[0]))];
  return `#!/usr/bin/env node\nimport { launch } from './scripts.js';\nlaunch(${JSON.stringify(words)});\n`;
}

rmSync(outdir, { recursive: true, force: true });
mkdirSync(outdir);
const ofProgram = await buildParts('skein', PARTS);
await buildParts('client', { main: PARTS.main }, [frequentCommandsOnly, onlyWhatIsUsed]);
const ofLibraries = await buildScripts({
  entryPoints: Object.entries(LIBRARIES).map(([name, out]) => ({ in: name, out })),
});
await build({ ...shape, entryPoints: { scripts: 'dist/cli/start/main.js' } });
writeFileSync(join(outdir, 'skein.js'), await formatLauncher(), { mode: 0o755 });
execFileSync(process.execPath, [join('scripts', 'compile.mjs'), outdir], { stdio: 'inherit' });

// Helper programs that outlive a peer are bundled separately, and share no file with the peer's program.
const small = {
  ...shape,
  plugins: [onlyWhatIsUsed, rewriting(zodByName)],
  // The single executable starts each program with `require`, which refuses a module with a top-level await.
  supported: { 'top-level-await': false },
};
const keeper = 'dist/actors/node/containers/keeper/main.js';
// The keeper is CommonJS: Node's ES module loader would take a quarter of its start time and a tenth of its memory.
// So are the name server, whose DNS library requires Node's modules, and the watchdog, which a thread evaluates.
await build({
  ...small,
  entryPoints: {
    keeper,
    'name-server': 'dist/actors/node/global-dns/main.js',
    watchdog: 'dist/actors/peer/host/watchdog/main.js',
  },
  format: 'cjs',
  outExtension: { '.js': '.cjs' },
  // `import.meta` occurs only in code that is left out of the keeper's bundle.
  logOverride: { 'empty-import-meta': 'silent' },
});
await build({
  ...small,
  entryPoints: {
    // The watchdog of a keeper from an earlier release starts the next keeper by this file name.
    keeper,
    fence: 'dist/actors/node/containers/cri/fence/main.js',
    'output-relay': 'dist/actors/node/containers/cri/output/main.js',
    'volume-blocks': 'dist/actors/node/containers/volumes/blocks/main.js',
    archivist: 'dist/actors/node/logs/worker/main.js',
    'distant-files': 'dist/actors/node/containers/volumes/disk/remote-files-main.js',
  },
});

// The dashboard, which a browser loads from /ui/. Each `import()` becomes a chunk that is loaded on demand.
const page = join('cli', 'dashboard', 'page');
const dashboard = join(outdir, 'dashboard');
const { metafile: ofPage } = await build({
  ...shape,
  outdir: dashboard,
  entryPoints: [
    ...['main.tsx', 'page.css'].map((name) => ({ in: join(page, name), out: 'page' })),
    { in: join(page, 'application', 'application.css'), out: 'application' },
  ],
  splitting: true,
  chunkNames: 'chunk_[hash]',
  platform: 'browser',
  target: 'es2022',
  minify: true,
  sourcemap: false,
  legalComments: 'none',
});
copyFileSync(join(page, 'icon.svg'), join(dashboard, 'icon.svg'));
// The chunks that the first page shares with others are preloaded, which saves a round trip.
const preloads = ofPage.outputs['dist/program/dashboard/page.js'].imports
  .filter(({ kind }) => kind === 'import-statement')
  .map(({ path }) => `  <link rel="modulepreload" href="${basename(path)}" />\n  `);
const html = readFileSync(join(page, 'page.html'), 'utf8');
writeFileSync(join(dashboard, 'page.html'), html.replace('</head>', `${preloads.join('')}</head>`));

const { DEFINITIONS } = await import('../dist/actors/kinds/schema/schema.generated.js');
writeFileSync(join(outdir, 'descriptions.json'), formatDescriptions(Object.keys(DEFINITIONS)));

// The files that the single executable contains: all programs, the files that they read, and this list.
copyFileSync(join('scripts', 'single-file.cjs'), join(outdir, 'single-file.cjs'));
const embedded = [
  ...readdirSync(outdir).filter((name) => /\.(c?js|script)$/.test(name)),
  ...readdirSync(dashboard).map((name) => `dashboard/${name}`),
  'descriptions.json',
  'embedded-files.json',
]
  .map((name) => `dist/program/${name}`)
  .concat('package.json', 'examples/hello.yaml', 'examples/skein.service');
writeFileSync(join(outdir, 'embedded-files.json'), JSON.stringify(embedded.sort()));

const inputs = { ...ofProgram, ...ofLibraries, ...ofPage.inputs, [DESCRIPTIONS_PACKAGE]: {} };
const bundled = findBundledPackages(inputs);
writeFileSync(join(outdir, 'licences.txt'), licencesOf(bundled));
// setup.mjs decides by these two files whether to bundle again, so they are written last.
writeFileSync(join(root, 'dist', '.node-version'), process.version);
writeFileSync(join(outdir, 'sbom.cdx.json'), formatSbom(bundled));
