// Reads HAProxy's request counters, and keeps totals that survive its reloads.

import { createTurns } from '../../../../runtime/index.ts';
import type { ProxySection } from '../proxy-site.ts';
import { addTraffic, parseTraffic, retainTotals, TRAFFIC_COMMAND } from '../proxy-traffic.ts';
import type { TrafficReading, TrafficTotals } from '../proxy-traffic.ts';
import { sendCommand } from './proxy-console.ts';

export interface TrafficMeter {
  /** Counts the requests of these sections from now on. */
  readonly follow: (sections: readonly ProxySection[]) => void;
  /** Adds the requests since the last reading. If the proxy does not answer, the totals stay as they are. */
  readonly read: () => Promise<TrafficTotals>;
  /** Takes a last reading of a worker that is about to be replaced. */
  readonly expectNewWorker: () => Promise<void>;
}

export function createTrafficMeter(socket: string): TrafficMeter {
  const inTurn = createTurns();
  let sections: readonly ProxySection[] = [];
  let totals: TrafficTotals = new Map();
  /** Undefined for a proxy that an earlier run of the peer started, and whose earlier requests that run has counted. */
  let last: TrafficReading | undefined;
  const read = (): Promise<TrafficTotals> =>
    inTurn('read', async () => {
      const now = parseTraffic((await sendCommand(socket, TRAFFIC_COMMAND)) ?? '');
      if (now === undefined) return totals;
      totals = addTraffic(totals, sections, last ?? now, now);
      last = now;
      return totals;
    });
  return {
    follow: (next) => {
      sections = next;
      totals = retainTotals(totals, next);
    },
    read: async () => (sections.length === 0 ? totals : read()),
    expectNewWorker: async () => {
      await read();
      last ??= { pid: 0, sections: new Map() };
    },
  };
}
