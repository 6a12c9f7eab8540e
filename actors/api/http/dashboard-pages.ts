// Serves the files of the dashboard. Anyone may load them: the data that they show comes from the API, with the
// viewer's rights.

import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { text, type ApiRequest, type ApiResponse, type Headers } from '../request/api-request.ts';

const ROOT = '/ui/';
const FOLDER = 'dist/program/dashboard';

const PAGE = 'page.html';
/** The names of the other files below /ui/. The build chooses the names of the scripts that are loaded on demand. */
const ASSET = /^\w+\.(?:js|css|svg)$/;

const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
};

/**
 * The Content-Security-Policy: nothing is loaded from or sent to other origins, no text becomes markup, and no other
 * page may frame this one.
 */
const POLICY = [
  "default-src 'none'",
  ...['script', 'style', 'connect', 'img'].map((kind) => `${kind}-src 'self'`),
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join('; ');

const HEADERS: Headers = {
  'content-security-policy': POLICY,
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  vary: 'Accept-Encoding',
};

interface Kept {
  readonly plain: Uint8Array;
  readonly packed: Uint8Array;
  readonly tag: string;
}

/** Undefined for paths that are not the dashboard's. */
export type DashboardPages = (
  request: Pick<ApiRequest, 'method' | 'path' | 'headers'>,
) => ApiResponse | undefined;

/** `read` returns a file of the package. Each file is read on its first request. */
export function createDashboardPages(read: (name: string) => string): DashboardPages {
  const cache = new Map<string, Kept>();
  const load = (name: string): Kept => {
    const plain = Buffer.from(read(`${FOLDER}/${name}`));
    const tag = `"${createHash('sha256').update(plain).digest('base64url').slice(0, 22)}"`;
    const loaded = { plain, packed: gzipSync(plain, { level: 9 }), tag };
    cache.set(name, loaded);
    return loaded;
  };
  return ({ method, path, headers }) => {
    const isPerson = headers['accept']?.startsWith('text/html') === true;
    if (path === '/ui' || (path === '/' && isPerson)) return text('', 307, { location: ROOT });
    if (!path.startsWith(ROOT)) return undefined;
    if (method !== 'GET' && method !== 'HEAD') return text('only GET is allowed here\n', 405);
    const name = path === ROOT ? PAGE : path.slice(ROOT.length);
    const missing = text(`the dashboard is at ${ROOT}\n`, 404);
    if (path !== ROOT && !ASSET.test(name)) return missing;
    let found: Kept;
    try {
      found = cache.get(name) ?? load(name);
    } catch {
      return path === ROOT ? text('the dashboard is not built: npm run build\n', 404) : missing;
    }
    const common = { ...HEADERS, 'content-type': TYPES[name.split('.')[1]!]!, etag: found.tag };
    if (headers['if-none-match'] === found.tag) return text('', 304, common);
    const isPacked = /\bgzip\b/.test(headers['accept-encoding'] ?? '');
    return {
      type: 'bytes',
      status: 200,
      headers: { ...common, ...(isPacked && { 'content-encoding': 'gzip' }) },
      bytes: isPacked ? found.packed : found.plain,
    };
  };
}
