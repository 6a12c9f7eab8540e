// Plants a bug in a child process: a module loader hook that edits one compiled file as it is imported.

import type { LoadHook } from 'node:module';

/** The end of the module's path, a text in it, and its replacement. */
export type SourceEdit = readonly [file: string, from: string, to: string];

/** The environment of such a child. `require` passes no hook, so name the modules to import before it is used. */
export function withSourceEdit(edit: SourceEdit, ...preloaded: readonly URL[]): NodeJS.ProcessEnv {
  const register = `import{register}from'node:module';register('${import.meta.url}')`;
  const imports = [
    `data:text/javascript,${encodeURIComponent(register)}`,
    ...preloaded.map(String),
  ];
  const NODE_OPTIONS = imports.map((url) => `--import=${url}`).join(' ');
  return { ...process.env, NODE_OPTIONS, SKEIN_SOURCE_EDIT: JSON.stringify(edit) };
}

/** @public Node calls it. */
export const load: LoadHook = async (url, context, nextLoad) => {
  const loaded = await nextLoad(url, context);
  const [file, from, to] = JSON.parse(process.env['SKEIN_SOURCE_EDIT']!) as SourceEdit;
  if (!url.endsWith(`/${file}`)) return loaded;
  const source = Buffer.from(loaded.source as Uint8Array).toString();
  if (!source.includes(from)) throw new Error(`${file} does not contain ${from}`);
  return { ...loaded, source: source.replace(from, to) };
};
