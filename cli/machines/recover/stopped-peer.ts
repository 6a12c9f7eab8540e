// Works on a peer that is not running, through its data directory and its Raft log.

import { access, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { makeAdministrator, summarizeState, type StateSummary } from '../../../actors/index.ts';
import {
  formatEpoch,
  nodeDisk,
  recoverLog,
  rejoinLog,
  surveyLog,
  type Survey,
} from '../../../consensus/index.ts';
import { createSystemRandom } from '../../../runtime/index.ts';
import { refused } from '../../shell/failure.ts';

const logIn = (data: string): string => join(data, 'log');

export interface StoppedPeer {
  readonly survey: Survey;
  readonly state: StateSummary;
  /** When a segment or snapshot last changed, according to the file system; copying the files may have changed it. */
  readonly changedAt: Date | undefined;
  readonly epoch: string;
}

/** Errors: those of surveyLog; refused when the directory does not exist. */
export async function surveyStopped(data: string): Promise<StoppedPeer> {
  return withData(data, async () => {
    const changedAt = await newestChange(logIn(data));
    const survey = await surveyLog(nodeDisk(), logIn(data));
    const state = summarizeState(survey.view);
    return { survey, state, changedAt, epoch: formatEpoch(survey.epoch) };
  });
}

/** Resolves with the new epoch. Errors: those of recoverLog. */
export async function recoverStopped(data: string): Promise<string> {
  const recovered = await withData(data, () =>
    recoverLog(nodeDisk(), logIn(data), createSystemRandom(), undefined, makeAdministrator),
  );
  return formatEpoch(recovered.epoch);
}

/** Errors: those of rejoinLog. */
export async function rejoinStopped(data: string, force: boolean): Promise<void> {
  await withData(data, () => rejoinLog(nodeDisk(), logIn(data), createSystemRandom(), { force }));
}

/** A running peer locks its data directory before it opens its Raft log, so this function takes the same lock. */
async function withData<T>(data: string, work: () => Promise<T>): Promise<T> {
  try {
    await access(data);
  } catch {
    throw refused(
      `There is no data directory ${data}: specify the peer's data directory with --data.`,
    );
  }
  const release = await nodeDisk().lock(data);
  try {
    return await work();
  } finally {
    await release();
  }
}

async function newestChange(log: string): Promise<Date | undefined> {
  const names = await readdir(log).catch(() => []);
  const files = names.filter((name) => name.endsWith('.log') || name.endsWith('.snap'));
  const times = await Promise.all(files.map(async (name) => (await stat(join(log, name))).mtimeMs));
  return times.length === 0 ? undefined : new Date(Math.max(...times));
}
