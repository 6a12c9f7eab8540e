// Reads the last lines of a pod log as evidence, within a timeout.

import type { Readable } from 'node:stream';
import { wait, type Clock } from '../../../runtime/index.ts';
import type { PodStreams } from '../../objects/containers/pod-streams.ts';
import type { ContainerLog, LogSource } from './symptoms/symptom.ts';
import type { SearchLogs } from './comparison/comparison-readings.ts';

const LINES = 5;
const LINE_LENGTH_LIMIT = 300;
const LOG_LIMIT_BYTES = 16 << 10;
const LOG_TIMEOUT_MS = 3_000;

export interface LogReaders {
  readonly readLog: PodStreams['logs'];
  /** Also finds the lines of pods that are gone. */
  readonly searchLogs: SearchLogs;
}

/** Undefined if the log cannot be read in time. */
export async function lastLines(
  source: LogSource,
  readers: LogReaders,
  clock: Clock,
): Promise<readonly string[] | undefined> {
  const late = wait(clock, LOG_TIMEOUT_MS);
  const reading =
    'job' in source
      ? jobLines(source.namespace, source.job, readers)
      : latestLines(source, readers, late);
  const lines = (await Promise.race([reading.catch(() => undefined), late])) ?? undefined;
  return lines
    ?.filter((line, at) => line.trim() !== '' && line !== lines[at - 1])
    .slice(-LINES)
    .map((line) => line.slice(0, LINE_LENGTH_LIMIT));
}

async function jobLines(
  namespace: string,
  name: string,
  { searchLogs }: LogReaders,
): Promise<readonly string[]> {
  const lines = await searchLogs({
    what: 'logs',
    namespace,
    owner: { kind: 'Job', name },
    limit: LINES,
  });
  return lines.map(({ text }) => text);
}

/** A container may have restarted since its status was written, so the other run is read if this one has no output. */
async function latestLines(
  source: ContainerLog,
  readers: LogReaders,
  late: Promise<void>,
): Promise<readonly string[]> {
  const lines = await containerLines(source, readers, late);
  if (lines.some((line) => line.trim() !== '')) return lines;
  return containerLines({ ...source, previous: !source.previous }, readers, late);
}

async function containerLines(
  { node, uid, container, previous }: ContainerLog,
  { readLog }: LogReaders,
  late: Promise<void>,
): Promise<readonly string[]> {
  const limits = { tailLines: LINES, limitBytes: LOG_LIMIT_BYTES };
  const opened = await readLog(
    { node, uid },
    { container, follow: false, previous, timestamps: false, ...limits },
  );
  if (!opened.ok) return [];
  void late.then(() => opened.value.destroy());
  return (await textOf(opened.value)).split('\n');
}

async function textOf(stream: Readable): Promise<string> {
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of stream) chunks.push(chunk as Buffer);
  } catch {
    // A partial log is better than none.
  }
  return Buffer.concat(chunks).toString();
}
