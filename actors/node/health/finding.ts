// The type of a check's finding: one line that names the problem, and what to do.

import type { Examination } from './examination.ts';

export interface Finding {
  /** The name of the check. */
  readonly check: string;
  /** A fault needs action; a note is only information. */
  readonly severity: 'fault' | 'note';
  /** The names of the peers concerned. */
  readonly peers: readonly string[];
  /** Identifies the subject if `peers` is not enough. It stays the same for as long as the same problem lasts. */
  readonly about?: string;
  readonly sentence: string;
  readonly remedy?: string;
}

/** A check for one kind of problem. Pure. */
export type Check = (examination: Examination) => readonly Finding[];
