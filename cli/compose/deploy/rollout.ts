// Rolls out the services of a Compose project in the order of `depends_on`, and rolls them back if one fails.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { refused } from '../../shell/failure.ts';
import type { AppService, KubeObject } from '../translate/context.ts';
import { REVISION_LABEL, SERVICE_LABEL } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import { revisionOf } from '../translate/pod-template.ts';
import { urlsOfIngress } from '../translate/ingresses.ts';
import { routesInSafeOrder, tighteningRoutes } from './route-order.ts';
import { giveUpGuess, guessRemedy, isDisproved, isOnlyGuessed } from './guesses.ts';
import { pullImages } from './image-pulls.ts';
import { checkPlacement } from './placement-check.ts';
import { isChanged, serviceNameOf } from './plan.ts';
import { readVersions } from './versions.ts';
import {
  hasFailed,
  isComplete,
  isOnLostMachine,
  milestoneOf,
  podFailure,
  pullProgressOf,
  assessProgress,
} from './progress.ts';
import { isStopped, startService } from './stopping.ts';
import { prepareVolumes } from './volume-content.ts';
import {
  awaitEndedPods,
  endWorkload,
  handoversOf,
  predecessorsOf,
  runsAlone,
} from './volume-handover.ts';
import { waitFor, withDeadline } from '../../client/waiting.ts';
import { reportingHeldRequests } from '../../network/held-requests.ts';
import { handleFailure, diagnosisOf } from './failed-rollout.ts';
import { prepareReleaseCheck } from './release-check.ts';
import { advanceCheck, openGates } from './release-gate.ts';
import {
  isOptional,
  type Rollout,
  type Tracked,
  type TrackedService,
  type RunningRollout,
} from './rollout-state.ts';
import { withoutStrayVariables } from './reruns.ts';
import { warningLine } from '../../shell/warnings.ts';
import { awaitOldRequests } from './old-requests.ts';
import { resumeStopped, stopForStep } from './pre-start.ts';
import { ZONE_ANNOTATION } from '../../client/zones/zone-choice.ts';
import { hasCondition } from '../../client/common-fields.ts';

/** After this long, a wait for a task that may never end says so. */
const QUIET_WAIT_MS = 30_000;
/** A new claim is bound a moment after its first pod is scheduled, so a failed mount is not shown before this. */
const MOUNT_WAIT_MS = 10_000;
/** A zone routes to a pod of another zone a moment after that pod is reported ready, and no object shows when. */
const ZONE_ROUTES_MS = 2_000;

async function applyChanged({ objects, plan }: Rollout, all: readonly KubeObject[]): Promise<void> {
  for (const object of all) if (isChanged(plan, object)) await objects.apply(object);
}

function mayStart({ dependencies }: AppService, tracked: Tracked, nowMs: number): boolean {
  return dependencies.every(({ name, until, isRequired }) => {
    const dependency = tracked.get(name);
    const state = dependency?.progress.state;
    if (dependency?.isNewAcrossZones && nowMs - dependency.sinceMs < ZONE_ROUTES_MS) return false;
    return state === 'ready' || state === until || (state === 'failed' && !isRequired);
  });
}

const recordedOf = ({ recorded }: RunningRollout, { name }: AppService): AppService | undefined =>
  recorded.find((one) => one.name === name);

const newPodsOf = ({ objects }: Rollout, { name, workload }: AppService): Promise<readonly Pod[]> =>
  objects.list<Pod>('Pod', { [SERVICE_LABEL]: name, [REVISION_LABEL]: revisionOf(workload) });

async function start(
  rollout: RunningRollout,
  service: AppService,
  own: TrackedService,
  signal: AbortSignal,
): Promise<void> {
  const { objects, plan } = rollout;
  const before = plan.live.get(idOf(service.workload));
  signal.throwIfAborted();
  const isRerun = before !== undefined && rollout.reruns.has(service.name);
  const isNewJob = before?.kind === 'Job' && (isRerun || hasFailed(before));
  if (before === undefined || isNewJob) await stopForStep(rollout, service, own, signal);
  const ending = [...predecessorsOf(plan.live, service), ...(isNewJob ? [before] : [])];
  for (const workload of ending) await objects.remove(workload);
  // An interrupted deployment, or `down`, may have left pods that are still ending.
  if (ending.length > 0 || (before === undefined && runsAlone(service.workload)))
    await awaitEndedPods(objects, service.workload, signal, isNewJob ? undefined : before);
  // The cause may have been fixed elsewhere, and these pods would wait minutes for their next attempt.
  for (const pod of await newPodsOf(rollout, service)) {
    if (podFailure(pod) !== undefined)
      await objects.remove({ kind: 'Pod', metadata: { name: pod.metadata!.name! } });
  }
  if (isNewJob) return void (await objects.apply(service.workload));
  const containers = withoutStrayVariables(service, plan.live);
  if (containers !== undefined)
    await objects.patch(before!, { spec: { template: { spec: { containers } } } });
  own.check = await prepareReleaseCheck(rollout, service, recordedOf(rollout, service));
  await applyChanged(rollout, [own.check?.gated ?? service.workload]);
  own.isGated = own.check?.gated !== undefined;
  if (isRerun) {
    const annotations = {
      'kubectl.kubernetes.io/restartedAt': new Date(objects.client.clock.wallMs()).toISOString(),
    };
    await objects.patch(before, { spec: { template: { metadata: { annotations } } } });
  }
  // A job has a further CronJob for each further schedule.
  for (const object of [service.workload, ...service.routes]) {
    const hasSteps = rollout.app.services.some(({ precedes }) => precedes === service.name);
    const live = hasSteps
      ? await objects.get(object.kind, object.metadata.name)
      : plan.live.get(idOf(object));
    if (isStopped(live)) await startService(objects, live!, object.spec?.replicas);
  }
}

async function observe(rollout: Rollout, service: AppService, tracked: Tracked): Promise<void> {
  const { name, workload: wanted, dependencies, readyTimeoutMs } = service;
  const [workload, pods] = await Promise.all([
    rollout.objects.get(wanted.kind, wanted.metadata.name),
    newPodsOf(rollout, service),
  ]);
  const own = tracked.get(name)!;
  const nowMs = rollout.objects.client.clock.monotonicMs();
  if (workload === undefined || revisionOf(workload) !== revisionOf(wanted)) {
    // In a spread namespace, this zone may not have mirrored the write yet.
    if (own.milestone === '') return;
    throw refused(`${idOf(wanted)} was changed during the deployment: is someone else deploying?`);
  }
  const areDependenciesReady = dependencies.every(({ name: other }) =>
    ['ready', 'failed'].includes(tracked.get(other)!.progress.state),
  );
  const milestone = `${areDependenciesReady} ${milestoneOf(pods)}`;
  const lost = milestone === own.milestone ? undefined : pods.find(isOnLostMachine);
  if (milestone !== own.milestone) Object.assign(own, { milestone, sinceMs: nowMs });
  const stateAgeMs = nowMs - own.sinceMs;
  const telling = pods.filter(
    (pod) => hasCondition(pod, 'PodReadyToStartContainers') || stateAgeMs > MOUNT_WAIT_MS,
  );
  for (const line of telling.flatMap(pullProgressOf).slice(0, 1)) rollout.objects.client.note(line);
  const arePodsNew = isChanged(rollout.plan, wanted) || rollout.reruns.has(name);
  own.isNewAcrossZones =
    arePodsNew &&
    wanted.kind !== 'Job' &&
    pods.some(({ metadata }) => metadata?.annotations?.[ZONE_ANNOTATION] !== undefined);
  own.progress = assessProgress({
    workload,
    pods,
    stateAgeMs,
    areDependenciesReady,
    readyTimeoutMs,
    arePodsNew,
  });
  await advanceCheck(rollout, service, own, { pods, areDependenciesReady });
  if (lost !== undefined && own.progress.state !== 'ready')
    rollout.terminal.err(
      `Waiting for ${service.key}: machine ${lost.spec!.nodeName} is unreachable.\n`,
    );
}

interface Failure {
  readonly service: AppService;
  readonly reason: string;
  /** If the deployment has not caused it, and has finished all other services: the sentences that say so. */
  readonly earlier?: string;
}

const WAS_DOWN = ' It is unchanged, and was down before. The other services are deployed.';
const WAS_UNCHECKED =
  ' An unfinished deployment has left this version, and the old one is gone, so nothing was rolled back. Deploy a fix, or run `skein compose rollback`. To keep it, set `deploy.update_config.failure_action: continue`.';

/** Whether the service was down before, in a version that has worked, and no other service needs it. */
function hasFailedBefore(rollout: RunningRollout, service: AppService): boolean {
  const { app, plan } = rollout;
  const { name, workload } = service;
  const live = plan.live.get(idOf(workload));
  const isNeeded = app.services.some(({ dependencies }) =>
    dependencies.some((one) => one.name === name),
  );
  if (live === undefined || live.kind === 'Job' || isComplete(live) || isNeeded) return false;
  const recorded = recordedOf(rollout, service);
  return (
    !isChanged(plan, workload) &&
    recorded !== undefined &&
    revisionOf(recorded.workload) === revisionOf(workload)
  );
}

type RolloutState =
  | { readonly type: 'waiting' | 'ready' }
  | { readonly type: 'failed'; readonly failure: Failure }
  /** A start is not repeated after an outage, because a Job could run twice. */
  | { readonly type: 'start-error'; readonly error: unknown };

/** Starts each service once its dependencies allow it. Returns when all are ready, or at the first failure. */
async function runServices(
  rollout: RunningRollout,
  tracked: Tracked,
  signal: AbortSignal,
): Promise<Failure | undefined> {
  const { objects, app, terminal, timeoutMs } = rollout;
  let waiting = app.services;
  let earlier: Failure | undefined;
  const announced = new Set<AppService>();
  const checkGuess = async (service: AppService): Promise<void> => {
    const own = tracked.get(service.name)!;
    const { progress, sinceMs } = own;
    const isOverdue = progress.state === 'failed' && progress.isOverdue === true;
    if (progress.state !== 'started' && !isOverdue) return;
    if (isDisproved(rollout.plan, service) || (isOverdue && isOnlyGuessed(rollout.plan, service))) {
      await giveUpGuess(rollout, service);
      own.progress = { state: 'ready' };
    } else if (
      !announced.has(service) &&
      objects.client.clock.monotonicMs() - sinceMs > QUIET_WAIT_MS
    ) {
      announced.add(service);
      terminal.err(`Waiting for ${service.key}. ${guessRemedy(service)}.\n`);
    }
  };
  const advance = async (): Promise<RolloutState> => {
    for (const service of waiting) {
      if (!tracked.has(service.name)) {
        if (!mayStart(service, tracked, objects.client.clock.monotonicMs())) continue;
        const own: TrackedService = { progress: { state: 'pending' }, milestone: '', sinceMs: 0 };
        tracked.set(service.name, own);
        try {
          await start(rollout, service, own, signal);
        } catch (error) {
          return { type: 'start-error', error };
        }
      }
      await observe(rollout, service, tracked);
      if (service.guess !== undefined) await checkGuess(service);
      const { progress, isUncompared } = tracked.get(service.name)!;
      if (progress.state === 'failed') {
        const reason =
          progress.isOverdue && service.guess
            ? `${progress.reason}. ${guessRemedy(service)}`
            : progress.reason;
        if (isOptional(app, service.name))
          terminal.err(
            warningLine('optional-service', `going on without ${service.key}: ${reason}.`),
          );
        else if (isUncompared === true) earlier ??= { service, reason, earlier: WAS_UNCHECKED };
        else if (hasFailedBefore(rollout, service))
          earlier ??= { service, reason, earlier: WAS_DOWN };
        else return { type: 'failed', failure: { service, reason } };
      }
      if (progress.state === 'failed' || progress.state === 'ready')
        waiting = waiting.filter((other) => other !== service);
    }
    return { type: waiting.length === 0 ? 'ready' : 'waiting' };
  };
  try {
    const state = await waitFor(objects.client, signal, advance, {
      until: ({ type }) => type !== 'waiting',
      beforePause: objects.forget,
      // The peer may take longer to restart than a request waits. The signal bounds the wait.
      expectsRestarts: true,
    });
    if (state.type === 'start-error') throw state.error;
    return state.type === 'failed' ? state.failure : earlier;
  } catch (error) {
    if (terminal.interrupted.aborted)
      throw refused(
        'Interrupted. Any service that was changed goes on rolling out; deploy again to finish.',
      );
    if (!signal.aborted) throw error;
    const guessed = waiting.filter(
      (one) =>
        isOnlyGuessed(rollout.plan, one) && tracked.get(one.name)?.progress.state === 'started',
    );
    if (guessed.length === waiting.length) {
      for (const one of guessed) await giveUpGuess(rollout, one);
      return earlier;
    }
    const service = waiting.find((one) => !guessed.includes(one))!;
    const late = `after ${timeoutMs / 1_000} s (--timeout)`;
    const isRunningTask =
      service.workload.kind === 'Job' && tracked.get(service.name)?.progress.state === 'started';
    const reason = isRunningTask
      ? `it has not exited ${late}. If it is meant to keep running, set x-skein.job: false`
      : `it is not ready ${late}`;
    const wereDown = waiting.every((one) => hasFailedBefore(rollout, one));
    return { service, reason, ...(wereDown && { earlier: WAS_DOWN }) };
  }
}

/** Pulls images, and creates volumes. No running service is touched. */
async function prepare(rollout: Rollout, signal: AbortSignal): Promise<void> {
  const { objects, app, plan, terminal, timeoutMs } = rollout;
  try {
    await checkPlacement(objects, app, plan, signal);
    await pullImages(objects, app, plan, signal);
    await applyChanged(rollout, app.claims);
    for (const warning of await prepareVolumes(objects, app, plan, signal, terminal))
      terminal.err(warningLine('volume-content', warning));
  } catch (error) {
    if (terminal.interrupted.aborted) throw refused('Interrupted. No service was changed.');
    if (!signal.aborted) throw error;
    throw refused(
      `The images and volumes are not ready after ${timeoutMs / 1_000} s (--timeout). No service was changed.`,
    );
  }
}

async function replaceServices(
  rollout: RunningRollout,
  tracked: Tracked,
  signal: AbortSignal,
): Promise<void> {
  const { app, terminal } = rollout;
  // Every name resolves before the first pod starts.
  await applyChanged(
    rollout,
    app.services.flatMap(({ prerequisites }) => prerequisites),
  );
  const tightening = tighteningRoutes(app, rollout.plan);
  await applyChanged(rollout, tightening);
  for (const { from, to } of handoversOf(rollout.plan.live, app)) {
    await endWorkload(rollout.objects, from, signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
      throw refused(
        `${serviceNameOf(from)} has not stopped yet, so ${to.key} was not started. Deploy again when \`skein get pods -n ${app.namespace}\` no longer lists its pods.`,
      );
    });
  }
  const failure = await runServices(rollout, tracked, signal);
  if (failure === undefined || failure.earlier !== undefined)
    await applyChanged(
      rollout,
      routesInSafeOrder(app).filter((route) => !tightening.includes(route)),
    );
  if (failure === undefined) return;
  const { service, reason, earlier } = failure;
  terminal.err(await diagnosisOf(rollout, service));
  const outcome = earlier ?? (await handleFailure(rollout, tracked, service));
  const urls = earlier === undefined ? tightening.flatMap(urlsOfIngress) : [];
  const kept = urls.length === 0 ? '' : ` The new protection of ${urls.join(', ')} stays.`;
  throw refused(`${service.key} failed: ${reason}.${outcome}${kept}`);
}

/** Whether requests may have to wait for a service, or may be cut off. */
const replacesPods = ({ app, plan, reruns }: Rollout): boolean =>
  app.services.some(
    ({ name, workload }) =>
      plan.live.has(idOf(workload)) && (isChanged(plan, workload) || reruns.has(name)),
  );

/**
 * Returns what the checks of new versions have found, by the key of the service. Throws if a service fails, after
 * printing its diagnosis and rolling back.
 */
export async function rollOut(rollout: Rollout): Promise<Readonly<Record<string, string>>> {
  const { objects, app, terminal, timeoutMs } = rollout;
  const { client } = objects;
  // Each phase has the whole timeout: the copy of a large folder must not use up the services' time.
  await withDeadline(client, terminal.interrupted, timeoutMs, (signal) => prepare(rollout, signal));
  const recorded = (await readVersions(objects)).at(-1)?.services ?? [];
  const tracked: Tracked = new Map();
  const monitorMs = app.services.reduce((sum, { update }) => sum + (update?.monitorMs ?? 0), 0);
  const replace = async (): Promise<void> => {
    try {
      await withDeadline(client, terminal.interrupted, timeoutMs + monitorMs, (signal) =>
        replaceServices({ ...rollout, recorded }, tracked, signal),
      );
    } finally {
      await openGates(rollout, tracked);
      await resumeStopped(rollout, tracked);
    }
    if (replacesPods(rollout)) await awaitOldRequests(rollout);
  };
  await (replacesPods(rollout)
    ? reportingHeldRequests({ client, terminal }, app.namespace, replace)
    : replace());
  return Object.fromEntries(
    app.services.flatMap(({ key, name }) => {
      const checked = tracked.get(name)?.checked;
      return checked === undefined ? [] : [[key, checked]];
    }),
  );
}
