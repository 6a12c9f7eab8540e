// Adapter: Loki's push API. One file has the URL, and another stores the export cursor.
//
//   https://user:password@loki.example.org
//   X-Scope-OrgID: team-a                        further lines are headers
//   -----BEGIN CERTIFICATE-----                  and authorities to trust beside the system's

import { readFile } from 'node:fs/promises';
import {
  asSkeinError,
  callExternal,
  SkeinError,
  statusError,
  writeFileAtomic,
} from '../../../../runtime/index.ts';
import type { ExternalRequest, Logger } from '../../../../runtime/index.ts';
import { heldFiles } from '../replicas/replica-protocol.ts';
import type { LogTarget } from './log-target.ts';

const PUSH_PATH = '/loki/api/v1/push';
const PUSH_TIMEOUT_MS = 15_000;
const BAD_REQUEST = 400;
/**
 * Loki's words for lines that it will never accept; it has stored the other lines of the push. Any other 400, such as
 * that of a proxy in front of Loki, says nothing about the lines.
 */
const REJECTED_LINES = /\b(entry|entries|timestamp|labels?|stream)\b/i;
const REPORTED_MS = 3_600_000;
const LOG_INTERVAL_MS = 60_000;

const cursorFile = heldFiles.omit({ roomBytes: true });

export interface LokiTargetOptions {
  /** The file with the URL and headers. Read for each push, so that a password can change. */
  readonly file: string;
  readonly cursor: string;
  readonly log: Logger;
}

export function createLokiTarget({ file, cursor, log }: LokiTargetOptions): LogTarget {
  let failure: string | undefined;
  let rejected = { why: '', atMs: -Infinity };
  let loggedMs = -Infinity;
  const push: LogTarget['push'] = async (streams) => {
    const { url, ...settings } = await readTargetFile(file);
    const body = JSON.stringify({ streams });
    const request = { ...settings, method: 'POST', body, idleTimeoutMs: PUSH_TIMEOUT_MS };
    const response = await callExternal(url, request);
    if (response.status < 300) return;
    const atMs = Date.now();
    const error = statusError(url.host, response, atMs);
    if (response.status !== BAD_REQUEST || !REJECTED_LINES.test(response.body.toString())) {
      throw error;
    }
    rejected = { why: error.message, atMs };
    if (atMs - loggedMs < LOG_INTERVAL_MS) return;
    loggedMs = atMs;
    log.warn('Loki rejected some lines; they are not sent again', { why: error.message });
  };
  return {
    push: async (streams) => {
      try {
        await push(streams);
        failure = undefined;
      } catch (error) {
        failure = `logs cannot be sent to Loki: ${asSkeinError(error).message}`;
        throw error;
      }
    },
    problem: () =>
      failure ??
      (Date.now() - rejected.atMs < REPORTED_MS
        ? `Loki rejected log lines within the last hour: ${rejected.why}`
        : undefined),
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
): Promise<{ readonly url: URL } & Pick<ExternalRequest, 'headers' | 'extraCa'>> {
  const text = await readFile(file, 'utf8');
  const [first = '', ...others] = text.trim().split('\n');
  if (!URL.canParse(first) || !/^https?:/.test(first)) {
    // The line may contain a password, so it is not quoted.
    const why = `the first line of ${file} must be a URL such as https://loki.example.org`;
    throw new SkeinError('invalid', why);
  }
  const url = new URL(first);
  if (url.pathname === '/') url.pathname = PUSH_PATH;
  const headers = others
    .map((line) => /^([\w-]+):\s*(.*?)\s*$/.exec(line))
    .flatMap((found) => (found === null ? [] : [[found[1]!, found[2]!] as const]));
  const extraCa = /-----BEGIN CERTIFICATE-----.*-----END CERTIFICATE-----/s.exec(text)?.[0];
  return {
    url,
    headers: { ...Object.fromEntries(headers), 'content-type': 'application/json' },
    extraCa,
  };
}
