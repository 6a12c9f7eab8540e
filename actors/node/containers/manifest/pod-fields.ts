// The downward API: a pod's own fields as environment variables and files. Pure.

import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The fields whose value is the same in an environment variable and in a file; undefined for other paths. */
export function podField(pod: Stored<'Pod'>, path: string): string | undefined {
  const { metadata } = pod;
  const keyed = /^metadata\.(labels|annotations)\['([^']+)'\]$/.exec(path);
  if (keyed !== null) {
    return metadata[keyed[1] as 'labels' | 'annotations']?.[keyed[2]!] ?? '';
  }
  switch (path) {
    case 'metadata.name':
      return metadata.name;
    case 'metadata.namespace':
      return metadata.namespace;
    case 'metadata.uid':
      return metadata.uid;
    default:
      return undefined;
  }
}

/** The contents of a file: a single field, or all labels or annotations, one per line. Errors: invalid. */
export function fileField(pod: Stored<'Pod'>, path: string): Result<string> {
  if (path === 'metadata.labels') return ok(linesOf(pod.metadata.labels));
  if (path === 'metadata.annotations') return ok(linesOf(pod.metadata.annotations));
  const value = podField(pod, path);
  return value === undefined ? noSuchField(path, 'a file') : ok(value);
}

export const noSuchField = (path: string, what: string): Result<never> =>
  failed(new SkeinError('invalid', `fieldPath "${path}" is not supported for ${what}`));

/** Lines of `key="value"`, sorted by key and quoted as in Go, because programs parse them. */
const linesOf = (map: Readonly<Record<string, string>> = {}): string =>
  Object.keys(map)
    .sort()
    .map((key) => `${key}=${quoted(map[key]!)}`)
    .join('\n');

const ESCAPES: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '\u0007': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
};

function quoted(text: string): string {
  // oxlint-disable-next-line no-control-regex -- those are what has to be escaped
  const escaped = text.replace(/["\\\u0000-\u001f\u007f]/g, (character) => {
    const code = character.charCodeAt(0).toString(16).padStart(2, '0');
    return ESCAPES[character] ?? `\\x${code}`;
  });
  return `"${escaped}"`;
}
