// Asks a peer to search the pod logs of all peers, page by page until there are enough lines.

import type { Client } from '../../client/client.ts';
import { unreachablePeer } from '../../shell/failure.ts';
import { linesOf } from '../../client/watch.ts';
import { skeinCollection } from '../../client/api/collection.ts';

/** The most lines in one page, without and with context lines. */
const PAGE_LINES = 10_000;
const PAGE_LINES_WITH_CONTEXT = 1_000;
/** The most lines that are held before the first is printed. */
const LINES_LIMIT = 200_000;
/** Longer than the 15 s that a search may take at the peer. */
const SEARCH_TIMEOUT_MS = 45_000;

export interface LogLine {
  readonly time: string;
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly node: string;
  /** Only in a search of several zones. */
  readonly zone?: string;
  readonly text: string;
  /** In base64, if the line is not UTF-8. */
  readonly bytes?: string;
  readonly gone?: boolean;
  readonly context?: boolean;
  readonly gap?: boolean;
}

interface End {
  readonly end: true;
  readonly silent: readonly { readonly node: string; readonly why: string }[];
  readonly late: readonly { readonly node: string; readonly since: string }[];
  readonly copies?: readonly {
    readonly node: string;
    readonly from: string;
    readonly until: string;
  }[];
  readonly until?: string;
  readonly namespaces?: readonly string[];
}

export interface FoundLogs {
  /** Oldest first. */
  readonly lines: readonly LogLine[];
  /** Notes for the user about missing log lines. */
  readonly notes: readonly string[];
}

export type LogQuery = readonly (readonly [name: string, value: string])[];

async function onePage(
  client: Client,
  query: LogQuery,
): Promise<{ readonly lines: readonly LogLine[]; readonly end: End }> {
  const pairs = query.map(([name, value]): [string, string] => [name, value]);
  const logs = skeinCollection(client.json, 'LogLine', 'logs');
  const path = `${logs.path()}?${new URLSearchParams(pairs).toString()}`;
  const lines: LogLine[] = [];
  for await (const text of linesOf(await client.stream({ path, timeoutMs: SEARCH_TIMEOUT_MS }))) {
    const part = JSON.parse(text) as LogLine | End;
    if ('end' in part) return { lines, end: part };
    lines.push(part);
  }
  throw unreachablePeer('The response was interrupted: try again.');
}

/** The namespaces whose logs the user may read. Empty if that is all or none, or if the peer does not say. */
export async function readableNamespaces(client: Client): Promise<readonly string[]> {
  const { end } = await onePage(client, [
    ['since', '1s'],
    ['limit', '1'],
  ]);
  return end.namespaces ?? [];
}

/** The newest `limit` lines, or all lines without a limit. */
export async function searchLogs(
  client: Client,
  query: LogQuery,
  limit: number | undefined,
): Promise<FoundLogs> {
  const hasContext = query.some(([name]) => name === 'context');
  const most = hasContext ? PAGE_LINES_WITH_CONTEXT : PAGE_LINES;
  const wanted = limit ?? LINES_LIMIT;
  const notes = new Set<string>();
  const pages: (readonly LogLine[])[] = [];
  let until = query.filter(([name]) => name === 'until');
  for (let left = wanted; left > 0;) {
    const rest = query.filter(([name]) => name !== 'until');
    const page = [...rest, ...until, ['limit', String(Math.min(left, most))] as const];
    const { lines, end } = await onePage(client, page);
    for (const { node, why } of end.silent) notes.add(`${node} did not respond: ${why}.`);
    for (const { node, from, until: to } of end.copies ?? []) {
      notes.add(
        `Logs of ${node} until ${to.replace(/\.\d+/, '')} come from the replica on ${from}.`,
      );
    }
    for (const { node, since } of end.late) {
      notes.add(`The search on ${node} timed out: it covered only lines newer than ${since}.`);
    }
    pages.unshift(lines);
    left -= lines.filter(({ context, gap }) => context !== true && gap !== true).length;
    if (end.until === undefined || lines.length === 0) break;
    until = [['until', end.until]];
    if (left <= 0 && limit === undefined) {
      notes.add(`There are more lines: see older ones with --until ${end.until}.`);
    }
  }
  return { lines: pages.flat(), notes: [...notes] };
}
