// Rolls out the services of a Compose project in the order of `depends_on`, and rolls them back if one fails.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { listFindings } from '../../client/findings.ts';
import { findingText } from '../../output/finding-text.ts';
import { refused } from '../../shell/failure.ts';
import type { Application, AppService, KubeObject } from '../translate/context.ts';
import { REVISION_LABEL, SERVICE_LABEL } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import { revisionOf, templateOf, writesData } from '../translate/workload.ts';
import { pullImages } from './image-pulls.ts';
import { checkPlacement } from './placement-check.ts';
import { isChanged, isUpload, serviceNameOf, type Plan } from './plan.ts';
import {
  hasFailed,
  isComplete,
  isOnLostMachine,
  milestoneOf,
  podFailure,
  assessProgress,
} from './progress.ts';
import type { Progress } from './progress.ts';
import { lastAppliedOf, type ProjectContext } from './project-objects.ts';
import { isStopped, startService } from './stopping.ts';
import { prepareVolumes } from './volume-content.ts';
import {
  awaitEndedPods,
  endWorkload,
  handoversOf,
  predecessorsOf,
  runsAlone,
} from './volume-handover.ts';
import { cleanUp, waitFor, withDeadline } from '../../client/waiting.ts';
import { waitOptionally } from './optional-wait.ts';

const ROLLBACK_TIMEOUT_MS = 60_000;

export interface Rollout extends ProjectContext {
  readonly app: Application;
  readonly plan: Plan;
  /** The names of the services that run again although they are unchanged. */
  readonly reruns: ReadonlySet<string>;
  readonly timeoutMs: number;
}

/** The services whose workloads are applied, by name. */
type Tracked = Map<string, { progress: Progress; milestone: string; sinceMs: number }>;

async function applyChanged({ objects, plan }: Rollout, all: readonly KubeObject[]): Promise<void> {
  for (const object of all) if (isChanged(plan, object)) await objects.apply(object);
}

function mayStart({ dependencies }: AppService, tracked: Tracked): boolean {
  return dependencies.every(({ name, until, isRequired }) => {
    const state = tracked.get(name)?.progress.state;
    return state === 'ready' || state === until || (state === 'failed' && !isRequired);
  });
}

const newPodsOf = ({ objects }: Rollout, { name, workload }: AppService): Promise<readonly Pod[]> =>
  objects.list<Pod>('Pod', { [SERVICE_LABEL]: name, [REVISION_LABEL]: revisionOf(workload) });

async function start(rollout: Rollout, service: AppService, signal: AbortSignal): Promise<void> {
  const { objects, plan } = rollout;
  const before = plan.live.get(idOf(service.workload));
  signal.throwIfAborted();
  const isRerun = before !== undefined && rollout.reruns.has(service.name);
  const isNewJob = before?.kind === 'Job' && (isRerun || hasFailed(before));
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
  await applyChanged(rollout, [service.workload]);
  if (isRerun) {
    const annotations = {
      'kubectl.kubernetes.io/restartedAt': new Date(objects.client.clock.wallMs()).toISOString(),
    };
    await objects.patch(before, { spec: { template: { metadata: { annotations } } } });
  }
  if (isStopped(before)) await startService(objects, before!, service.workload.spec?.replicas);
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
  own.progress = assessProgress({
    workload,
    pods,
    stateAgeMs,
    areDependenciesReady,
    readyTimeoutMs,
  });
  if (lost !== undefined && own.progress.state !== 'ready')
    rollout.terminal.err(
      `Waiting for ${service.key}: machine ${lost.spec!.nodeName} is unreachable.\n`,
    );
}

/** Compose carries on without a service that others depend on only with `required: false`. */
function isOptional({ services }: Application, name: string): boolean {
  const uses = services.flatMap(({ dependencies }) =>
    dependencies.filter((one) => one.name === name),
  );
  return uses.length > 0 && uses.every(({ isRequired }) => !isRequired);
}

interface Failure {
  readonly service: AppService;
  readonly reason: string;
}

type RolloutState =
  | { readonly type: 'waiting' | 'ready' }
  | { readonly type: 'failed'; readonly failure: Failure }
  /** A start is not repeated after an outage, because a Job could run twice. */
  | { readonly type: 'start-error'; readonly error: unknown };

/** Starts each service once its dependencies allow it. Returns when all are ready, or at the first failure. */
async function runServices(
  rollout: Rollout,
  tracked: Tracked,
  signal: AbortSignal,
): Promise<Failure | undefined> {
  const { objects, app, terminal, timeoutMs } = rollout;
  let waiting = app.services;
  const advance = async (): Promise<RolloutState> => {
    for (const service of waiting) {
      if (!tracked.has(service.name)) {
        if (!mayStart(service, tracked)) continue;
        tracked.set(service.name, { progress: { state: 'pending' }, milestone: '', sinceMs: 0 });
        try {
          await start(rollout, service, signal);
        } catch (error) {
          return { type: 'start-error', error };
        }
      }
      await observe(rollout, service, tracked);
      const { progress } = tracked.get(service.name)!;
      if (progress.state === 'failed') {
        const { reason } = progress;
        if (!isOptional(app, service.name)) return { type: 'failed', failure: { service, reason } };
        terminal.err(`Warning: going on without ${service.key}: ${reason}.\n`);
      }
      if (progress.state === 'failed' || progress.state === 'ready')
        waiting = waiting.filter((other) => other !== service);
    }
    return { type: waiting.length === 0 ? 'ready' : 'waiting' };
  };
  try {
    const state = await waitFor(objects.client, signal, advance, {
      until: ({ type }) => type !== 'waiting',
      // The peer may take longer to restart than a request waits. The signal bounds the wait.
      expectsRestarts: true,
    });
    if (state.type === 'start-error') throw state.error;
    return state.type === 'failed' ? state.failure : undefined;
  } catch (error) {
    if (terminal.interrupted.aborted)
      throw refused(
        'Interrupted. Any service that was changed goes on rolling out; deploy again to finish.',
      );
    if (!signal.aborted) throw error;
    const service = waiting[0]!;
    const late = `after ${timeoutMs / 1_000} s (--timeout)`;
    const isRunningTask =
      service.workload.kind === 'Job' && tracked.get(service.name)?.progress.state === 'started';
    const reason = isRunningTask
      ? `it has not exited ${late}. If it is meant to keep running, set x-skein.job: false`
      : `it is not ready ${late}`;
    return { service, reason };
  }
}

/** The diagnoser's findings, which must be read while the failed pods exist. */
async function diagnosisOf({ objects }: Rollout, { workload }: AppService): Promise<string> {
  const query = { about: idOf(workload), starting: 'true' };
  const findings = await listFindings(objects.client, objects.namespace, query).catch(() => []);
  return findings
    .map(({ metadata, status }) => {
      // The next deployment would undo a change to the objects, and the rollback renumbers their revisions.
      const remedies = status.remedies.filter(
        ({ edit, request }) => edit === undefined && request?.method !== 'PATCH',
      );
      return findingText(
        { metadata, status: { ...status, remedies } },
        objects.client.clock.wallMs(),
      );
    })
    .join('');
}

type Restored = Pick<AppService, 'key' | 'workload'>;

/**
 * Restores what ran before, and returns the restored services. A service that has become ready with a volume stays,
 * because the old version may not read what the new one wrote.
 */
async function rollBack(rollout: Rollout, tracked: Tracked): Promise<readonly Restored[]> {
  const { objects, app, plan } = rollout;
  const restored: Restored[] = [];
  const successions = app.services
    .filter(({ name }) => tracked.has(name))
    .flatMap((to) => predecessorsOf(plan.live, to).map((from) => ({ from, to })));
  const all = [...handoversOf(plan.live, app), ...successions];
  // A Job that was ended does not run again, so its successor stays.
  const handovers = all.filter(({ from }) => from.kind !== 'Job');
  const successorsOfJobs = all
    .filter(({ to }) => !handovers.some((one) => one.to === to))
    .map(({ to }) => idOf(to.workload));
  // A volume goes back only after its new writer has ended.
  const final = new Set<string>(successorsOfJobs);
  for (const { from, to } of handovers.filter((one) => tracked.has(one.to.name))) {
    if (tracked.get(to.name)!.progress.state === 'ready') final.add(idOf(from));
    else {
      const end = (deadline: AbortSignal): Promise<void> =>
        endWorkload(objects, to.workload, deadline);
      await cleanUp(objects.client, end, ROLLBACK_TIMEOUT_MS).catch(() => final.add(idOf(from)));
    }
  }
  for (const service of app.services.toReversed()) {
    const { name, workload, prerequisites } = service;
    const state = tracked.get(name)?.progress.state;
    if ((state === 'ready' && writesData(workload)) || final.has(idOf(workload))) continue;
    const changed = [...prerequisites, ...(state === undefined ? [] : [workload])].filter(
      (object) => isChanged(plan, object) && !isUpload(object) && object.kind !== 'Job',
    );
    const isNew = ![...plan.live.values()].some((object) => serviceNameOf(object) === name);
    for (const object of isNew ? [] : changed) {
      const live = plan.live.get(idOf(object));
      const applied = live && lastAppliedOf(live);
      if (live === undefined) await objects.remove(object);
      if (live === undefined || applied === undefined) continue;
      // After `skein rollout undo`, the running template is not the one that was applied last.
      const template = object === workload ? { template: templateOf(live) } : {};
      await objects.apply({ ...applied, spec: { ...applied.spec, ...template } });
      if (object === workload) restored.unshift(service);
    }
  }
  for (const from of new Set(handovers.map((one) => one.from))) {
    const applied = lastAppliedOf(from);
    const isRestored = restored.some(({ workload }) => idOf(workload) === idOf(from));
    if (applied === undefined || isRestored || final.has(idOf(from))) continue;
    await objects.apply(applied);
    restored.push({ key: serviceNameOf(from), workload: applied });
  }
  return restored;
}

/** Waits until the restored services are ready, and says how that ended. */
async function rollbackText(rollout: Rollout, restored: readonly Restored[]): Promise<string> {
  if (restored.length === 0) return '';
  const { objects } = rollout;
  const { clock } = objects.client;
  const endMs = clock.monotonicMs() + ROLLBACK_TIMEOUT_MS;
  const keys = restored.map(({ key }) => key).join(', ');
  for (const { key, workload } of restored) {
    const read = async (): Promise<KubeObject> =>
      (await objects.get(workload.kind, workload.metadata.name)) ?? workload;
    const timeoutMs = endMs - clock.monotonicMs();
    if (!isComplete(await waitOptionally(rollout, read, { until: isComplete, timeoutMs })))
      return ` Rolled back ${keys}, but ${key} is not ready yet: \`skein why\` says why.`;
  }
  return ` Rolled back to the previous version: ${keys}.`;
}

/** Pulls images, and creates volumes. No running service is touched. */
async function prepare(rollout: Rollout, signal: AbortSignal): Promise<void> {
  const { objects, app, plan, terminal, timeoutMs } = rollout;
  try {
    await checkPlacement(objects, app, plan, signal);
    await pullImages(objects, app, plan, signal);
    await applyChanged(rollout, app.claims);
    for (const warning of await prepareVolumes(objects, app, plan, signal, terminal))
      terminal.err(`Warning: ${warning}\n`);
  } catch (error) {
    if (terminal.interrupted.aborted) throw refused('Interrupted. No service was changed.');
    if (!signal.aborted) throw error;
    throw refused(
      `The images and volumes are not ready after ${timeoutMs / 1_000} s (--timeout). No service was changed.`,
    );
  }
}

async function replaceServices(rollout: Rollout, signal: AbortSignal): Promise<void> {
  const { app, terminal } = rollout;
  // Every name resolves before the first pod starts.
  await applyChanged(
    rollout,
    app.services.flatMap(({ prerequisites }) => prerequisites),
  );
  for (const { from, to } of handoversOf(rollout.plan.live, app)) {
    await endWorkload(rollout.objects, from, signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
      throw refused(
        `${serviceNameOf(from)} has not stopped yet, so ${to.key} was not started. Deploy again when \`skein get pods -n ${app.namespace}\` no longer lists its pods.`,
      );
    });
  }
  const tracked: Tracked = new Map();
  const failure = await runServices(rollout, tracked, signal);
  if (failure === undefined)
    return applyChanged(
      rollout,
      app.services.flatMap(({ routes }) => routes),
    );
  const { service, reason } = failure;
  terminal.err(await diagnosisOf(rollout, service));
  const outcome = await rollbackText(rollout, await rollBack(rollout, tracked));
  throw refused(`${service.key} failed: ${reason}.${outcome}`);
}

/** Throws if a service fails, after printing its diagnosis and rolling back. */
export async function rollOut(rollout: Rollout): Promise<void> {
  const { objects, terminal, timeoutMs } = rollout;
  // Each phase has the whole timeout: the copy of a large folder must not use up the services' time.
  for (const phase of [prepare, replaceServices])
    await withDeadline(objects.client, terminal.interrupted, timeoutMs, (signal) =>
      phase(rollout, signal),
    );
}
