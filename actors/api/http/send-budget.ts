// Limits the unsent data for slow clients: all of them together share a fixed part of the memory.

import { totalmem } from 'node:os';
import { StatusError, tooManyRequests } from '../status.ts';

/** The fractions of memory for long responses and for lagging watches. */
const RESPONSES_FRACTION = 1 / 16;
const WATCHES_FRACTION = 1 / 8;

/**
 * The most unsent bytes for one client before production pauses. Below the minimum, each piece would have to wait for
 * the client.
 */
const RESPONSE_BYTES = { least: 64 * 1024, most: 1024 * 1024 } as const;
/** Unsent data exists several times: as text, encrypted, and in the system's buffers. */
const COPIES = 4;
/** A watch client with more unsent bytes than this is disconnected and must restart its watch. */
const WATCH_BYTES = { least: 1024 * 1024, most: 16 * 1024 * 1024 } as const;

export interface SendBudget {
  /**
   * Called before a long answer begins, and returns a function to call at its end. Throws 429 if too many are in
   * progress.
   */
  readonly beginResponse: () => () => void;
  readonly responseBytes: () => number;
  readonly enterWatch: () => () => void;
  readonly watchBytes: () => number;
}

/** The memory limit of this process's cgroup, or else the machine's memory. */
function availableMemory(): number {
  const limit = process.constrainedMemory();
  return limit > 0 ? Math.min(limit, totalmem()) : totalmem();
}

const within = (
  bytes: number,
  { least, most }: typeof RESPONSE_BYTES | typeof WATCH_BYTES,
): number => Math.min(most, Math.max(least, bytes));

export function createSendBudget(memoryBytes = availableMemory()): SendBudget {
  const forResponses = memoryBytes * RESPONSES_FRACTION;
  const mostResponses = Math.floor(forResponses / (RESPONSE_BYTES.least * COPIES));
  let responses = 0;
  let watches = 0;
  return {
    beginResponse: () => {
      if (responses >= mostResponses) {
        const why = `${responses} large responses are in progress, as many as this peer has memory for: try again in a moment, request fewer objects with limit, or use another peer`;
        throw tooManyRequests(why);
      }
      responses++;
      return () => void responses--;
    },
    responseBytes: () => within(forResponses / COPIES / responses, RESPONSE_BYTES),
    enterWatch: () => {
      watches++;
      return () => void watches--;
    },
    watchBytes: () => within((memoryBytes * WATCHES_FRACTION) / watches, WATCH_BYTES),
  };
}

/** Whether the error is a status that can still be sent to the client. */
export const isRefusal = (error: unknown): error is StatusError => error instanceof StatusError;
