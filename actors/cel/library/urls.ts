// The CEL URL library: url(), isURL(), getHost(), getQuery() and others, parsed as Go does.

import { perCharacter } from '../cost/prices.ts';
import { ExpressionError } from '../expression-error.ts';
import { Entries, List, OpaqueValue } from '../values.ts';
import type { Library } from './library.ts';
import { overloadsOf } from './signature.ts';

const URL_TYPE = 'kubernetes.URL';

const PARTS = /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?(?:\/\/([^/?]*))?([^?]*)(?:\?(.*))?$/s;
/**
 * Matches a URL's authority, with optional `user@` and port. Host names may have escapes; IPv6 addresses are in
 * brackets.
 */
const AUTHORITY =
  /^(?:[\w.~!$&'()*+,;=:%-]*@)?((?:\[[\w.:%~-]*\]|(?:[\w.~!$&'()*+,;="<>\-\u0080-\uffff]|%[89A-Fa-f][0-9A-Fa-f])*)(?::\d*)?)$/;
const WRONG_ESCAPE = /%(?![0-9A-Fa-f]{2})/;
/** Matches a path that needs no further escaping. */
const PATH = /^(?:[\w.~!$&'()*+,;=:@[\]/-]|%[0-9A-Fa-f]{2})*$/;

interface Parts {
  readonly scheme: string;
  readonly host: string;
  readonly path: string;
  readonly query: string;
  readonly text: string;
}

/** Parses an absolute URL or an absolute path. Otherwise says why the string is neither. */
function partsOf(text: string): Parts | string {
  const problem = (why: string): string => `parse ${JSON.stringify(text)}: ${why}`;
  if (text === '') return problem('empty url');
  // oxlint-disable-next-line no-control-regex
  if (/[\u0000-\u001f\u007f]/.test(text))
    return problem('net/url: invalid control character in URL');
  const [, scheme = '', authority = '', rest = '', query = ''] = PARTS.exec(text)!;
  if (scheme === '' && !text.startsWith('/')) return problem('invalid URI for request');
  // Without a scheme, the text after two slashes is part of the path.
  const path = scheme === '' && authority !== '' ? `//${authority}${rest}` : rest;
  const host = scheme === '' ? '' : AUTHORITY.exec(authority)?.[1];
  if (host === undefined) return problem('invalid character or port in host name');
  const isOpaque = scheme !== '' && !text.slice(scheme.length + 1).startsWith('/');
  if (!isOpaque && WRONG_ESCAPE.test(path)) return problem('invalid URL escape');
  return { scheme: scheme.toLowerCase(), host, path: isOpaque ? '' : path, query, text };
}

const withoutFragment = (text: string): string => text.split('#', 1)[0]!;

class UrlValue extends OpaqueValue {
  readonly typeName = URL_TYPE;
  readonly parts: Parts;

  private constructor(parts: Parts) {
    super();
    this.parts = parts;
  }

  static parse(text: string): UrlValue {
    const problem = partsOf(text);
    const parts = typeof problem === 'string' ? problem : partsOf(withoutFragment(text));
    if (typeof parts !== 'string') return new UrlValue({ ...parts, text });
    throw new ExpressionError(`URL parse error during conversion from string: ${parts}`);
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof UrlValue && this.parts.text === other.parts.text;
  }
}

function escapedPath(path: string): string {
  if (PATH.test(path)) return path;
  // Only the characters that are invalid in a path are escaped.
  return path.replaceAll(/[^\w.~$&+,;=:@/%-]+/g, (part) =>
    encodeURIComponent(part).replaceAll(
      /[!'()*]/g,
      (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
    ),
  );
}

/** Parses a query string. Pairs with invalid escapes or a semicolon are dropped. */
function queryOf(query: string): Entries {
  const found = new Map<string, string[]>();
  for (const piece of query.split('&')) {
    if (piece === '' || piece.includes(';') || WRONG_ESCAPE.test(piece)) continue;
    const [name = '', value = ''] = new URLSearchParams(piece).entries().next().value ?? [];
    found.set(name, [...(found.get(name) ?? []), value]);
  }
  return new Entries([...found].map(([name, values]) => [name, new List(values)]));
}

const perText = { cost: perCharacter };

export const urls: Library = {
  types: [URL_TYPE],
  overloads: overloadsOf(
    {
      [`url(string): ${URL_TYPE}`]: {
        run: (text: string) => UrlValue.parse(text),
        ...perText,
        size: ({ size }) => size,
      },
      // Checking costs one step in Kubernetes, however long the text is.
      'isURL(string): bool': (text: string) => typeof partsOf(text) !== 'string',
      [`${URL_TYPE}.getScheme(): string`]: ({ parts }: UrlValue) => parts.scheme,
      [`${URL_TYPE}.getHost(): string`]: ({ parts }: UrlValue) => parts.host,
      [`${URL_TYPE}.getHostname(): string`]: ({ parts }: UrlValue) =>
        parts.host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1'),
      [`${URL_TYPE}.getPort(): string`]: ({ parts }: UrlValue) =>
        /:(\d*)$/.exec(parts.host)?.[1] ?? '',
      [`${URL_TYPE}.getEscapedPath(): string`]: ({ parts }: UrlValue) => escapedPath(parts.path),
      [`${URL_TYPE}.getQuery(): map(string, list(string))`]: ({ parts }: UrlValue) =>
        queryOf(parts.query),
    },
    [URL_TYPE],
  ),
};

/** Why a string is not a URL; `undefined` if it is one. */
export function urlProblem(text: string): string | undefined {
  const parts = partsOf(text);
  return typeof parts === 'string' ? parts : undefined;
}
