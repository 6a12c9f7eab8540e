// The pods of a Compose service, and their states as `skein compose ps` shows them.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ProjectObjects } from './deploy/project-objects.ts';
import { isOnLostMachine } from './deploy/progress.ts';
import { objectName, SERVICE_LABEL } from './translate/names.ts';
import { ONE_OFF } from './translate/one-off.ts';

/** The pods of a service by name, without those of `run`. */
export async function podsOf(objects: ProjectObjects, key: string): Promise<readonly Pod[]> {
  const pods = await objects.list<Pod>('Pod', { [SERVICE_LABEL]: objectName(key) });
  return pods.filter(({ metadata }) => metadata?.labels?.[ONE_OFF] === undefined);
}

export function podState(pod: Pod): string {
  const { metadata, status } = pod;
  const { state, ready } = status?.containerStatuses?.[0] ?? {};
  if (isOnLostMachine(pod)) return 'machine unreachable';
  if (metadata?.deletionTimestamp !== undefined) return 'stopping';
  if (state?.terminated !== undefined) return `exited (${state.terminated.exitCode})`;
  if (state?.running === undefined) return state?.waiting?.reason ?? 'pending';
  const isReady =
    ready === true &&
    status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True');
  return isReady ? 'running' : 'running, not ready';
}
