// The pods of a Compose service, and their states as `skein compose ps` shows them.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ProjectObjects } from './deploy/project-objects.ts';
import { isOnLostMachine } from './deploy/progress.ts';
import { objectName, SERVICE_LABEL } from './translate/names.ts';
import { ONE_OFF } from './translate/one-off.ts';
import { refused } from '../shell/failure.ts';

const isOneOff = ({ metadata }: Pod): boolean => metadata?.labels?.[ONE_OFF] !== undefined;

/** The pods of a service by name, without those of `run`. */
export async function podsOf(objects: ProjectObjects, key: string): Promise<readonly Pod[]> {
  const pods = await objects.list<Pod>('Pod', { [SERVICE_LABEL]: objectName(key) });
  return pods.filter((pod) => !isOneOff(pod));
}

export const oneOffPodsOf = (objects: ProjectObjects, key: string): Promise<readonly Pod[]> =>
  objects.list<Pod>('Pod', { [SERVICE_LABEL]: objectName(key), [ONE_OFF]: 'true' });

export function podState(pod: Pod): string {
  const { metadata, status } = pod;
  const { state, ready } = status?.containerStatuses?.[0] ?? {};
  if (isOnLostMachine(pod)) return 'machine unreachable';
  if (metadata?.deletionTimestamp !== undefined) return 'stopping';
  if (state?.terminated !== undefined) return `exited (${state.terminated.exitCode})`;
  if (state?.running === undefined) return state?.waiting?.reason ?? 'pending';
  // The pod of `run` is never ready, so that it gets no connections.
  if (isOneOff(pod)) return 'running';
  const isReady =
    ready === true &&
    status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True');
  return isReady ? 'running' : 'running, not ready';
}

const isRunning = (pod: Pod): boolean => podState(pod).startsWith('running');

/** The running replica with this number, or all. Throws if there is none. */
export async function runningPods(
  objects: ProjectObjects,
  key: string,
  index: number | undefined,
): Promise<readonly Pod[]> {
  const running = (await podsOf(objects, key)).filter(isRunning);
  if (running.length === 0)
    throw refused(`${key} is not running: \`skein compose ps\` shows its state.`);
  if (index === undefined) return running;
  const pod = running[index - 1];
  if (pod === undefined)
    throw refused(`${key} has no replica ${index}: use --index 1 to ${running.length}.`);
  return [pod];
}

/** The replica with this number. Without a number it is the first, or a pod of `run` if no replica is running. */
export async function podForExec(
  objects: ProjectObjects,
  key: string,
  index: number | undefined,
): Promise<Pod> {
  const pods =
    index === undefined
      ? [...(await podsOf(objects, key)), ...(await oneOffPodsOf(objects, key))]
      : [];
  return pods.find(isRunning) ?? (await runningPods(objects, key, index ?? 1))[0]!;
}
