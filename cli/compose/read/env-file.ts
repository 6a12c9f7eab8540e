// Parses env files: `.env`, `env_file` and `label_file`.

import type { YamlNode } from '../../../runtime/index.ts';
import { nameOf, readText, type Reader } from './files.ts';
import { interpolate, type Lookup, type Variables } from './interpolation.ts';
import { textOf } from './tree.ts';

export interface EnvFile {
  readonly path: string;
  /** Takes values as they are written: no quotes, trailing comments or interpolation. */
  readonly isRaw?: boolean;
}

/** A name, and the separator if there is a value. */
const NAME = /(?:export[ \t]+)?([^=:\n]*)([=:][^\S\n]*)?/y;
const RAW_NAME = /([^=\n]*)(=)?/y;
const QUOTED = /"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'/sy;
const REST_OF_LINE = /[^\n]*/y;
const BLANKS_AND_COMMENTS = /(?:\s|#[^\n]*)*/y;

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '"': '"',
  '\\': '\\',
  // Interpolation follows, and turns it into one dollar sign.
  $: '$$',
};

const unescape = (text: string): string =>
  text.replaceAll(/\\(?:0([0-3][0-7]{2})|(.))/g, (written, octal?: string, letter?: string) =>
    octal === undefined ? (ESCAPES[letter!] ?? written) : String.fromCharCode(parseInt(octal, 8)),
  );

/**
 * Adds the file's variables to `values`. References see `lookup` first, and then `values`. Returns false if there is no
 * such file, here or in the cluster. Messages never quote a value, because it may be a secret.
 */
export function readEnvFile(
  reader: Reader,
  { path, isRaw = false }: EnvFile,
  values: Map<string, YamlNode>,
  outer: Lookup,
): boolean {
  const text = readText(reader, path);
  const stored = reader.ownEnvFiles?.storedFor(path);
  for (const [name, value] of Object.entries(stored ?? {}))
    values.set(name, { at: `${nameOf(reader, path)} in the cluster`, value });
  if (text === undefined) return stored !== undefined;
  let offset = 0;
  let line = 1;
  const take = (pattern: RegExp): readonly (string | undefined)[] => {
    pattern.lastIndex = offset;
    const match = pattern.exec(text);
    offset += match?.[0].length ?? 0;
    line += (match?.[0] ?? '').split('\n').length - 1;
    return match ?? [];
  };
  const lookup: Lookup = (name) => outer(name) ?? textOf(values.get(name));
  const takeValue = (name: string, at: string): string => {
    if (isRaw) return take(REST_OF_LINE)[0]!;
    const scope = { lookup, at, diagnostics: reader };
    if (text[offset] !== '"' && text[offset] !== "'")
      return interpolate(take(REST_OF_LINE)[0]!.split(' #')[0]!.trimEnd(), scope);
    const [, double, single] = take(QUOTED);
    if (double !== undefined) return interpolate(unescape(double), scope);
    if (single !== undefined) return single.replaceAll("\\'", "'");
    return reader.fatal(at, `the value of ${name} has no closing quote. Add ${text[offset]}.`);
  };
  for (take(BLANKS_AND_COMMENTS); offset < text.length; take(BLANKS_AND_COMMENTS)) {
    const at = `${nameOf(reader, path)}:${line}`;
    const [, written, separator] = take(isRaw ? RAW_NAME : NAME);
    const name = isRaw ? written! : written!.trimEnd();
    const wrong = (isRaw ? /\s/ : /[^\p{L}\p{N}_.[\]-]/u).exec(name)?.[0];
    if (wrong !== undefined) {
      const found = `a variable name cannot contain ${JSON.stringify(wrong)}`;
      reader.fatal(at, `${found}. Write NAME=value, or begin a comment with #.`);
    }
    const value = separator === undefined ? outer(name) : takeValue(name, at);
    if (value === undefined || name === '') continue;
    values.set(name, { at, value });
    reader.ownEnvFiles?.noteValue(path, name, value);
  }
  return true;
}

/** Adds the variables of the files that exist. Later files win over earlier ones, and `variables` over all. */
export function withEnvFiles(
  reader: Reader,
  variables: Variables,
  paths: readonly string[],
  defaults: Variables = new Map(),
): Variables {
  const values = new Map<string, YamlNode>();
  const lookUp = (name: string): string | undefined =>
    variables.get(name) ?? (values.has(name) ? undefined : defaults.get(name));
  for (const path of paths) readEnvFile(reader, { path }, values, lookUp);
  const added = [...values].map(([name, node]) => [name, textOf(node)!] as const);
  return new Map([...added, ...variables]);
}
