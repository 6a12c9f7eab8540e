// Reads HAProxy's request counters and its failed requests, and keeps totals that survive its reloads.

import { createTurns } from '../../../../runtime/index.ts';
import {
  FAILURES_COMMAND,
  linesAfter,
  parseFailure,
} from '../../../objects/ingress/failed-requests.ts';
import type { FailedRequest } from '../../../objects/ingress/failed-requests.ts';
import type { FailureListener } from '../http-proxy.ts';
import {
  addTraffic,
  hasFailures,
  parseTraffic,
  retainTotals,
  TRAFFIC_COMMAND,
} from '../proxy-traffic.ts';
import type { TrafficReading, TrafficTotals } from '../proxy-traffic.ts';
import { addServerTraffic, NO_SERVER_TOTALS } from '../server-traffic.ts';
import type { CountedSlots, ServerTotals } from '../server-traffic.ts';
import { sendCommand } from './proxy-console.ts';

export interface TrafficMeter {
  /** Counts the requests of these sections from now on. */
  readonly follow: (sections: readonly CountedSlots[]) => void;
  /** Adds the requests since the last reading. If the proxy does not answer, the totals stay as they are. */
  readonly read: () => Promise<TrafficTotals>;
  /** As of the last reading. */
  readonly serverTotals: () => ServerTotals;
  readonly onFailures: (listener: FailureListener) => void;
  /** Takes a last reading of a worker that is about to be replaced. */
  readonly expectNewWorker: () => Promise<void>;
}

export function createTrafficMeter(socket: string): TrafficMeter {
  const inTurn = createTurns();
  let sections: readonly CountedSlots[] = [];
  let totals: TrafficTotals = new Map();
  let serverTotals = NO_SERVER_TOTALS;
  /** Undefined for a proxy that an earlier run of the peer started, and whose earlier requests that run has counted. */
  let last: TrafficReading | undefined;
  let lastFailure: string | undefined;
  let listener: FailureListener | undefined;

  async function readFailures(): Promise<readonly FailedRequest[]> {
    const lines = linesAfter((await sendCommand(socket, FAILURES_COMMAND)) ?? '', lastFailure);
    lastFailure = lines.at(-1) ?? lastFailure;
    return lines.flatMap((line) => parseFailure(line) ?? []);
  }

  const read = (): Promise<TrafficTotals> =>
    inTurn('read', async () => {
      const now = parseTraffic((await sendCommand(socket, TRAFFIC_COMMAND)) ?? '');
      if (now === undefined) return totals;
      if (last === undefined) await readFailures();
      const before = last ?? now;
      const failures = hasFailures(before, now) ? await readFailures() : [];
      totals = addTraffic(totals, sections, before, now);
      const counted = sections.filter(({ service = '' }) => totals.has(service));
      serverTotals = addServerTraffic(serverTotals, counted, [before, now], failures);
      last = now;
      for (const { name, service } of failures.length === 0 ? [] : counted) {
        const own = failures.filter(({ section }) => section === name);
        if (own.length > 0) listener?.(service!, own);
      }
      return totals;
    });
  return {
    follow: (next) => {
      sections = next;
      totals = retainTotals(totals, next);
    },
    read: async () => (sections.length === 0 ? totals : read()),
    serverTotals: () => serverTotals,
    onFailures: (next) => void (listener = next),
    expectNewWorker: async () => {
      await read();
      last ??= { pid: 0, sections: new Map(), slots: new Map() };
    },
  };
}
