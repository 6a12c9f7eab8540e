// Chooses the HTTP proxy for a URL from HTTPS_PROXY, HTTP_PROXY and NO_PROXY. Pure.

import ipaddr from 'ipaddr.js';
import { SkeinError } from './errors.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** If both spellings are set, upper case wins, as in Go. */
export const PROXY_VARIABLES: readonly string[] = ['HTTPS_PROXY', 'HTTP_PROXY', 'NO_PROXY'].flatMap(
  (name) => [name, name.toLowerCase()],
);

/** Loopback, link-local addresses and the names of Services mean something else at the proxy. */
const NEVER_PROXIED = 'localhost 127.0.0.0/8 ::1 169.254.0.0/16 fe80::/10 svc cluster.local';

/** A URL's host name, or its IP address without brackets. */
export const hostOf = ({ hostname }: URL): string => hostname.replace(/^\[|\]$|\.$/g, '');

export const portOf = ({ port, protocol }: URL): number =>
  Number(port || (protocol === 'https:' ? 443 : 80));

/** Whether a NO_PROXY entry covers a URL: `*`, a CIDR, or an address or a domain with an optional port. */
function covers(entry: string, url: URL): boolean {
  if (entry === '*') return true;
  const host = hostOf(url);
  const address = ipaddr.isValid(host) ? ipaddr.process(host) : undefined;
  if (ipaddr.isValidCIDR(entry)) {
    const range = ipaddr.parseCIDR(entry);
    return address?.kind() === range[0].kind() && address.match(range);
  }
  const [, name = entry, port] =
    /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
  if (port !== undefined && Number(port) !== portOf(url)) return false;
  if (address !== undefined) {
    return ipaddr.isValid(name) && ipaddr.process(name).toString() === address.toString();
  }
  const domain = name.toLowerCase().replace(/^\*?\.|\.$/g, '');
  return domain !== '' && (host === domain || host.endsWith(`.${domain}`));
}

/**
 * Undefined for a direct connection. `direct` returns further entries for NO_PROXY. Throws `invalid` for a proxy that
 * cannot be used.
 */
export function proxyFor(
  url: URL,
  env: Environment,
  direct: () => readonly string[],
): URL | undefined {
  const read = (name: string): string => (env[name] || env[name.toLowerCase()] || '').trim();
  const variable = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const text = read(variable);
  if (text === '') return undefined;
  const exempt = [...`${NEVER_PROXIED} ${read('NO_PROXY')}`.split(/[\s,]+/), ...direct()];
  if (exempt.some((entry) => covers(entry, url))) return undefined;
  const full = text.includes('://') ? text : `http://${text}`;
  if (/^https?:/i.test(full) && URL.canParse(full)) return new URL(full);
  const shown = JSON.stringify(text.replace(/[^/]*@/, ''));
  const why = `${variable} is ${shown}: set it to an http or https URL, such as http://proxy.example:3128`;
  throw new SkeinError('invalid', why);
}

/** The value of an Authorization header for the user and password in a URL; undefined if it has neither. */
export function basicAuthorization({ username, password }: URL): string | undefined {
  if (username === '' && password === '') return undefined;
  // Users often leave a `%` unescaped, which `decodeURIComponent` would refuse.
  const bytes = `${username}:${password}`.replace(/%([0-9a-f]{2})/gi, (_all, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return `Basic ${Buffer.from(bytes, 'latin1').toString('base64')}`;
}
