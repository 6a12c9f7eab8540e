// Reads the annotations that change headers, including the header directives of snippets. Pure.

import { PATH_LIMIT } from '../http-routes.ts';
import type { HeaderChange, RouteSettings } from '../route-settings.ts';
import { referredObject, type AnnotationContext } from './references.ts';
import { definedOnly, HEADER_NAME } from './value-reader.ts';
import { parseTemplate } from './variables.ts';

/** The proxy manages these headers. Changing them could break the framing of messages. */
const FRAMING = /^(connection|upgrade|content-length|transfer-encoding|te|x-skein-.*)$/i;

/** An empty value removes the header. Undefined if the name or the value is invalid. */
function headerChange(
  type: 'set' | 'add',
  name: string,
  text: string,
  parse = parseTemplate,
): readonly HeaderChange[] | undefined {
  const value = parse(text.trim().replace(/\s+/g, ' '));
  const isValid = HEADER_NAME.test(name) && text.length <= PATH_LIMIT && !/[^\P{Cc}\s]/u.test(text);
  if (value === undefined || !isValid) return undefined;
  if (FRAMING.test(name)) return [];
  return [value === '' ? { type: 'remove', name } : { type, name, value }];
}

/** The headers in the ConfigMap that an annotation names. */
export function configMapHeaders(
  context: AnnotationContext,
  annotation: string,
  parse = parseTemplate,
): readonly HeaderChange[] {
  return Object.entries(referredObject(context, 'ConfigMap', annotation)?.data ?? {}).flatMap(
    ([name, value]) =>
      headerChange('set', name, value, parse) ??
      context.reader.reject(annotation, `has an invalid name or value in the header ${name}`) ??
      [],
  );
}

interface SnippetHeaders {
  readonly request: readonly HeaderChange[];
  readonly response: readonly HeaderChange[];
}

/** A comment, a quoted word, a plain word, or one other character. */
const TOKEN = /#.*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|(?:\$\{\w+\}|[^\s;{}"'])+|\S/g;

/** The directives of a snippet, each as its words. Undefined if the snippet has blocks, such as `if` or `location`. */
function directivesOf(snippet: string): readonly (readonly string[])[] | undefined {
  const directives: string[][] = [[]];
  for (const [token] of snippet.matchAll(TOKEN)) {
    if (/^[{}"']$/.test(token)) return undefined;
    if (token === ';') directives.push([]);
    else if (/^["']/.test(token)) {
      directives.at(-1)!.push(token.slice(1, -1).replace(/\\(["'\\])/g, '$1'));
    } else if (!token.startsWith('#')) directives.at(-1)!.push(token);
  }
  return directives.filter((words) => words.length > 0);
}

/** Undefined for a directive that is not implemented. */
function changesOf([directive, ...words]: readonly string[]): readonly HeaderChange[] | undefined {
  const [name = '', value = ''] = words;
  const each = (change: (word: string) => ReturnType<typeof headerChange>) => {
    const all = words.map(change);
    return all.includes(undefined) ? undefined : all.flatMap((one) => one ?? []);
  };
  switch (directive) {
    case 'proxy_set_header':
    case 'grpc_set_header':
      return headerChange('set', name, value);
    case 'add_header':
      return headerChange('add', name, value);
    case 'more_set_headers':
    case 'more_set_input_headers':
      return each((word) => {
        const [header = '', text = ''] = word.split(/:(.*)/s);
        return word.startsWith('-') ? undefined : headerChange('set', header, text);
      });
    case 'proxy_hide_header':
    case 'more_clear_headers':
    case 'more_clear_input_headers':
      return each((word) => (word.startsWith('-') ? undefined : headerChange('set', word, '')));
    default:
      return undefined;
  }
}

export function snippetHeaders({ reader, note }: AnnotationContext, name: string): SnippetHeaders {
  const headers = { request: [] as HeaderChange[], response: [] as HeaderChange[] };
  const directives = directivesOf(reader.raw(name) ?? '');
  if (directives === undefined) note(`${name} has no effect, because it has a block`);
  for (const words of directives ?? []) {
    const changes = changesOf(words);
    if (changes === undefined) note(`${name}: "${words.join(' ').slice(0, 100)}" has no effect`);
    const side = /_set_header$|_input_/.test(words[0]!) ? headers.request : headers.response;
    // Pods may trust a header that the snippet overwrites, so the client's value must not take its place.
    const isOverwritten = words[0]!.endsWith('_set_header') && !/^host$/i.test(words[1] ?? '');
    side.push(...(changes ?? ((isOverwritten && headerChange('set', words[1] ?? '', '')) || [])));
  }
  return headers;
}

export const escapePattern = (text: string): string =>
  text.replace(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`);

/** Rewrites `Location` and `Refresh`, as nginx's `proxy_redirect` does. */
function redirectChanges({ reader }: AnnotationContext): readonly HeaderChange[] {
  const from = reader.matching('proxy-redirect-from', /^[^\s$~][^\s$]{0,999}$/) ?? 'off';
  const value = reader.template('proxy-redirect-to', /^\S+$/) ?? 'off';
  if (['off', 'default'].includes(from) || value === 'off') return [];
  const old = escapePattern(from);
  return [
    { type: 'replace', name: 'Location', pattern: `^()${old}(.*)`, value },
    { type: 'replace', name: 'Refresh', pattern: `^(.*?url=)${old}(.*)`, value },
  ];
}

/** Rewrites the domain and the path of cookies. Each annotation is `off` or `OLD NEW`. */
const cookieChanges = ({ reader }: AnnotationContext): readonly HeaderChange[] =>
  (['domain', 'path'] as const).flatMap(
    (attribute) =>
      reader.text(`proxy-cookie-${attribute}`, (text): readonly HeaderChange[] | undefined => {
        if (text === 'off') return [];
        const [, from, to = ''] = /^([^\s$~][^\s$]{0,999}) "?([^"]{1,1000})"?$/.exec(text) ?? [];
        const value = parseTemplate(to);
        if (from === undefined || value === undefined) return undefined;
        const pattern =
          attribute === 'path'
            ? `^(.*?; *(?i:path)=)${escapePattern(from)}(.*)`
            : `(?i)^(.*?; *domain=)[.]?${escapePattern(from.replace(/^\./, ''))}(;.*|$)`;
        return [{ type: 'replace', name: 'Set-Cookie', pattern, value }];
      }) ?? [],
  );

export function headerSettings(context: AnnotationContext): RouteSettings {
  const prefix = context.reader.template('x-forwarded-prefix');
  const snippet = snippetHeaders(context, 'configuration-snippet');
  const request: readonly HeaderChange[] = [
    ...configMapHeaders(context, 'zone:proxy-set-headers'),
    ...(prefix ? [{ type: 'set', name: 'X-Forwarded-Prefix', value: prefix } as const] : []),
    ...snippet.request,
  ];
  const response = [
    ...redirectChanges(context),
    ...cookieChanges(context),
    ...configMapHeaders(context, 'zone:add-headers'),
    ...snippet.response,
    ...configMapHeaders(context, 'custom-headers', (text) => text),
  ];
  return definedOnly({
    host: context.reader.template('upstream-vhost', /^[^\s/]+$/),
    requestHeaders: request.length > 0 ? request : undefined,
    responseHeaders: response.length > 0 ? response : undefined,
  });
}
