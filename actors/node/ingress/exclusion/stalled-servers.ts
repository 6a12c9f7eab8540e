// Finds the servers of the proxy that have stopped answering while others answer. Pure.

import type { ServerActivity } from '../proxy-activity.ts';

/** A server has stalled when it has answered none of so many requests for so long. */
const UNANSWERED_LIMIT = 3;
const STALL_TIMEOUT_MS = 10_000;

/** A server's counters when it was last seen to answer, or to have nothing to answer. */
interface Mark {
  readonly sent: number;
  readonly answered: number;
  /** Of all servers of its section. */
  readonly answeredByAll: number;
  /** When a later request was first seen to be without a response. */
  readonly waitingSinceMs: number | undefined;
}

/** By `SECTION/SLOT ADDRESS`, for one worker of the proxy. */
export type ServerMarks = ReadonlyMap<string, Mark>;

export function findStalled(
  before: ServerMarks,
  servers: readonly ServerActivity[],
  nowMs: number,
): { readonly marks: ServerMarks; readonly stalled: readonly ServerActivity[] } {
  const marks = new Map<string, Mark>();
  const stalled: ServerActivity[] = [];
  for (const all of Map.groupBy(servers, ({ section }) => section).values()) {
    const answeredByAll = all.reduce((sum, { answered }) => sum + answered, 0);
    for (const server of all.filter(({ isInUse }) => isInUse)) {
      const { section, slot, address, sent, answered } = server;
      const key = `${section}/${slot} ${address}`;
      const mark = before.get(key);
      if (mark?.answered !== answered || mark.sent === sent) {
        marks.set(key, { sent, answered, answeredByAll, waitingSinceMs: undefined });
        continue;
      }
      const { waitingSinceMs = nowMs } = mark;
      marks.set(key, { ...mark, waitingSinceMs });
      if (
        sent - mark.sent >= UNANSWERED_LIMIT &&
        answeredByAll - mark.answeredByAll >= UNANSWERED_LIMIT &&
        nowMs - waitingSinceMs >= STALL_TIMEOUT_MS
      )
        stalled.push(server);
    }
  }
  return { marks, stalled };
}
