// The tasks that a peer sends to its log worker, and their results. Pure.

import type { LiveLog } from './archive-paths.ts';
import type { NamespaceBytes } from './budget.ts';
import type { PeerLogQuery } from './peer-query.ts';

/** A log search. The result is the matching lines, newest first, followed by a `ResultEnd`. */
export interface SearchTask {
  readonly type: 'search';
  readonly directory: string;
  readonly live: readonly LiveLog[];
  readonly question: PeerLogQuery;
  /** After this time the worker returns partial results. */
  readonly withinMs: number;
}

/** Compresses the inbox, and deletes logs that are too old or over the budget. Answered with a `CompressReport`. */
export interface CompressTask {
  readonly type: 'pack';
  readonly directory: string;
  readonly budgetBytes: number;
  /** Logs that ended before this are deleted, in milliseconds since the Unix epoch. */
  readonly keptSinceMs?: number | undefined;
  /** The uids of pods that are still on this node, whose records must stay. */
  readonly living: readonly string[];
}

export interface CompressReport {
  readonly packed: number;
  /** The bytes that were deleted for the budget or their age. */
  readonly deletedBytes: number;
  /** The time of the newest lines that were deleted to meet the budget. */
  readonly deletedToMs?: number | undefined;
  /** The bytes that the archive takes now. */
  readonly bytes: number;
  /** The namespaces that used the most space, if logs were deleted to meet the budget. */
  readonly largest?: readonly NamespaceBytes[];
  /** Why some files could not be compressed. */
  readonly trouble?: string | undefined;
}

/** Deletes half of the archive, because of disk pressure. Answered with a `ShrinkReport`. */
export interface ShrinkTask {
  readonly type: 'shrink';
  readonly directory: string;
}

export interface ShrinkReport {
  /** 0 if the archive is too small for shrinking it to help. */
  readonly deletedBytes: number;
  readonly deletedToMs?: number | undefined;
}

export type ArchiveTask = SearchTask | CompressTask | ShrinkTask;

/** The document that ends the response to each task. */
export type TaskEnd = { readonly done: true } | { readonly failed: string };

export const isTaskEnd = (value: unknown): value is TaskEnd =>
  typeof value === 'object' && value !== null && ('done' in value || 'failed' in value);
