// The kinds of violation that a zone simulation can report.

import type * as judging from '../verdict.ts';

export const checks = [
  'election safety',
  'one vote a term',
  'log matching',
  'leader completeness',
  'committed for good',
  'commits by counting',
  'durability',
  'recovery',
  'read index',
  'state',
  'exactly once',
  'real time',
  'local reads',
  'watches',
  'leases',
  'linearizability',
  'convergence',
  'failures',
] as const;

export type Check = (typeof checks)[number];

export type Wrong = judging.Wrong<Check>;
export type Judge = judging.Judge<Check>;
