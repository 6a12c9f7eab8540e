// The recorded changes as marks on the time axis of a chart.

import { userText, type ChangeObject } from '../../../actors/objects/history/change.ts';
import { fieldsText } from '../changes.ts';
import type { Steps } from './charts.ts';

export interface ChangeMark {
  readonly seconds: number;
  /** The index of the nearest step. */
  readonly step: number;
  readonly text: string;
}

/** The newest first. */
export function changeMarks(
  changes: readonly ChangeObject[],
  { start, step, count }: Steps,
): readonly ChangeMark[] {
  const end = start + (count - 1) * step;
  return changes.flatMap(({ status }) => {
    const { time, user, action, kind, name } = status;
    // A change may be newer than the last scrape.
    const seconds = Math.min(end, Date.parse(time) / 1_000);
    const text = `${userText(user)} ${action} ${kind} ${name}${action === 'changed' ? `: ${fieldsText(status)}` : ''}`;
    return seconds < start ? [] : { seconds, step: Math.round((seconds - start) / step), text };
  });
}
