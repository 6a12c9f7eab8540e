// Quotes user input for HAProxy's configuration, and translates nginx variables into its sample fetches. Pure.

import { createHash } from 'node:crypto';
import { escapePattern } from '../../objects/ingress/nginx/header-annotations.ts';
import type { REQUEST_VARIABLES, Template } from '../../objects/ingress/nginx/variables.ts';

/** Quotes any text as one token on one line. */
export const quoted = (text: string): string =>
  `'${text
    .replaceAll("'", String.raw`'\''`)
    .replaceAll('\n', String.raw`'\n'`)
    .replaceAll('\r', String.raw`'\r'`)
    .replaceAll('\0', '\uFFFD')}'`;

/** Like `quoted`, for arguments in which HAProxy would read `%` as the start of an expression. */
export const literal = (text: string): string => quoted(text.replaceAll('%', '%%'));

/** A match that takes more steps fails. Without a limit, a few expressions could stall HAProxy until its watchdog ends it. */
const MATCH_STEPS_LIMIT = 100_000;

/** A user's regular expression. The empty group stops it from setting its own match limit. */
export const patternWord = (pattern: string): string =>
  quoted(`(*LIMIT_MATCH=${MATCH_STEPS_LIMIT})(?:)${pattern}`);

/** A regular expression for a path as clients send it, where characters beyond ASCII may be percent-encoded. */
export const orEncoded = (pattern: string): string =>
  pattern.replace(/\P{ASCII}/gu, (character) => {
    const encoded = Buffer.from(character).toString('hex').replace(/../g, '%$&');
    return `(?i:${character}|${encoded})`;
  });

/** A regular expression that matches this path, encoded or not. */
export const pathPattern = (path: string): string => orEncoded(escapePattern(path));

export const mapFile = (name: string): string => `${name}.map`;

/** A short hash of a text, for use in names. */
export const digest = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, 12);

/** A file that is named after its content. */
export const pemFile = (pem: string): string =>
  `${createHash('sha256').update(pem).digest('hex')}.pem`;

/** Whether the client used TLS, to the proxy or to a trusted load balancer. */
export const IS_HTTPS = '{ var(txn.scheme) -m str https }';

/** An HAProxy configuration line has at most 64 words. ACL lines with the same name are ORed, so long lists are split. */
const RANGES_LIMIT = 50;

export const sourceLines = (name: string, ranges: readonly string[]): readonly string[] =>
  Array.from({ length: Math.ceil(ranges.length / RANGES_LIMIT) }, (_, i) => {
    const some = ranges.slice(i * RANGES_LIMIT, (i + 1) * RANGES_LIMIT);
    return `acl ${name} src ${some.join(' ')}`;
  });

const FETCHES: Readonly<Record<(typeof REQUEST_VARIABLES)[number], string>> = {
  args: 'query',
  best_http_host: 'req.fhdr(x-forwarded-host)',
  binary_remote_addr: 'src',
  content_type: 'req.fhdr(content-type)',
  document_uri: 'path',
  escaped_request_uri: 'pathq,url_enc',
  host: 'var(txn.host)',
  is_args: 'query,regsub(.+,?)',
  pass_access_scheme: 'var(txn.scheme)',
  pass_port: 'req.hdr(x-forwarded-port)',
  proxy_add_x_forwarded_for: 'req.fhdr(x-forwarded-for)',
  query_string: 'query',
  remote_addr: 'src',
  remote_port: 'src_port',
  // The name is decoded from base64, and may contain line breaks.
  remote_user: 'var(txn.user),json(utf8s)',
  req_id: 'req.fhdr(x-request-id)',
  request_id: 'req.fhdr(x-request-id)',
  request_method: 'method',
  request_uri: 'pathq',
  scheme: 'var(txn.scheme)',
  server_name: 'var(txn.host)',
  server_port: 'req.hdr(x-forwarded-port)',
  ssl_server_name: 'ssl_fc_sni,json(utf8s)',
  uri: 'path',
};

function fetchOf(variable: string): string {
  const [, kind, name = ''] = /^(http|cookie|arg)_(.+)/.exec(variable) ?? [];
  if (kind === 'http') return `req.fhdr(${name.replaceAll('_', '-')})`;
  if (kind !== undefined) return `${kind === 'arg' ? 'url_param' : 'req.cook'}(${name})`;
  return FETCHES[variable as keyof typeof FETCHES] ?? `var(txn.group${variable})`;
}

/** Renders a template as one token in HAProxy's log format. */
export type Formatter = (template: Template) => string;

export const formatterOf =
  (constants: Readonly<Record<string, string>> = {}): Formatter =>
  (template) =>
    quoted(
      (typeof template === 'string' ? [template] : template)
        .map((part) => (typeof part === 'string' ? part : (constants[part.variable] ?? part)))
        .map((part) =>
          typeof part === 'string' ? part.replaceAll('%', '%%') : `%[${fetchOf(part.variable)}]`,
        )
        .join(''),
    );
