// The results of a log search: first the stored lines, then new ones while the page is open.

import { useEffect, useState } from 'preact/hooks';
import { type LogEnd, type LogLine, type LogSearch, lineKey } from '../log-search.ts';
import { joinLines, logSearchQuery } from '../log-search.ts';
import { linesOf } from './ask.ts';
import { withRequests } from '../log-summary.ts';

const PATH = '/apis/skein.dev/v1/logs';
/** The number of lines in the first response, and in each request for older lines. */
const LIMIT = 500;
const SHOWN_LIMIT = 5_000;
const AGAIN_MS = 3_000;
export const DOWNLOAD_LIMIT = 10_000;
/** A proxy's failed requests reach its log within this time. */
const REQUESTS_DELAY_MS = 45_000;

export interface Found {
  readonly lines: readonly LogLine[];
  readonly isSearching: boolean;
  readonly end?: LogEnd;
  readonly trouble?: string;
}

interface Answer {
  readonly lines: readonly LogLine[];
  readonly end: LogEnd;
}

async function searchOnce(query: URLSearchParams, signal: AbortSignal): Promise<Answer> {
  const lines: LogLine[] = [];
  for await (const text of linesOf(`${PATH}?${query.toString()}`, signal)) {
    if (text === '') continue;
    const parsed = JSON.parse(text) as LogLine | LogEnd;
    if ('end' in parsed) return { lines, end: parsed };
    lines.push(parsed);
  }
  throw new Error('the response was interrupted');
}

/** The failed requests of the same pods' Services. The lines are shown without them if that search fails. */
async function searchRequests(
  query: URLSearchParams,
  signal: AbortSignal,
): Promise<readonly LogLine[]> {
  if (query.has('pod') || query.has('container')) return [];
  const asked = new URLSearchParams([...query, ['requests', 'true']]);
  return (await searchOnce(asked, signal).catch(() => undefined))?.lines ?? [];
}

/** One after the other, since a user may run only two searches at a time. */
async function search(query: URLSearchParams, signal: AbortSignal): Promise<Answer> {
  const { lines, end } = await searchOnce(query, signal);
  return { lines: withRequests(lines, await searchRequests(query, signal), end.until), end };
}

/** The newest lines of a search, as many as one response may have. */
export async function searchAll(asked: LogSearch): Promise<readonly LogLine[]> {
  const query = logSearchQuery(asked);
  query.set('limit', String(DOWNLOAD_LIMIT));
  return (await search(query, new AbortController().signal)).lines;
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

function withNewRequests(
  lines: readonly LogLine[],
  requests: readonly LogLine[],
): readonly LogLine[] {
  const known = new Set(lines.filter(({ isRequest }) => isRequest).map(lineKey));
  const fresh = requests.filter((line) => !known.has(lineKey(line)));
  return fresh.length === 0 ? lines : withRequests(lines, fresh, undefined);
}

export interface Search extends Found {
  readonly older: () => void;
}

export function useFoundLines({ typed, since }: LogSearch, isLive: boolean): Search {
  const [found, setFound] = useState<Found>({ lines: [], isSearching: true });
  const [until, setUntil] = useState<string | undefined>(undefined);
  const query = logSearchQuery({ typed, since });
  query.set('limit', String(LIMIT));
  const asked = query.toString();

  useEffect(() => {
    const left = new AbortController();
    const { signal } = left;
    setFound({ lines: [], isSearching: true });
    setUntil(undefined);
    const run = async (): Promise<void> => {
      const first = await search(query, signal);
      setFound({ ...first, isSearching: false });
      let newest = first.lines.findLast(({ isRequest }) => isRequest !== true)?.time;
      while (isLive && !signal.aborted) {
        await pause(AGAIN_MS);
        if (document.hidden || signal.aborted) continue;
        const next = new URLSearchParams(query);
        if (newest !== undefined) next.set('since', newest);
        const { lines, end } = await searchOnce(next, signal);
        newest = lines.at(-1)?.time ?? newest;
        next.set('since', `${REQUESTS_DELAY_MS / 1_000}s`);
        const requests = await searchRequests(next, signal);
        setFound((before) => ({
          ...before,
          lines: withNewRequests(joinLines(before.lines, lines, SHOWN_LIMIT), requests),
          // Keeps the cursor for older lines from the first response.
          end: { ...end, ...(before.end?.until !== undefined && { until: before.end.until }) },
        }));
      }
    };
    run().catch((error: unknown) => {
      const failure = (error as Error).message;
      if (!signal.aborted)
        setFound((before) => ({ ...before, isSearching: false, trouble: failure }));
    });
    return () => left.abort();
  }, [asked, isLive]);

  useEffect(() => {
    if (until === undefined) return undefined;
    const left = new AbortController();
    const earlier = new URLSearchParams(query);
    earlier.set('until', until);
    search(earlier, left.signal).then(
      ({ lines, end }) =>
        setFound((before) => ({ ...before, end, lines: [...lines, ...before.lines] })),
      () => undefined,
    );
    return () => left.abort();
  }, [until]);

  return { ...found, older: () => setUntil(found.end?.until) };
}
