// Adapter: Loki's push API. One file has the URL, and another stores the export cursor.
//
//   https://user:password@loki.example.org
//   X-Scope-OrgID: team-a                        further lines are headers

import { readFile } from 'node:fs/promises';
import { SkeinError, writeFileAtomic } from '../../../../runtime/index.ts';
import type { Logger } from '../../../../runtime/index.ts';
import { heldFiles } from '../replicas/replica-protocol.ts';
import type { LogTarget } from './log-target.ts';

const PUSH_PATH = '/loki/api/v1/push';
const PUSH_TIMEOUT_MS = 15_000;
/** How much of Loki's error response is reported. */
const ERROR_TEXT_LIMIT = 300;
const BAD_REQUEST = 400;

const cursorFile = heldFiles.omit({ roomBytes: true });

export interface LokiTargetOptions {
  /** The file with the URL and headers. Read for each push, so that a password can change. */
  readonly file: string;
  readonly cursor: string;
  readonly log: Logger;
}

export function createLokiTarget({ file, cursor, log }: LokiTargetOptions): LogTarget {
  let refused = '';
  return {
    push: async (streams) => {
      const { url, headers } = await readTargetFile(file);
      const response = await fetch(url, {
        method: 'POST',
        headers: { ...headers, 'content-type': 'application/json' },
        body: JSON.stringify({ streams }),
        redirect: 'error',
        signal: AbortSignal.timeout(PUSH_TIMEOUT_MS),
      });
      const reply = (await response.text()).trim().slice(0, ERROR_TEXT_LIMIT);
      if (response.ok) return;
      const why = `${new URL(url).host} responded with status ${response.status}: ${reply}`;
      if (response.status !== BAD_REQUEST) throw new SkeinError('unavailable', why);
      // For example, lines that are too old. Loki would never accept them.
      if (refused !== reply) log.warn('Loki rejected some lines; they are not sent again', { why });
      refused = reply;
    },
    readCursor: async () => {
      try {
        return cursorFile.parse(JSON.parse(await readFile(cursor, 'utf8')));
      } catch {
        // The cursor is missing or damaged, so lines may be sent twice.
        return { upToMs: 0, growing: {}, whole: [] };
      }
    },
    writeCursor: (next) => writeFileAtomic(cursor, JSON.stringify(next)),
  };
}

async function readTargetFile(
  file: string,
): Promise<{ readonly url: string; readonly headers: Readonly<Record<string, string>> }> {
  const [first = '', ...others] = (await readFile(file, 'utf8')).trim().split('\n');
  if (!URL.canParse(first) || !/^https?:/.test(first)) {
    // The line may contain a password, so it is not quoted.
    const why = `the first line of ${file} must be a URL such as https://loki.example.org`;
    throw new SkeinError('invalid', why);
  }
  const url = new URL(first);
  const user = [url.username, url.password].map(decodeURIComponent).join(':');
  const login =
    user === ':' ? {} : { authorization: `Basic ${Buffer.from(user).toString('base64')}` };
  [url.username, url.password] = ['', ''];
  if (url.pathname === '/') url.pathname = PUSH_PATH;
  const headers = others
    .map((line) => /^([\w-]+):\s*(.*?)\s*$/.exec(line))
    .flatMap((found) => (found === null ? [] : [[found[1]!, found[2]!] as const]));
  return { url: url.href, headers: { ...login, ...Object.fromEntries(headers) } };
}
