// Returns the services of a failed deployment to what ran before, unless `failure_action` says otherwise.

import type { AppService, KubeObject } from '../translate/context.ts';
import { idOf } from '../translate/translate.ts';
import { revisionOf, templateOf } from '../translate/pod-template.ts';
import { isChanged, isUpload, serviceNameOf } from './plan.ts';
import { hasRolledOut, isComplete } from './progress.ts';
import { lastAppliedOf } from './project-objects.ts';
import { endWorkload, handoversOf, predecessorsOf } from './volume-handover.ts';
import { cleanUp } from '../../client/waiting.ts';
import { waitOptionally } from './optional-wait.ts';
import { pausedWorkload } from './release-gate.ts';
import type { Rollout, RunningRollout, Tracked } from './rollout-state.ts';
import { ownsData } from './own-data.ts';
import { listFindings } from '../../client/findings.ts';
import { findingText } from '../../output/finding-text.ts';

const ROLLBACK_TIMEOUT_MS = 60_000;

type Restored = Pick<AppService, 'key' | 'workload'>;

/**
 * The service in the project's last version, if an unfinished deployment has changed it since. Its live objects are
 * then no state to return to.
 */
function lastGood(
  { app, plan, recorded }: RunningRollout,
  { name, workload }: AppService,
): AppService | undefined {
  const good = recorded.find(
    (service) => service.name === name && idOf(service.workload) === idOf(workload),
  );
  const live = plan.live.get(idOf(workload));
  const applied = live && lastAppliedOf(live);
  if (good === undefined || live === undefined || applied === undefined || workload.kind === 'Job')
    return undefined;
  if (revisionOf(applied) === revisionOf(good.workload)) return undefined;
  return ownsData(live, app) && hasRolledOut(live) ? undefined : good;
}

/**
 * A service that has served with data of its own stays, because the old version may not read what the new one wrote. So
 * does one that runs without answering, as it may be converting its data.
 */
function keepsNewVersion(
  { app }: Rollout,
  { name, workload }: AppService,
  tracked: Tracked,
): boolean {
  const { progress, hasServed = false } = tracked.get(name) ?? {};
  const isSilent = progress?.state === 'failed' && progress.isSilent === true;
  return (progress?.state === 'ready' || hasServed || isSilent) && ownsData(workload, app);
}

/** Restores what ran before, and returns the restored services. */
async function rollBack(rollout: RunningRollout, tracked: Tracked): Promise<readonly Restored[]> {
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
    const own = tracked.get(name);
    const state = own?.progress.state;
    if (keepsNewVersion(rollout, service, tracked) || final.has(idOf(workload))) continue;
    if (own !== undefined) own.isGated = false;
    const good = lastGood(rollout, service);
    if (good !== undefined) {
      for (const object of [...good.prerequisites.filter((one) => !isUpload(one)), good.workload])
        await objects.apply(object);
      restored.unshift(good);
      continue;
    }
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
      const template =
        object === workload && object.kind !== 'CronJob' ? { template: templateOf(live) } : {};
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

/** Does what the failed service's `failure_action` asks for, and returns the sentences that say so. */
export async function handleFailure(
  rollout: RunningRollout,
  tracked: Tracked,
  service: AppService,
): Promise<string> {
  const { failureAction = 'rollback' } = service.update ?? {};
  const next = 'Deploy a fix, or run `skein compose rollback`.';
  if (failureAction === 'rollback') {
    const { app, plan } = rollout;
    const staying = app.services
      .filter((one) => keepsNewVersion(rollout, one, tracked))
      .filter(({ workload }) => workload.kind !== 'Job' && plan.live.has(idOf(workload)))
      .filter((one) => one === service || isChanged(plan, one.workload));
    const stays =
      staying.length === 0
        ? ''
        : ` The new version of ${staying.map(({ key }) => key).join(', ')} stays, because the old one may not read its volume. ${next}`;
    return (await rollbackText(rollout, await rollBack(rollout, tracked))) + stays;
  }
  const own = tracked.get(service.name);
  if (failureAction === 'pause' && own !== undefined && service.workload.kind !== 'Job') {
    await rollout.objects.apply(pausedWorkload(service.workload));
    own.isGated = false;
  }
  return ` Nothing was rolled back, because of \`failure_action: ${failureAction}\`. ${next}`;
}

/** The diagnoser's findings, which must be read while the failed pods exist. */
export async function diagnosisOf({ objects }: Rollout, { workload }: AppService): Promise<string> {
  const query = { about: idOf(workload), starting: 'true' };
  const findings = await listFindings(objects.client, objects.namespace, query).catch(() => []);
  // The failures of a Service's requests are in the result of the check, and may be those of an earlier fault.
  return findings
    .filter(({ status }) => status.subject.kind !== 'Service')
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
