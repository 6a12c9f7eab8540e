// Stores in a CronJob which scheduled runs are skipped, in the same write as the edit that would make them due. Pure.

import type { CronJob } from 'kubernetes-types/batch/v1.d.ts';
import { parseTimestamp, timestamp } from '../meta/meta.ts';

const SKIPPED_UNTIL = 'skein.dev/skipped-until';
/** A new schedule still starts a run that was due this recently. */
export const RECENT_RUN_MS = 60_000;

/** No run that was due at or before this time is started. */
export const skippedUntilMs = ({ metadata }: Readonly<CronJob>): number =>
  parseTimestamp(metadata?.annotations?.[SKIPPED_UNTIL]) ?? 0;

export const isRescheduled = ({ spec }: Readonly<CronJob>, old: Readonly<CronJob>): boolean =>
  spec?.schedule !== old.spec?.schedule || spec?.timeZone !== old.spec?.timeZone;

const deadlineMs = ({ spec }: Readonly<CronJob>): number =>
  (spec?.startingDeadlineSeconds ?? Infinity) * 1_000;

/** A new schedule skips its past runs, and a longer deadline does not revive a run that missed the old deadline. */
export function recordSkippedRuns(next: CronJob, old: Readonly<CronJob>, nowMs: number): void {
  const isExtended = old.spec?.suspend !== true && deadlineMs(next) > deadlineMs(old);
  const untilMs = Math.max(
    // A timestamp in the future was set by a user, who may remove it again.
    Math.min(skippedUntilMs(old), nowMs),
    isRescheduled(next, old) ? nowMs - RECENT_RUN_MS : 0,
    isExtended ? nowMs - deadlineMs(old) : 0,
  );
  if (untilMs <= skippedUntilMs(next)) return;
  const annotations = { ...next.metadata?.annotations, [SKIPPED_UNTIL]: timestamp(untilMs) };
  Object.assign((next.metadata ??= {}), { annotations });
}
