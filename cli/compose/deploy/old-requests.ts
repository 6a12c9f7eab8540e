// Waits until the old pods of a deployment have no requests left, so that its result can count those that were cut off.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { REVISION_LABEL, SERVICE_LABEL } from '../translate/names.ts';
import { revisionOf } from '../translate/pod-template.ts';
import { waitOptionally } from './optional-wait.ts';
import type { Rollout } from './rollout-state.ts';

const REQUEST_TIMEOUT_MS = 10_000;
const QUIET_WAIT_MS = 3_000;

export async function awaitOldRequests(rollout: Rollout): Promise<void> {
  const { objects, app, terminal, timeoutMs } = rollout;
  const routed = app.services.filter(({ routes }) => routes.some(({ kind }) => kind === 'Ingress'));
  const countRunning = async (): Promise<number> => {
    const pods = routed.length === 0 ? [] : await objects.list<Pod>('Pod');
    let running = 0;
    for (const { name, workload } of routed) {
      const isOld = ({ metadata }: Pod): boolean =>
        metadata?.labels?.[SERVICE_LABEL] === name &&
        (metadata.deletionTimestamp !== undefined ||
          metadata.labels[REVISION_LABEL] !== revisionOf(workload));
      const old = pods.filter(isOld).map(({ metadata }) => metadata!.name);
      if (old.length === 0) continue;
      const options = { timeoutMs: REQUEST_TIMEOUT_MS, isOfOwnZone: true };
      // The services are deployed, whether or not their requests can be counted.
      const report = await objects.client.api
        .responseReports(objects.namespace)
        .get(name, options)
        .catch(() => undefined);
      for (const count of report?.status.counts ?? [])
        if (old.includes(count.pod)) running += count.running ?? 0;
    }
    return running;
  };
  const until = (running: number): boolean => running === 0;
  const initial = await waitOptionally(rollout, countRunning, { until, timeoutMs: QUIET_WAIT_MS });
  if (initial === 0) return;
  terminal.err(`Waiting for the requests that the old version still answers: ${initial}.\n`);
  await waitOptionally(rollout, countRunning, { until, initial, timeoutMs });
}
