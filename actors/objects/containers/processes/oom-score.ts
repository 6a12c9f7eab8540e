// Reads and sets the OOM score of this process, which its children inherit.

import { readFileSync, writeFileSync } from 'node:fs';

const SCORE_FILE = '/proc/self/oom_score_adj';

export const ownScore = (): number => Number(readFileSync(SCORE_FILE, 'latin1'));

/**
 * Runs `act` with this process's OOM score temporarily changed, so that a child spawned by `act` inherits the score.
 */
export function withScore<T>(score: number, act: () => T): T {
  const own = String(ownScore());
  const isSet = trySetScore(String(score));
  try {
    return act();
  } finally {
    if (isSet) trySetScore(own);
  }
}

export function trySetScore(score: string): boolean {
  try {
    writeFileSync(SCORE_FILE, score);
    return true;
  } catch {
    // Lowering the score needs CAP_SYS_RESOURCE.
    return false;
  }
}

/** Whether this process may lower its OOM score. */
export function mayLowerScore(): boolean {
  const own = ownScore();
  if (own <= -1_000) return true;
  const isSet = trySetScore(String(own - 1));
  if (isSet) trySetScore(String(own));
  return isSet;
}
