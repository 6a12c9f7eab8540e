// Deploys a Compose project, or shows what a deployment would do.
//
//   lock --> pull and build --> translate with the images --> deployment.ts

import { storeNameKey } from './name-key.ts';
import { confirmRemoval } from './checks.ts';
import { carryOut, showPlan, type PlanRequest, ensureNamespace } from './deployment.ts';
import { architecturesOf, builtServices } from './images.ts';
import { forgetBuilds, readKnownImages } from './known-images.ts';
import {
  prepareImages,
  pulledServices,
  recordedImages,
  type ImageOptions,
} from './project-images.ts';
import { withProjectLock } from './project-lock.ts';
import type { ProjectObjects, ProjectContext } from './project-objects.ts';
import { claimsAmong } from './removal.ts';
import { printSummary, type ServiceResult } from './summary.ts';
import { commitOf } from './version-text.ts';
import { readVersions } from './versions.ts';
import { confirmEmptyVolumes, replacedVolumes, replacementText } from './volume-changes.ts';
import type { ComposeProject } from '../project.ts';
import type { Application, KubeObject } from '../translate/context.ts';
import { manifestsOf } from '../translate/translate.ts';
import { isForbidden, refused } from '../../shell/failure.ts';
import { confirmErasure, warnOfErasure } from '../../objects/erasure-warning.ts';
import { printSpread, spreadNamespace } from '../../zones/spreading.ts';
import { type PullOptions, withResolution } from './pulling.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { checked, clusterTranslator, draftOf, translatorFor } from './translation.ts';
import type { Session } from '../../client/session.ts';
import { finishProtection, prepareProtection } from './protection.ts';
import { confirmRestarts, doubtfulRestarts, restartText } from './doubtful-restarts.ts';
import { describeStep, summaryOf } from './plan.ts';
import { warningLine } from '../../shell/warnings.ts';
import { changeVariables, checkVariables, originOf } from '../variables/project-variables.ts';

export interface DeployOptions extends PullOptions, Pick<ImageOptions, 'prefersBuild'> {
  /** The keys of the services that the user has named. A one-shot service among them runs again. */
  readonly named: readonly string[];
  /** Also restarts unchanged services: the named ones, or else all. */
  readonly recreates: boolean;
  readonly deletesVolumes: boolean;
  /** Removes the services that the file no longer has, without asking. */
  readonly removesOrphans: boolean;
  /** Lets a new volume take the place of one with data, without asking. */
  readonly allowsEmptyVolumes: boolean;
}

export interface DeployResult {
  readonly project: string;
  readonly namespace: string;
  /** The number in `compose history`. */
  readonly version: number | undefined;
  readonly commit: string | undefined;
  /** The steps of the plan. */
  readonly changes: readonly string[];
  readonly services: readonly ServiceResult[];
  /** By service: how its new version was checked. */
  readonly checks: Readonly<Record<string, string>>;
  readonly warnings: readonly string[];
}

const recreatedBy = ({ recreates, named, project }: DeployOptions): readonly string[] =>
  Object.keys(project.model.services).filter(
    (key) => recreates && (named.length === 0 || named.includes(key)),
  );

export async function spreadProject(
  { objects, terminal }: ProjectContext,
  app: Application,
): Promise<void> {
  if (app.zones.length === 0) return;
  const placement = await objects.get('Placement', 'placement');
  if (String(placement?.spec?.zones) === String(app.zones)) return;
  const { client } = objects;
  objects.forget();
  await spreadNamespace({ client, terminal }, { namespace: app.namespace, zones: app.zones })
    .then((outcome) => printSpread(terminal, outcome))
    .catch((error: unknown) => {
      if (!isForbidden(error)) throw error;
      throw refused(
        `You may not spread namespace ${app.namespace}, as x-skein.zones asks. An administrator can: skein spread ${app.namespace} --over ${app.zones.join()}`,
      );
    });
}

function planRequestOf(
  { named, recreates, deletesVolumes }: DeployOptions,
  { services }: Application,
): PlanRequest {
  const forced = services.filter(({ key, workload }) =>
    named.includes(key) ? recreates || workload.kind === 'Job' : recreates && named.length === 0,
  );
  return { deletesVolumes, forced: forced.map(({ key }) => key) };
}

/** Needs no cluster. If `connect` reaches one, services with `build` get the images that they run there. */
export async function projectManifests(
  terminal: Terminal,
  project: ComposeProject,
  namespace: string,
  connect: () => Promise<ProjectObjects>,
): Promise<readonly KubeObject[]> {
  draftOf(terminal, project, namespace);
  const built = builtServices(project);
  const recorded =
    built.length === 0
      ? undefined
      : await connect()
          .then((objects) => recordedImages(objects, project, true))
          .catch(() => undefined);
  const pulled = pulledServices(project);
  const images = new Map([...(recorded?.images ?? [])].filter(([key]) => !pulled.includes(key)));
  const objects = manifestsOf(checked(terminal, translatorFor(namespace)({ project, images })));
  if (built.length > 0)
    terminal.err(
      `A dry run builds nothing. To use these manifests elsewhere, push the images of: ${built.join(', ')}.\n`,
    );
  return objects;
}

/** Prints the plan, and builds and changes nothing. */
export async function previewDeployment(
  { objects, terminal }: ProjectContext,
  options: DeployOptions,
): Promise<void> {
  await checkVariables({ objects, terminal }, options.project, { isPreview: true });
  const { project, images } = await recordedImages(objects, options.project, options.prefersBuild);
  const translate = await clusterTranslator({ objects, terminal }, project, recreatedBy(options));
  const app = checked(terminal, translate({ project, images }));
  const request = planRequestOf(options, app);
  const { plan, reruns } = await showPlan(objects, app, { ...request, isPreview: true }, terminal);
  for (const restart of doubtfulRestarts(app, { ...request, plan, reruns }))
    terminal.err(warningLine('dry-run', restartText(restart)));
  await warnOfErasure({ ...objects, terminal }, claimsAmong(objects, plan.obsolete));
  for (const replaced of replacedVolumes(app, plan))
    terminal.err(warningLine('dry-run', replacementText(replaced)));
  const built = builtServices(project);
  const unknown = pulledServices(project).filter((key) => !images.has(key));
  if (built.length > 0)
    terminal.err(
      `A dry run builds nothing, so it shows no change to the source of: ${built.join(', ')}.\n`,
    );
  if (unknown.length > 0)
    terminal.err(
      `A dry run pulls nothing, so it does not know the digest and the volumes of the image of: ${unknown.join(', ')}.\n`,
    );
}

export async function deployProject(
  session: Session,
  { objects: unlocked, terminal }: ProjectContext,
  options: DeployOptions,
  getBuilder: ImageOptions['getBuilder'],
): Promise<DeployResult> {
  const { project, draft, prefersBuild, timeoutMs } = options;
  const [commit] = await Promise.all([
    commitOf(project.directory),
    ensureNamespace(unlocked, draft),
  ]);
  // The lock covers the upload, because the end of another deployment unloads the images that nothing uses yet.
  return withProjectLock(unlocked, terminal, async ({ objects, origin, setOrigin }) => {
    objects.prefetch();
    const [variables, translate, architectures] = await Promise.all([
      checkVariables({ objects, terminal }, project, { isPreview: false }),
      clusterTranslator({ objects, terminal }, project, recreatedBy(options), storeNameKey),
      architecturesOf(objects, draft.zones.length > 0),
    ]);
    const resolved = await withResolution(
      { objects, terminal },
      { ...options, architectures },
      (resolution) => prepareImages(resolution, { prefersBuild, getBuilder, translate }),
    );
    const app = checked(terminal, translate(resolved));
    await spreadProject({ objects, terminal }, app);
    await prepareProtection({ objects, terminal }, app);
    const request = planRequestOf(options, app);
    const { plan, reruns, steps } = await showPlan(objects, app, request, terminal);
    const { directory } = project;
    if (!options.removesOrphans) await confirmRemoval(plan, app, { origin, directory }, terminal);
    if (!options.allowsEmptyVolumes)
      await confirmEmptyVolumes(replacedVolumes(app, plan), terminal);
    await confirmRestarts(doubtfulRestarts(app, { ...request, plan, reruns }), terminal);
    await confirmErasure({ ...objects, terminal }, claimsAmong(objects, plan.obsolete));
    const rollout = { objects, app, plan, reruns, terminal, timeoutMs };
    // A deployment from another folder that fails has replaced nothing, so a second attempt is checked again.
    setOrigin(origin ?? directory);
    await changeVariables(objects, variables, originOf(project));
    await forgetBuilds(
      objects,
      app.services.map(({ key }) => key),
    );
    const checks = await carryOut(rollout, await readKnownImages(objects), {
      summary: summaryOf(steps),
      commit,
    });
    setOrigin(directory);
    const services = await printSummary(rollout);
    await finishProtection(session, { objects, terminal }, app, timeoutMs);
    const version = (await readVersions(objects)).at(-1)?.number;
    return {
      project: app.project,
      namespace: app.namespace,
      version,
      commit,
      changes: steps.map(describeStep),
      services,
      checks,
      warnings: app.warnings,
    };
  });
}
