// What a peer has its archivist do. Pure.

import type { LiveLog } from './archive-paths.ts';
import type { NamespaceBytes } from './budget.ts';
import type { LogQuestion } from './peer-query.ts';

/** Answered with lines, newest first, and an AnswerEnd. */
export interface SearchTask {
  readonly type: 'search';
  readonly directory: string;
  readonly live: readonly LiveLog[];
  readonly question: LogQuestion;
  /** After this time it answers with what it has. */
  readonly withinMs: number;
}

/** Packs what has arrived, and deletes what is too old or too much. Answered with a PackReport. */
export interface PackTask {
  readonly type: 'pack';
  readonly directory: string;
  readonly budgetBytes: number;
  /** Logs that ended before this are deleted, in milliseconds since the Unix epoch. */
  readonly keptSinceMs?: number | undefined;
  /** The uids of pods that are still here: what is remembered of them stays. */
  readonly living: readonly string[];
}

export interface PackReport {
  readonly packed: number;
  /** The bytes that were deleted for the budget or their age. */
  readonly deletedBytes: number;
  /** When the newest lines were written that had to go for the budget. */
  readonly deletedToMs?: number | undefined;
  /** The bytes that the archive takes now. */
  readonly bytes: number;
  /** The namespaces that took most, if logs had to go for the budget. */
  readonly largest?: readonly NamespaceBytes[];
  /** Why some files could not be packed. */
  readonly trouble?: string | undefined;
}

/** Deletes half of the archive, because the disk is short. Answered with a ShrinkReport. */
export interface ShrinkTask {
  readonly type: 'shrink';
  readonly directory: string;
}

export interface ShrinkReport {
  /** 0 when there is too little to help. */
  readonly deletedBytes: number;
  readonly deletedToMs?: number | undefined;
}

export type ArchiveTask = SearchTask | PackTask | ShrinkTask;

/** What follows the answer to each task. */
export type TaskEnd = { readonly done: true } | { readonly failed: string };

export const isTaskEnd = (value: unknown): value is TaskEnd =>
  typeof value === 'object' && value !== null && ('done' in value || 'failed' in value);
