// The kinds of violation that a mesh simulation can report.

import type * as judging from '../verdict.ts';

export const checks = [
  'false death',
  'false suspicion',
  'detection',
  'convergence',
  'facts go back',
  'incarnations go back',
  'forgery',
  'overlay',
  'links',
  'quiet',
  'urgent fact',
  'any fact',
  'outlook',
  'failures',
] as const;

export type Check = (typeof checks)[number];

export type Wrong = judging.Wrong<Check>;
export type Judge = judging.Judge<Check>;
