// GET /executable?processor=x86_64: sends this peer's executable to a machine that starts from user data.
//
// The header skein-token has a join token's id and public key. That proves possession without revealing the secret.

import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { text, type ApiRequest, type ApiResponse } from '../request/api-request.ts';

export const EXECUTABLE_PATH = '/executable';
const CONCURRENCY_LIMIT = 8;
/** As `uname -m` names them, by Node's names. */
const PROCESSORS: Readonly<Record<string, string>> = { x64: 'x86_64', arm64: 'aarch64' };

/** The time that a comparison of hashes takes says nothing about the key. */
const hashOf = (key: string): string => createHash('sha256').update(key).digest('hex');

export interface ExecutableSource {
  readonly architecture: string;
  /** Undefined if the peer does not run the single executable. */
  readonly open: () => Promise<{ readonly digest: string; readonly bytes: Readable } | undefined>;
  /** The public key, in base64, of a token for ephemeral machines that is neither revoked nor expired. */
  readonly keyOf: (tokenId: string) => string | undefined;
}

export function createExecutableDownload({
  architecture,
  open,
  keyOf,
}: ExecutableSource): (request: ApiRequest) => Promise<ApiResponse> {
  let running = 0;
  return async ({ method, headers, query }) => {
    if (method !== 'GET') return text('Only GET is allowed.\n', 405);
    const [id = '', key = ''] = (headers['skein-token'] ?? '').split('.');
    const wanted = keyOf(id);
    if (wanted === undefined || hashOf(key) !== hashOf(wanted))
      return text('The token is unknown, revoked or expired: print new user data.\n', 401);
    if (query.get('processor') !== PROCESSORS[architecture])
      return text(`This peer has only the executable for ${PROCESSORS[architecture]}.\n`, 404);
    if (running >= CONCURRENCY_LIMIT)
      return text('Too many machines are downloading: try again.\n', 429, { 'retry-after': '10' });
    const executable = await open();
    if (executable === undefined)
      return text('This peer runs the npm package, and has no executable.\n', 404);
    running++;
    executable.bytes.once('close', () => running--);
    const sent = { 'content-type': 'application/octet-stream', 'skein-digest': executable.digest };
    return { type: 'stream', status: 200, headers: sent, stream: executable.bytes };
  };
}
