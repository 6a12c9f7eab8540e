// Renders redirects, rewrites and header changes as HAProxy rules. Pure.

import type {
  HeaderChange,
  PathChange,
  Redirect,
  RewriteTarget,
  RouteSettings,
} from '../../objects/ingress/route-settings.ts';
import { literal, orEncoded, pathPattern, patternWord, quoted } from './proxy-text.ts';
import type { Formatter } from './proxy-text.ts';

/** HAProxy takes an arbitrary expression only in rules that change a header, so the path passes through this one. */
const SCRATCH = 'x-skein-match';

/** Stores each capture group that `variables` name in `txn.groupN`. */
export function captureLines(
  pattern: string | undefined,
  variables: readonly string[],
): readonly string[] {
  if (pattern === undefined) return [];
  const whole = patternWord(`(?i)^(?:${orEncoded(pattern)}).*|.*`);
  return [
    ...variables
      .filter((name) => /^\d$/.test(name))
      .flatMap((group) => [
        `http-request set-header ${SCRATCH} %[path,regsub(//+,/,g)]`,
        `http-request replace-header ${SCRATCH} ${whole} '\\${group}'`,
        `http-request set-var(txn.group${group}) req.fhdr(${SCRATCH})`,
      ]),
    `http-request del-header ${SCRATCH}`,
  ];
}

/** The request is gone when the response arrives, so variables are evaluated early. */
export const responseHeaderLines = (
  changes: readonly HeaderChange[],
  format: Formatter,
): readonly string[] =>
  changes.flatMap(({ type, name, value = '', pattern = '' }, i) => {
    if (type === 'remove') return `http-after-response del-header ${quoted(name)}`;
    if (type !== 'replace' && typeof value === 'string') {
      return `http-after-response ${type}-header ${quoted(name)} ${literal(value)}`;
    }
    const stored = `%[var(txn.header${i})]`;
    return [
      `http-request set-var-fmt(txn.header${i}) ${format(value)}`,
      type === 'replace'
        ? `http-response replace-header ${quoted(name)} ${patternWord(pattern)} '\\1${stored}\\2'`
        : `http-after-response ${type}-header ${quoted(name)} ${stored}`,
    ];
  });

/** Puts the target into `txn.target`, with the request's query if it is kept. */
function targetLines({ url, keepsQuery }: RewriteTarget, format: Formatter): readonly string[] {
  const hasOwnQuery = [url].flat().some((part) => typeof part === 'string' && part.includes('?'));
  const withQuery = `'%[var(txn.target)]${hasOwnQuery ? '&' : '?'}%[query]'`;
  return [
    `http-request set-var-fmt(txn.target) ${format(url)}`,
    ...(keepsQuery
      ? [`http-request set-var-fmt(txn.target) ${withQuery} if { query -m len 1: }`]
      : []),
  ];
}

export function redirectLines(
  { home, redirect, target }: RouteSettings,
  format: Formatter,
): readonly string[] {
  return [
    ...(home === undefined || home === '/'
      ? []
      : [`http-request redirect location ${format(home)} code 302 if { path / }`]),
    ...(redirect === undefined ? [] : fixedRedirectLines(redirect, format)),
    ...(target?.isRedirect === true
      ? [
          ...targetLines(target, format),
          'http-request redirect location %[var(txn.target)] code 302',
        ]
      : []),
  ];
}

/** Variables refer to the request as the client sent it, so its path and its host change last. */
export function rewriteLines(settings: RouteSettings, format: Formatter): readonly string[] {
  const { requestHeaders = [], rewrite, target, host } = settings;
  const isRewritten = target !== undefined && !target.isRedirect;
  return [
    ...(isRewritten ? targetLines(target, format) : []),
    ...(host === undefined ? [] : [`http-request set-var-fmt(txn.vhost) ${format(host)}`]),
    ...requestHeaders.map(({ type, name, value = '' }) =>
      type === 'remove'
        ? `http-request del-header ${quoted(name)}`
        : `http-request ${type}-header ${quoted(name)} ${format(value)}`,
    ),
    // A target may begin with a capture group that lacks the slash, and a header's value may contain spaces.
    ...(isRewritten
      ? [`http-request set-pathq '/%[var(txn.target),regsub(^/,),regsub(\\s,+,g)]'`]
      : []),
    ...(rewrite === undefined ? [] : [pathLine(rewrite)]),
    ...(host === undefined ? [] : ['http-request set-header Host %[var(txn.vhost)]']),
  ];
}

function pathLine(change: PathChange): string {
  if (change.type === 'whole') return `http-request set-path ${literal(change.to)}`;
  const [from = '', to = ''] = [change.from, change.to].map((path) => path.replace(/\/+$/, ''));
  const [rest, start] = to === '' ? ['/*(.*)', '/'] : ['(/.*)?$', to.replaceAll('\\', '\\\\')];
  return `http-request replace-path ${quoted(`^${pathPattern(from)}${rest}`)} ${literal(`${start}\\1`)}`;
}

/** Parts of the URL that the redirect does not specify are taken from the request. */
function fixedRedirectLines(redirect: Redirect, format: Formatter): readonly string[] {
  const { url, status, scheme, host, port, path } = redirect;
  if (url !== undefined) return [`http-request redirect location ${format(url)} code ${status}`];
  const where = [
    scheme ?? '%[var(txn.scheme)]',
    '://',
    host?.replaceAll('%', '%%') ?? '%[var(txn.host)]',
    portText(scheme, port),
    '%[pathq]',
  ].join('');
  return [
    ...(path === undefined ? [] : [pathLine(path)]),
    `http-request redirect location ${quoted(where)} code ${status}`,
  ];
}

/** A scheme's default port is omitted. */
function portText(scheme: string | undefined, port: number | undefined): string {
  if (port === undefined) return scheme === undefined ? '%[var(txn.port)]' : '';
  const isUsual = (scheme === 'http' && port === 80) || (scheme === 'https' && port === 443);
  return isUsual ? '' : `:${port}`;
}
