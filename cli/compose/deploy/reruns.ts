// Decides which services run again although their definition is unchanged. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isPodCompleted } from '../../../actors/index.ts';
import type { Application, AppService } from '../translate/context.ts';
import { SERVICE_LABEL } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import { revisionOf } from '../translate/pod-template.ts';
import type { Plan } from './plan.ts';

/**
 * The names of these services: one that has exited, as under Compose; a one-shot service whose dependency is replaced,
 * because a new database needs its migration; and those in `forced`, by their keys.
 */
export function rerunServices(
  { services }: Application,
  { live }: Pick<Plan, 'live'>,
  pods: readonly Pod[],
  forced: readonly string[],
): ReadonlySet<string> {
  const replaced = new Set<string>();
  const reruns = new Set<string>();
  const hasExited = ({ name }: AppService): boolean =>
    pods.some((pod) => pod.metadata!.labels![SERVICE_LABEL] === name && isPodCompleted(pod));
  for (const service of services) {
    const { key, name, workload, dependencies } = service;
    if (workload.kind === 'CronJob') continue;
    const before = live.get(idOf(workload));
    const isSame = before !== undefined && revisionOf(before) === revisionOf(workload);
    const isOutdated =
      workload.kind === 'Job' && dependencies.some((one) => replaced.has(one.name));
    if (isSame && (forced.includes(key) || isOutdated || hasExited(service))) reruns.add(name);
    if (!isSame || reruns.has(name)) replaced.add(name);
  }
  return reruns;
}
