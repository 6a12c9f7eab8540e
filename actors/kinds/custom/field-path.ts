// Paths to a field that a schema names, such as `.spec.size` and `.spec['a.b']`.

import { schemaOfField, type StructuralSchema } from './structural-schema.ts';

export interface FoundField {
  readonly ok: true;
  /** The path as written in errors, without the leading dot. */
  readonly path: string;
  /** The field names along the path. */
  readonly names: readonly string[];
  readonly schema: StructuralSchema;
}

export interface LostField {
  readonly ok: false;
  readonly problem: string;
}

const TOKEN = /\.([^.[\]']+)|\['((?:[^'\\]|\\.)*)'\]|(.)/gsy;

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

const unescaped = (text: string): string =>
  text.replaceAll(/\\(.)/gs, (_, sign: string) => ESCAPES[sign] ?? sign);

const lost = (problem: string): LostField => ({ ok: false, problem });

/** Finds the field at a path. Indexes are not supported, so list items cannot be reached. */
export function findField(
  schema: StructuralSchema,
  text: string,
  quoted = true,
): FoundField | LostField {
  const names: string[] = [];
  let path = '';
  let at = schema;
  for (const [token, plain, inQuotes] of text.matchAll(TOKEN)) {
    if (token.startsWith('[') && !quoted) return lost('array notation is not allowed');
    if (plain === undefined && inQuotes === undefined) {
      return lost(`expected [ or . but got: ${text.slice(text.indexOf(token))}`);
    }
    const name = plain ?? unescaped(inQuotes!);
    const isNamed = at.properties !== undefined;
    const next = schemaOfField(at, name);
    if (next === undefined) return lost('does not refer to a valid field');
    names.push(name);
    path += !isNamed ? `[${name}]` : path === '' ? name : `.${name}`;
    at = next;
  }
  return names.length === 0
    ? lost('does not refer to a valid field')
    : { ok: true, path, names, schema: at };
}
