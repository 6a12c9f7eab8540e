// Stands first in the single executable: finds the programs that are inside it, and runs the one that is meant.
//
//   skein get pods                      dist/program/skein.js, as for everybody
//   skein dist/program/keeper.cjs 3     another program of the package, as `node` would run it from its folder
//   skein bin/node -e CODE              Node itself, for pods on a machine that has none

const { createRequire, isBuiltin, registerHooks, runMain } = require('node:module');
const paths = require('node:path');
const { getAsset, getAssetKeys } = require('node:sea');
const { pathToFileURL } = require('node:url');
const { runInThisContext } = require('node:vm');

const SKEIN = 'dist/program/skein.js';
/** No file can lie below a file, so nobody else's is hidden. */
const home = `${pathToFileURL(process.execPath).href}/`;

const formatOf = (url) => (url.endsWith('.cjs') ? 'commonjs' : 'module');

/** Modules inside import each other and what Node has, and nothing that may lie on the machine. */
function findInside() {
  const inside = new Set(getAssetKeys().map((key) => home + key));
  registerHooks({
    resolve: (name, context, next) => {
      if (isBuiltin(name) || !context.parentURL?.startsWith(home)) return next(name, context);
      const { href: url } = new URL(name, context.parentURL);
      if (inside.has(url)) return { url, format: formatOf(url), shortCircuit: true };
      throw Object.assign(new Error(`there is no ${name} inside`), { code: 'MODULE_NOT_FOUND' });
    },
    load: (url, context, next) => {
      if (!inside.has(url)) return next(url, context);
      const source = getAsset(url.slice(home.length), 'utf8');
      return { source, format: formatOf(url), shortCircuit: true };
    },
  });
}

function runNode(words) {
  const [first = '', ...rest] = words;
  if (first !== '-e' && first.startsWith('-')) {
    throw new Error(
      `the Node inside skein knows only \`-e CODE\` and \`FILE\`, not ${first}: install Node`,
    );
  }
  if (first === '-e') {
    const [code = '', ...given] = rest;
    process.argv = [process.execPath, ...given];
    globalThis.require = createRequire(paths.join(process.cwd(), '[eval]'));
    runInThisContext(code, { filename: '[eval]' });
  } else {
    process.argv = [process.execPath, paths.resolve(first), ...rest];
    runMain();
  }
}

const [, , word, ...words] = process.argv;
if (word === 'bin/node') {
  runNode(words);
} else {
  const isNamed = /\.c?js$/.test(word ?? '') && getAssetKeys().includes(word);
  // As under Node, where the second is the program; whoever starts itself again goes by that.
  process.argv = [process.execPath, isNamed ? word : SKEIN, ...process.argv.slice(isNamed ? 3 : 2)];
  findInside();
  createRequire(`${home}start`)(`./${process.argv[1]}`);
}
