// Reads how a deployment treats a service's new version: `deploy.update_config.monitor` and `failure_action`.

import { parseWaitMs } from '../../shell/durations.ts';
import type { ServiceContext, UpdatePolicy } from './context.ts';

/** With the check of the responses, this stays below a Deployment's progress deadline of 10 minutes. */
const MONITOR_LIMIT_MS = 480_000;
const AT = ['deploy', 'update_config'] as const;

/** Undefined if the file leaves both at their defaults. */
export function updatePolicyOf({ service, warn, error }: ServiceContext): UpdatePolicy | undefined {
  const { monitor = '0', failure_action: action = 'rollback' } =
    service.deploy?.update_config ?? {};
  const monitorMs = parseWaitMs(monitor);
  if (monitorMs === undefined)
    error([...AT, 'monitor'], `is ${JSON.stringify(monitor)}, but must be a time such as 30s`);
  else if (monitorMs > MONITOR_LIMIT_MS)
    warn('monitor-limit', [...AT, 'monitor'], 'is cut to the limit of 8m');
  const failureAction = (['pause', 'continue'] as const).find((known) => known === action);
  if (failureAction === undefined && action !== 'rollback')
    error(
      [...AT, 'failure_action'],
      `is ${JSON.stringify(action)}, but must be rollback, pause or continue`,
    );
  if (!monitorMs && failureAction === undefined) return undefined;
  return {
    monitorMs: Math.min(monitorMs ?? 0, MONITOR_LIMIT_MS),
    failureAction: failureAction ?? 'rollback',
  };
}
