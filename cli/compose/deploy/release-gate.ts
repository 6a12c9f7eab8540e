// Applies the outcome of a release check to a rollout: lets the old pods go, or fails the service.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { cleanUp } from '../../client/waiting.ts';
import type { AppService, KubeObject } from '../translate/context.ts';
import type { Rollout, Tracked, TrackedService } from './rollout-state.ts';
import { warningLine } from '../../shell/warnings.ts';

/** A DaemonSet cannot be paused, but its rollout waits for this `minReadySeconds`. */
const TEN_YEARS_SECONDS = 315_360_000;
const OPEN_TIMEOUT_MS = 10_000;

async function openGate(
  { objects }: Rollout,
  { workload }: AppService,
  own: TrackedService,
): Promise<void> {
  if (own.isGated !== true) return;
  await objects.apply(workload);
  own.isGated = false;
}

/** A service is ready only if its check has passed, and still passes once all its pods are new. */
export async function advanceCheck(
  rollout: Rollout,
  service: AppService,
  own: TrackedService,
  {
    pods,
    areDependenciesReady,
  }: { readonly pods: readonly Pod[]; readonly areDependenciesReady: boolean },
): Promise<void> {
  const { terminal } = rollout;
  const { check, progress } = own;
  if (check === undefined || progress.state === 'failed') return;
  const isRolledOut = progress.state === 'ready' && own.isGated !== true;
  own.hasServed ||= isRolledOut;
  const state = await check.advance(pods, areDependenciesReady);
  if (state.type === 'failed' && service.update?.failureAction !== 'continue') {
    own.hasServed ||= state.hasServed;
    own.isUncompared = state.isUncompared === true;
    own.progress = { state: 'failed', reason: state.reason };
    return;
  }
  if (state.type === 'failed') {
    terminal.err(
      warningLine(
        'optional-service',
        `${service.key} stays because of \`failure_action: continue\`, although ${state.reason}.`,
      ),
    );
    own.check = undefined;
  } else if (state.type === 'passed' && isRolledOut) {
    own.checked = state.text;
    terminal.out(`checked ${service.key}: ${state.text}\n`);
    if (state.isDoubtful)
      terminal.err(
        warningLine(
          'few-requests',
          `the new version of ${service.key} may fail more requests, but too few came to be sure.`,
        ),
      );
    return;
  }
  if (state.type !== 'checking') await openGate(rollout, service, own);
  if (progress.state === 'ready') own.progress = { state: 'started' };
}

/** Lets the services roll out that a deployment leaves unchecked. If that fails, they do so a minute later. */
export async function openGates(rollout: Rollout, tracked: Tracked): Promise<void> {
  for (const service of rollout.app.services) {
    const own = tracked.get(service.name);
    if (own?.isGated === true)
      await cleanUp(
        rollout.objects.client,
        () => openGate(rollout, service, own),
        OPEN_TIMEOUT_MS,
      ).catch(() => undefined);
  }
}

/** For `failure_action: pause`. The next deployment or rollback applies the workload without the pause. */
export const pausedWorkload = (workload: KubeObject): KubeObject => ({
  ...workload,
  spec: {
    ...workload.spec,
    ...(workload.kind === 'Deployment' && { paused: true }),
    ...(workload.kind === 'DaemonSet' && { minReadySeconds: TEN_YEARS_SECONDS }),
  },
});
