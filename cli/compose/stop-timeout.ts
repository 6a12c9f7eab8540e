// `--timeout` of `compose down`, `stop` and `restart`. A pod's grace period is fixed when the pod is created.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Arguments, FlagDefinition } from '../shell/flags.ts';
import { refused } from '../shell/failure.ts';
import type { ProjectObjects } from './deploy/project-objects.ts';
import { objectName, SERVICE_LABEL } from './translate/names.ts';

export const stopTimeoutFlag: FlagDefinition = {
  short: 't',
  value: 'SECONDS',
  help: 'refuse if a service has a shorter `stop_grace_period`, which always applies',
};

/** Throws if a container would be killed earlier than the flag allows. `keys` selects services; the default is all. */
export async function checkStopTimeout(
  args: Arguments,
  objects: ProjectObjects,
  keys?: readonly string[],
): Promise<void> {
  const seconds = args.count('timeout');
  if (seconds === undefined) return;
  for (const { metadata, spec, status } of await objects.list<Pod>('Pod')) {
    const name = metadata!.labels![SERVICE_LABEL];
    const grace = spec!.terminationGracePeriodSeconds ?? seconds;
    const isSelected = name !== undefined && (keys?.map(objectName).includes(name) ?? true);
    if (isSelected && grace < seconds && !['Succeeded', 'Failed'].includes(status?.phase ?? ''))
      throw refused(
        `${name} would be killed after ${grace} s, and --timeout cannot extend that. Nothing was changed. Set \`stop_grace_period: ${seconds}s\` and deploy, or remove the flag.`,
      );
  }
}
