// Looks up the details of a notification: the tail of a pod log, and the workloads that lack pods after a machine was
// lost.

import type { Readable } from 'node:stream';
import { wait } from '../../../runtime/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { PodStreams } from '../../objects/containers/pod-streams.ts';
import type { ContainerLogRef } from './alert.ts';
import type { Topic } from './pending-notifications.ts';
import type { Details } from './notification.ts';
import { MACHINE_LOST } from './symptoms/machine-symptoms.ts';
import { shortWorkloads } from './symptoms/workload-symptoms.ts';

const LINES = 5;
const LINE_LENGTH_LIMIT = 300;
const LOG_LIMIT_BYTES = 16 << 10;
/** A notification waits no longer than this for a pod log. */
const LOG_TIMEOUT_MS = 5_000;
/**
 * The maximum number of pod logs per notification. With more alerts than that, the alert texts are informative enough.
 */
const LOGS_LIMIT = 3;

export async function detailsOf(
  topics: readonly Topic[],
  view: Pick<ObjectView, 'list'>,
  readLog: PodStreams['logs'],
  clock: Clock,
): Promise<ReadonlyMap<string, Details>> {
  const withLogs = topics.filter(({ alert }) => alert.log !== undefined).slice(0, LOGS_LIMIT);
  const all = topics.map(async (topic): Promise<readonly [string, Details]> => {
    const { id, alert } = topic;
    const consequences = alert.rule === MACHINE_LOST ? shortWorkloads(view) : [];
    const isRead = alert.log !== undefined && withLogs.includes(topic);
    const lastLines = isRead ? await linesOf(alert.log, readLog, clock) : [];
    return [id, { consequences, lastLines }];
  });
  return new Map(await Promise.all(all));
}

async function linesOf(
  { node, uid, container }: ContainerLogRef,
  readLog: PodStreams['logs'],
  clock: Clock,
): Promise<readonly string[]> {
  const limits = { tailLines: LINES, limitBytes: LOG_LIMIT_BYTES };
  const asked = { container, follow: false, previous: true, timestamps: false, ...limits };
  const late = wait(clock, LOG_TIMEOUT_MS);
  const opening = readLog({ node, uid }, asked);
  const opened = await Promise.race([opening, late]);
  if (opened === undefined) void opening.then((found) => found.ok && found.value.destroy());
  // If the pod's machine is unreachable, other alerts report that.
  if (opened?.ok !== true) return [];
  const text = await Promise.race([textOf(opened.value), late]);
  opened.value.destroy();
  const lines = (text ?? '').split('\n').filter((line) => line.trim() !== '');
  return lines.slice(-LINES).map((line) => line.slice(0, LINE_LENGTH_LIMIT));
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
