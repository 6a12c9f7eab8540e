// Which kinds of log lines have appeared since a moment, and which have stopped. Pure.

import { ERROR_LINE, type Subject } from '../../../objects/health/finding.ts';
import { mineTemplates, withoutColours, wordsOf } from './log-templates.ts';
import type { LogLine, LogTemplate } from './log-templates.ts';
import { countText, durationText, type Observation } from './observation.ts';

/** A line has stopped if it had come this often, and its silence is this many times its longest pause. */
const STEADY_LINES = 8;
const SILENCE_FACTOR = 3;
const LEAST_SILENCE_MS = 20_000;
const QUOTE_LIMIT = 160;
const NEW_LINES_LIMIT = 2;

/** The lines of a workload, the oldest first. Lines between the two parts may be missing. */
export interface LogSample {
  readonly before: readonly LogLine[];
  readonly after: readonly LogLine[];
  /** `after` has all lines from this time on. */
  readonly completeSinceMs: number;
  readonly readMs: number;
}

export interface LogChanges {
  /** The most telling first: those that keep coming, then the frequent ones. */
  readonly added: readonly LogTemplate[];
  /** The most frequent first, each with its lines of both parts. */
  readonly stopped: readonly LogTemplate[];
}

export const firstMsOf = ({ lines }: LogTemplate): number => lines[0]!.atMs;
export const lastMsOf = ({ lines }: LogTemplate): number => lines.at(-1)!.atMs;

/** The times between its lines, in ascending order. */
export const pausesOf = (lines: readonly LogLine[]): readonly number[] =>
  lines
    .slice(1)
    .map(({ atMs }, index) => atMs - lines[index]!.atMs)
    .sort((a, b) => a - b);

const allowedSilenceMs = (lines: readonly LogLine[]): number =>
  Math.max(LEAST_SILENCE_MS, SILENCE_FACTOR * (pausesOf(lines).at(-1) ?? 0));

/** Unlike the lines of a start, of which each pod prints one. */
export const keepsComing = (template: LogTemplate, nowMs: number): boolean =>
  template.lines.length > new Set(template.lines.map(({ pod }) => pod)).size &&
  nowMs - lastMsOf(template) <= allowedSilenceMs(template.lines);

/** The frames of a stack trace are indented, and its message is not. */
const isIndented = ({ lines }: LogTemplate): boolean => /^\s/.test(lines[0]!.text);

export function compareLogs({ before, after, completeSinceMs, readMs }: LogSample): LogChanges {
  const usual = mineTemplates(before);
  const later = new Map<LogTemplate | undefined, LogLine[]>();
  for (const line of after) {
    const template = usual.find(line);
    if (!later.has(template)) later.set(template, []);
    later.get(template)!.push(line);
  }
  const weightOf = (template: LogTemplate): number =>
    (keepsComing(template, readMs) ? 10 : 1) *
    (isIndented(template) ? 0.1 : 1) *
    Math.sqrt(template.lines.length) *
    Math.min(3, Math.sqrt(wordsOf(template)));
  const added = mineTemplates(later.get(undefined) ?? [])
    .all.filter((template) => wordsOf(template) > 0)
    .sort((a, b) => weightOf(b) - weightOf(a));
  const stopped = usual.all
    .map((template) => ({
      ...template,
      lines: [...template.lines, ...(later.get(template) ?? [])],
    }))
    .filter(
      (template) =>
        template.lines.length >= STEADY_LINES &&
        readMs - Math.max(lastMsOf(template), completeSinceMs) > allowedSilenceMs(template.lines),
    )
    .sort((a, b) => b.lines.length - a.lines.length);
  return { added, stopped };
}

export function quoteOf({ lines }: LogTemplate): string {
  const text = withoutColours(lines.at(-1)!.text).trim();
  return `"${text.length > QUOTE_LIMIT ? `${text.slice(0, QUOTE_LIMIT)}…` : text}"`;
}

/** `closeness` is 1 for the failing workload, and less for those that it uses. */
export function logObservations(
  workload: Subject,
  sample: LogSample,
  { added, stopped }: LogChanges,
  closeness: number,
): readonly Observation[] {
  const { name } = workload;
  const isCut = sample.completeSinceMs === sample.after[0]?.atMs;
  // What a dependency logs once is mostly its start.
  const telling = added.filter(
    (template) =>
      closeness === 1 ||
      keepsComing(template, sample.readMs) ||
      ERROR_LINE.test(template.lines[0]!.text),
  );
  const begun = telling.slice(0, NEW_LINES_LIMIT).map((template, index) => {
    const pods = new Set(template.lines.map(({ pod }) => pod));
    const isOfOne =
      pods.size === 1 &&
      sample.after.some(
        ({ pod, atMs }) => !pods.has(pod) && atMs > firstMsOf(template) + LEAST_SILENCE_MS,
      );
    const count = `${isCut ? 'at least ' : ''}${countText(template.lines.length, 'time')}`;
    return {
      text: `New in the log of ${name}: ${quoteOf(template)} (${count}${isOfOne ? `, only in pod ${[...pods][0]}` : ''})`,
      score: ((keepsComing(template, sample.readMs) ? 0.65 : 0.3) * closeness) / (1 + index),
      about: workload,
    };
  });
  const ended = stopped
    // A line that had stopped long before the onset says nothing about it.
    .filter(
      (template) =>
        sample.before.at(-1)!.atMs - lastMsOf(template) <= allowedSilenceMs(template.lines),
    )
    .slice(0, 1)
    .map((template) => {
      const pauseMs = (lastMsOf(template) - firstMsOf(template)) / (template.lines.length - 1);
      const rate = pauseMs < 1_000 ? 'several times a second' : `every ${durationText(pauseMs)}`;
      return {
        text: `No longer in the log of ${name}: ${quoteOf(template)} (it came ${rate})`,
        score: 0.35 * closeness,
        about: workload,
      };
    });
  return [...begun, ...ended];
}
