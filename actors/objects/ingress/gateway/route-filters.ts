// Translates the filters of a Gateway route into route settings. Pure.

import type { PathMatch } from '../http-routes.ts';
import type { HeaderChange, PathChange, RouteSettings } from '../route-settings.ts';
import type { PathFilter, RouteFilter } from './gateway-kinds.ts';
import type { ConditionReason } from './gateway-listeners.ts';

const HEADERS = {
  RequestHeaderModifier: 'requestHeaders',
  ResponseHeaderModifier: 'responseHeaders',
};

export function filterSettings(
  filters: readonly RouteFilter[],
  path: PathMatch,
): { readonly settings: RouteSettings; readonly problem?: ConditionReason } {
  const unsupported = filters.find(({ type }) => !(type in HEADERS) && !(type in OTHERS));
  if (unsupported !== undefined) {
    const message = `the filter ${unsupported.type} is not supported`;
    return { settings: {}, problem: { reason: 'UnsupportedValue', message } };
  }
  const all = filters.map((filter): RouteSettings => {
    const { type, requestHeaderModifier: asked, responseHeaderModifier: answered } = filter;
    if (type === 'RequestHeaderModifier') return { requestHeaders: changesOf(asked) };
    if (type === 'ResponseHeaderModifier') return { responseHeaders: changesOf(answered) };
    return OTHERS[type]!(filter, path);
  });
  if (all.some(hasBadText)) {
    const message =
      'a filter has an empty header name or value, or a line break or NUL in its text';
    return { settings: {}, problem: { reason: 'UnsupportedValue', message } };
  }
  const joined = Object.assign({}, ...all) as RouteSettings;
  // A rule and its Service may both change headers.
  const changes = (name: 'requestHeaders' | 'responseHeaders'): readonly HeaderChange[] =>
    all.flatMap((one) => one[name] ?? []);
  return {
    settings: {
      ...joined,
      ...(joined.requestHeaders && { requestHeaders: changes('requestHeaders') }),
      ...(joined.responseHeaders && { responseHeaders: changes('responseHeaders') }),
    },
  };
}

/** Whether the value contains NUL, CR or LF, which no header or path can contain. */
export const hasLineBreak = (value: unknown): boolean =>
  typeof value === 'string'
    ? ['\0', '\r', '\n'].some((character) => value.includes(character))
    : typeof value === 'object' && value !== null && Object.values(value).some(hasLineBreak);

/** A YAML block ends with a line break, which is not meant to be part of the value. */
export const withoutEndBreak = (value: string): string =>
  value.includes('\n') ? value.trim() : value;

const hasBadText = (settings: RouteSettings): boolean =>
  hasLineBreak(settings) ||
  (settings.requestHeaders ?? settings.responseHeaders ?? []).some(
    ({ name, value }) => name === '' || value === '',
  );

const changesOf = ({
  set = [],
  add = [],
  remove = [],
}: NonNullable<RouteFilter['requestHeaderModifier']> = {}): readonly HeaderChange[] => [
  ...set.map(({ name, value }) => ({ type: 'set', name, value: withoutEndBreak(value) }) as const),
  ...add.map(({ name, value }) => ({ type: 'add', name, value: withoutEndBreak(value) }) as const),
  ...remove.map((name) => ({ type: 'remove', name }) as const),
];

const OTHERS: Readonly<Record<string, (filter: RouteFilter, path: PathMatch) => RouteSettings>> = {
  RequestRedirect: ({ requestRedirect = {} }, path) => {
    const {
      scheme,
      hostname: host,
      port,
      statusCode: status = 302,
      path: changed,
    } = requestRedirect;
    return {
      redirect: {
        status,
        ...(scheme !== undefined && { scheme }),
        ...(host !== undefined && { host }),
        ...(port !== undefined && { port }),
        ...(changed !== undefined && { path: changeOf(changed, path) }),
      },
    };
  },
  CORS: ({ cors = {} }) => {
    const { allowOrigins = ['*'], allowCredentials: withCredentials = false, maxAge = 5 } = cors;
    const listed = (names: readonly string[] | undefined): string | undefined =>
      names?.join(', ') || undefined;
    const methods = listed(cors.allowMethods);
    const headers = listed(cors.allowHeaders);
    const exposed = listed(cors.exposeHeaders);
    return {
      crossOrigin: {
        // In the Gateway API, a wildcard origin matches more than one label. If credentials are allowed, the request's
        // origin is echoed.
        origins: allowOrigins.map((one) =>
          one === '*' && !withCredentials ? one : one.replaceAll('*', '**'),
        ),
        ...(methods !== undefined && { methods }),
        ...(headers !== undefined && { headers }),
        ...(exposed !== undefined && { exposed }),
        withCredentials,
        maxAgeSeconds: maxAge,
      },
    };
  },
  URLRewrite: ({ urlRewrite = {} }, path) => ({
    ...(urlRewrite.hostname !== undefined && { host: urlRewrite.hostname }),
    ...(urlRewrite.path !== undefined && { rewrite: changeOf(urlRewrite.path, path) }),
  }),
};

const changeOf = (
  { type, replaceFullPath = '/', replacePrefixMatch = '/' }: PathFilter,
  { path }: PathMatch,
): PathChange =>
  type === 'ReplaceFullPath'
    ? { type: 'whole', to: withoutEndBreak(replaceFullPath) || '/' }
    : { type: 'prefix', from: path, to: withoutEndBreak(replacePrefixMatch) };
