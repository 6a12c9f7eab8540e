// Stops a lone writer for the steps of its `pre_start`, which may change its data, and starts it again in any case.

import { cleanUp } from '../../client/waiting.ts';
import type { AppService } from '../translate/context.ts';
import { idOf } from '../translate/translate.ts';
import { writesAlone } from './own-data.ts';
import type { Rollout, Tracked, TrackedService } from './rollout-state.ts';
import { isStopped, startService, stopService } from './stopping.ts';
import { awaitEndedPods } from './volume-handover.ts';

const RESUME_TIMEOUT_MS = 10_000;

/** For a step that is about to run. */
export async function stopForStep(
  { objects, app, plan }: Rollout,
  { precedes }: AppService,
  own: TrackedService,
  signal: AbortSignal,
): Promise<void> {
  const service = app.services.find(({ name }) => name === precedes);
  const live = service && plan.live.get(idOf(service.workload));
  if (live?.kind !== 'Deployment' || !writesAlone(live)) return;
  own.stopped = service;
  await stopService(objects, live);
  await awaitEndedPods(objects, live, signal);
}

/** Starts the services that were stopped for steps, unless their new version has started. The next deployment would, too. */
export async function resumeStopped({ objects }: Rollout, tracked: Tracked): Promise<void> {
  for (const { workload } of [...tracked.values()].flatMap(({ stopped }) => stopped ?? [])) {
    const resume = async (): Promise<void> => {
      const live = await objects.get(workload.kind, workload.metadata.name);
      if (isStopped(live)) await startService(objects, live!);
    };
    await cleanUp(objects.client, resume, RESUME_TIMEOUT_MS).catch(() => undefined);
  }
}
