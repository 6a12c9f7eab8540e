// Waits until the workloads of a restored namespace or cluster run.

import type { Stored } from '../../actors/index.ts';
import type { OperationContext } from '../client/session.ts';
import { waitFor } from '../client/waiting.ts';
import { claimsIn } from './claim-groups.ts';
import { isPodActive, podProblem } from '../storage/claim-pods.ts';

/** A database without a probe is ready for a moment before it gives up on damaged files. */
const STABLE_MS = 5_000;
/** Only a wait of this length is worth a line. */
const BRIEF_WAIT_MS = 15_000;
/** A container that has ended this often will not recover by itself. */
const RESTARTS_LIMIT = 4;

interface Health {
  /** Undefined if all workloads are ready. */
  readonly problem: string | undefined;
  readonly restarts: number;
  readonly isHopeless: boolean;
}

function whyNotReady(pod: Stored<'Pod'>): string | undefined {
  const { conditions = [], containerStatuses = [] } = pod.status ?? {};
  if (conditions.some(({ type, status }) => type === 'Ready' && status === 'True'))
    return undefined;
  const { state, lastState } = containerStatuses.find(({ ready }) => !ready) ?? {};
  const ended = state?.terminated ?? lastState?.terminated;
  const why =
    ended === undefined
      ? (state?.waiting?.message ?? podProblem(pod) ?? 'it has not started')
      : `its container exited with ${ended.exitCode}`;
  return `pod ${pod.metadata.namespace}/${pod.metadata.name} is not ready: ${why}`;
}

async function readHealth(
  { client: { api } }: OperationContext,
  namespace: string,
  claims: readonly string[] | undefined,
): Promise<Health> {
  const ownZone = { isOfOwnZone: true };
  const [deployments, sets, all] = await Promise.all([
    claims === undefined ? api.deployments(namespace).list(ownZone) : [],
    claims === undefined ? api.statefulSets(namespace).list(ownZone) : [],
    api.pods(namespace).list(ownZone),
  ]);
  const isMeant = ({ spec }: Stored<'Pod'>): boolean =>
    claims === undefined || claimsIn(spec).some((claim) => claims.includes(claim));
  const pods = all
    .filter(isMeant)
    .filter((pod) => isPodActive(pod) && (pod.spec?.restartPolicy ?? 'Always') === 'Always');
  const short = [...deployments, ...sets].find(
    ({ spec, status }) => (status?.readyReplicas ?? 0) < (spec?.replicas ?? 1),
  );
  const counts = pods
    .flatMap(({ status }) => status?.containerStatuses ?? [])
    .map(({ restartCount }) => restartCount);
  const problem =
    pods.map(whyNotReady).find((why) => why !== undefined) ??
    (short && `${short.metadata.namespace}/${short.metadata.name} lacks ready pods`);
  return {
    problem,
    restarts: counts.reduce((sum, count) => sum + count, 0),
    isHopeless: problem !== undefined && counts.some((count) => count > RESTARTS_LIMIT),
  };
}

/** Of all namespaces for ''. With `claims`, only the pods that use them. Resolves with the reason if they do not. */
export async function awaitWorkloads(
  context: OperationContext,
  namespace: string,
  timeoutMs: number,
  claims?: readonly string[],
): Promise<string | undefined> {
  const { client, terminal } = context;
  let stable = { sinceMs: Infinity, restarts: 0 };
  const read = async (): Promise<Health & { readonly isStable: boolean }> => {
    const health = await readHealth(context, namespace, claims);
    const nowMs = client.clock.monotonicMs();
    const hasStayed = health.restarts === stable.restarts && stable.sinceMs < nowMs;
    if (health.problem !== undefined || !hasStayed)
      stable = {
        sinceMs: health.problem === undefined ? nowMs : Infinity,
        restarts: health.restarts,
      };
    return { ...health, isStable: nowMs - stable.sinceMs >= STABLE_MS };
  };
  const last = await waitFor(client, terminal.interrupted, read, {
    until: ({ isStable, isHopeless }) => isStable || isHopeless,
    timeoutMs: timeoutMs + STABLE_MS,
    progress: ({ problem }, waitedMs) => [
      waitedMs > BRIEF_WAIT_MS && problem !== undefined ? `Waiting: ${problem}` : undefined,
    ],
  });
  return last.isStable ? undefined : (last.problem ?? 'its containers keep restarting');
}
