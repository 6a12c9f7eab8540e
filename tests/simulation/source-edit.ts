// Plants a bug in a child process: a module loader hook that edits compiled files as they are imported.

import type { LoadHook } from 'node:module';

/** The end of the module's path, a text in it, and its replacement. */
export type SourceEdit = readonly [file: string, from: string, to: string];

/** The environment of such a child. `require` passes no hook, so name the modules to import before it is used. */
export function withSourceEdits(
  edits: readonly SourceEdit[],
  ...preloaded: readonly URL[]
): NodeJS.ProcessEnv {
  const register = `import{register}from'node:module';register('${import.meta.url}')`;
  const imports = [
    `data:text/javascript,${encodeURIComponent(register)}`,
    ...preloaded.map(String),
  ];
  const NODE_OPTIONS = imports.map((url) => `--import=${url}`).join(' ');
  return { ...process.env, NODE_OPTIONS, SKEIN_SOURCE_EDIT: JSON.stringify(edits) };
}

export const withSourceEdit = (edit: SourceEdit, ...preloaded: readonly URL[]): NodeJS.ProcessEnv =>
  withSourceEdits([edit], ...preloaded);

/** @public Node calls it. */
export const load: LoadHook = async (url, context, nextLoad) => {
  const loaded = await nextLoad(url, context);
  const all = JSON.parse(process.env['SKEIN_SOURCE_EDIT']!) as readonly SourceEdit[];
  const edits = all.filter(([file]) => url.endsWith(`/${file}`));
  if (edits.length === 0) return loaded;
  let source = Buffer.from(loaded.source as Uint8Array).toString();
  for (const [file, from, to] of edits) {
    if (!source.includes(from)) throw new Error(`${file} does not contain ${from}`);
    source = source.replace(from, to);
  }
  return { ...loaded, source };
};
