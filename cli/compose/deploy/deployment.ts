// The steps from a translated project to running services, which a deployment and a rollback share.
//
//   plan --> check --> pull --> roll out --> record the version --> remove what is obsolete --> URLs

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { asFailure, isForbidden, alreadyExists } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { Application } from '../translate/context.ts';
import { checkHosts, checkRestrictions } from './checks.ts';
import { checkExternals } from './external-check.ts';
import type { KnownImages } from './known-images.ts';
import {
  claimText,
  isChanged,
  planDeployment,
  planSteps,
  planText,
  type Plan,
  type PlanStep,
  serviceNameOf,
} from './plan.ts';
import { checkPorts } from './port-check.ts';
import type { ProjectObjects } from './project-objects.ts';
import { removeObsolete } from './removal.ts';
import { rerunServices } from './reruns.ts';
import { rollOut } from './rollout.ts';
import type { Rollout } from './rollout-state.ts';
import { recordVersion, type VersionOrigin } from './versions.ts';
import { warnOfSwitchedVolumes } from './volume-changes.ts';
import { manifestsOf, objectsOfService } from '../translate/translate.ts';
import { readClusterRoutes } from './cluster-routes.ts';
import { recordInputs } from './service-inputs.ts';
import { warningLine } from '../../shell/warnings.ts';
import { stopInOrder } from './ordered-stop.ts';

/** A user whose role is bound in the namespace may not read the Namespace itself. */
export const hasNamespace = (objects: ProjectObjects): Promise<boolean> =>
  objects.get('Namespace', objects.namespace).then(
    (found) => found !== undefined,
    (error: unknown) => (isForbidden(error) ? true : Promise.reject(error as Error)),
  );

export async function ensureNamespace(objects: ProjectObjects, app: Application): Promise<void> {
  if (await hasNamespace(objects)) return;
  await objects.create(manifestsOf(app)[0]!).catch((error: unknown) => {
    if (!alreadyExists(error)) throw error;
  });
}

export interface PlanRequest {
  readonly deletesVolumes: boolean;
  /** The keys of the services that run again even if they are unchanged. */
  readonly forced: readonly string[];
  /** Nothing is asked or changed. */
  readonly isPreview?: true;
  readonly isRollback?: true;
}

export interface ShownPlan {
  readonly plan: Plan;
  readonly reruns: ReadonlySet<string>;
  readonly steps: readonly PlanStep[];
}

/** Plans the deployment, prints the plan, and throws if a host or a port is taken, or something external is missing. */
export async function showPlan(
  objects: ProjectObjects,
  app: Application,
  { deletesVolumes, forced, isPreview, isRollback }: PlanRequest,
  terminal: Terminal,
): Promise<ShownPlan> {
  objects.prefetch();
  const [plan, routes] = await Promise.all([
    hasNamespace(objects).then((exists) =>
      planDeployment(objects, app, {
        deletesVolumes,
        hasNamespace: exists,
        terminal: isPreview ? undefined : terminal,
      }),
    ),
    readClusterRoutes(objects, app),
  ]);
  const reruns = rerunServices(app, plan, await objects.list<Pod>('Pod'), forced);
  const steps = planSteps(plan, app, reruns);
  terminal.out(planText(steps) || 'no changes\n');
  for (const claim of plan.retainedClaims)
    terminal.err(
      `The file no longer has ${claimText(claim)}. It stays until you deploy with --delete-volumes.\n`,
    );
  warnOfSwitchedVolumes(app, plan, terminal);
  checkRestrictions(plan, app, terminal, isRollback);
  checkHosts(routes, app);
  checkPorts(routes, app, plan);
  await checkExternals(objects, app, plan);
  return { plan, reruns, steps };
}

/**
 * In a spread namespace, a former home zone may still replay a `compose down` that it accepted while it was cut off.
 * The home zone refuses that for the objects that a user has written since, also without a change.
 */
async function confirmUnchanged({ objects, app, plan }: Rollout): Promise<void> {
  const wanted = [...app.claims, ...app.services.flatMap(objectsOfService)];
  const unchanged = wanted.filter((object) => !isChanged(plan, object));
  if (unchanged.length === 0) return;
  const placement = await objects.get('Placement', 'placement').catch((error: unknown) => {
    if (!isForbidden(error)) throw error;
  });
  if (placement !== undefined) for (const object of unchanged) await objects.patch(object, {});
}

/** Returns and throws as `rollOut` does. `origin` describes the version in the project's history. */
export async function carryOut(
  rollout: Rollout,
  images: KnownImages,
  origin: VersionOrigin,
): Promise<Readonly<Record<string, string>>> {
  const { objects, app, plan, terminal } = rollout;
  await confirmUnchanged(rollout);
  const checks = await rollOut(rollout);
  objects.prefetch();
  // A quota may allow no further ConfigMap or Secret.
  await recordVersion(objects, app, images, origin).catch((error: unknown) => {
    terminal.err(
      warningLine(
        'not-recorded',
        `this version is missing from \`skein compose history\`: ${asFailure(error).message}`,
      ),
    );
  });
  await recordInputs(objects, app.services).catch((error: unknown) => {
    terminal.err(
      warningLine(
        'not-recorded',
        `the next release of Skein may restart these services, because their inputs were not recorded: ${asFailure(error).message}`,
      ),
    );
  });
  const remaining = [...app.services.map(({ name }) => name), ...app.inactiveServices];
  await stopInOrder(
    rollout,
    plan.obsolete.filter((object) => !remaining.includes(serviceNameOf(object))),
  );
  await removeObsolete(objects, plan.obsolete, remaining);
  return checks;
}
