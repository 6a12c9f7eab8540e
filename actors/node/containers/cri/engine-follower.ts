// Keeps the table of an engine's containers up to date: by events where the engine has them, and by regular listing.
//
//   lists everything:  every 10 s if the engine sends events
//                      otherwise 100 ms after a command, then at growing intervals up to 1 s
//                      every 250 ms while the engine does not answer

import { setTimeout as pause } from 'node:timers/promises';
import { asSkeinError, failed, type Logger } from '../../../../runtime/index.ts';
import type { CriClient } from './cri-client.ts';
import { listenForExits } from './engine-exits.ts';
import type { EngineTable } from './engine-table.ts';

/** How often everything is listed, in different situations. */
const RELIST_INTERVAL_MS = { withEvents: 10_000, soon: 100, calm: 1_000, away: 250 } as const;
const BACKOFF_FACTOR = 1.25;

/**
 * An engine may report an exit before it changes the status, on a busy machine by seconds. So the status is queried
 * again, less and less often.
 */
const SETTLE_MS = { first: 2, most: 500, all: 30_000 } as const;
/** A request to stop a container queries its status anyway. It has this long for that after the exit. */
const STOP_RESPONSE_MS = 2_000;

export interface EngineFollower {
  /** Signals that a container is about to exit. If the engine sends no events, the next relist then happens sooner. */
  readonly expect: () => void;
  /** The same for as long as the engine has surely not restarted. Undefined while it sends no events. */
  readonly engineRun: () => number | undefined;
  readonly stop: () => void;
}

/** `standIn` is called when the engine stops answering, and the function that it returns when the engine is back. */
export function followEngine(
  client: CriClient,
  table: EngineTable,
  standIn: () => () => void,
  log: Logger,
): EngineFollower {
  let timer: NodeJS.Timeout | undefined;
  let calmMs: number = RELIST_INTERVAL_MS.soon;
  let isStopped = false;
  let isAway = false;
  let events: 'none' | 'received' | 'unsupported' = 'none';
  let subscriptions = 0;
  let stopEvents = (): void => undefined;
  let stopStandIn = (): void => undefined;

  const listen = (): void => {
    events = 'received';
    subscriptions++;
    stopEvents = listenForExits(client, {
      exited: (id) => void settle(id).catch(() => undefined),
      ended: ({ code }) => {
        events = code === 'unsupported' ? 'unsupported' : 'none';
        if (!isAway) scheduleRelist(RELIST_INTERVAL_MS.soon);
      },
    });
  };
  const settle = async (id: string): Promise<void> => {
    const stop = table.stops.get(id);
    if (stop !== undefined) await Promise.race([stop, pause(STOP_RESPONSE_MS, 0, { ref: false })]);
    let waitMs: number = SETTLE_MS.first;
    for (let askedMs = 0; askedMs < SETTLE_MS.all; askedMs += waitMs) {
      if ((await isShownEnded(table, id)) || isStopped) return;
      await pause(waitMs);
      waitMs = Math.min(waitMs * 2, SETTLE_MS.most);
    }
  };
  const scheduleRelist = (waitMs: number): void => {
    clearTimeout(timer);
    if (!isStopped) timer = setTimeout(() => void relist(), waitMs);
  };
  const relist = async (): Promise<void> => {
    // Listening starts before the list is read, so that no exit between the two is missed.
    if (events === 'none') listen();
    // After any error, the list is checked again later.
    const refreshed = await table.refresh().catch((error: unknown) => failed(asSkeinError(error)));
    if (refreshed.ok === isAway) {
      isAway = !refreshed.ok;
      stopStandIn();
      if (isAway && !isStopped) stopStandIn = standIn();
      // The engine may have another version or configuration after its restart.
      if (refreshed.ok && events === 'unsupported') events = 'none';
      if (refreshed.ok) log.info('the container engine is available again');
      else
        log.warn('the container engine is unavailable; its pods keep running', {
          why: refreshed.error.message,
        });
    }
    if (isAway) return scheduleRelist(RELIST_INTERVAL_MS.away);
    if (events === 'received') return scheduleRelist(RELIST_INTERVAL_MS.withEvents);
    calmMs = Math.min(calmMs * BACKOFF_FACTOR, RELIST_INTERVAL_MS.calm);
    scheduleRelist(calmMs);
  };

  listen();
  scheduleRelist(RELIST_INTERVAL_MS.soon);
  return {
    expect: () => {
      if (events === 'received') return;
      calmMs = RELIST_INTERVAL_MS.soon;
      scheduleRelist(calmMs);
    },
    engineRun: () => (events === 'received' ? subscriptions : undefined),
    stop: () => {
      isStopped = true;
      clearTimeout(timer);
      stopEvents();
      stopStandIn();
    },
  };
}

/**
 * Queries the engine for whether a container or sandbox has ended. Containers and sandboxes of other owners are not in
 * the table.
 */
async function isShownEnded(table: EngineTable, id: string): Promise<boolean> {
  const sandbox = table.sandboxes.get(id)?.sandbox;
  if (sandbox !== undefined) {
    if (sandbox.state !== 'ready') return true;
    const refreshed = await table.sandboxes.inspect(id);
    return !refreshed.ok || refreshed.value?.sandbox.state !== 'ready';
  }
  if ((table.container(id)?.status.state ?? 'exited') === 'exited') return true;
  const refreshed = await table.inspect(id);
  // A container that ends right after its start may still have the status `created`.
  return (
    !refreshed.ok || refreshed.value === undefined || refreshed.value.status.state === 'exited'
  );
}
