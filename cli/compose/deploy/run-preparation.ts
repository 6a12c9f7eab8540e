// Gives `compose run` what its service lacks, as before the first deployment: an image, volumes and dependencies.
// It changes nothing that is deployed.

import { storeNameKey } from './name-key.ts';
import { refused } from '../../shell/failure.ts';
import { withDeadline } from '../../client/waiting.ts';
import type { ComposeProject } from '../project.ts';
import type { Application, AppService, KubeObject } from '../translate/context.ts';
import { objectName } from '../translate/names.ts';
import { namedAccounts } from '../translate/service-image.ts';
import { idOf } from '../translate/translate.ts';
import { contentStateOf, PENDING } from '../../storage/content-state.ts';
import { handoversOf } from './volume-handover.ts';
import { spreadProject } from './deploy-project.ts';
import { ensureNamespace, showPlan } from './deployment.ts';
import { isBuiltImage } from './images.ts';
import { rememberBuilds } from './known-images.ts';
import { isWorkload, planDeployment, serviceNameOf } from './plan.ts';
import { findBuilder } from '../build/builder.ts';
import {
  addAccounts,
  prepareImages,
  recordedImages,
  type ProjectImages,
} from './project-images.ts';
import { withProjectLock } from './project-lock.ts';
import type { ProjectContext } from './project-objects.ts';
import { prepareProtection } from './protection.ts';
import { withResolution } from './pulling.ts';
import { checked, clusterTranslator, draftOf, translatorFor } from './translation.ts';
import { rollOut } from './rollout.ts';
import { confirmEmptyVolumes, replacedVolumes } from './volume-changes.ts';
import { prepareVolumes } from './volume-content.ts';
import { warningLine } from '../../shell/warnings.ts';

export interface RunNeeds {
  /** The service and its dependencies. */
  readonly project: ComposeProject;
  readonly key: string;
  readonly startsDependencies: boolean;
  /** Builds the service although it has an image. */
  readonly builds: boolean;
  readonly timeoutMs: number;
}

interface Gaps {
  readonly dependencies: readonly string[];
  readonly lacksImage: boolean;
  readonly lacksAnything: boolean;
}

function gapsOf(
  needs: RunNeeds,
  { project, images }: ProjectImages,
  deployed: readonly KubeObject[],
  namespace: string,
): Gaps {
  const { services } = project.model;
  const isDeployed = (key: string): boolean =>
    deployed.some((one) => isWorkload(one) && serviceNameOf(one) === objectName(key));
  const dependencies = Object.keys(services).filter(
    (key) =>
      needs.startsDependencies &&
      key !== needs.key &&
      services[key]!.triggers === undefined &&
      !isDeployed(key),
  );
  const own = services[needs.key]!;
  // A service that 0.3.0 deployed has no record of its image, and needs none.
  const isUnknown = (key: string): boolean =>
    !images.has(key) &&
    (services[key]!.build !== undefined ||
      !isDeployed(key) ||
      namedAccounts(services[key]!).length > 0);
  const lacksImage = needs.builds || [needs.key, ...dependencies].some(isUnknown);
  const lacksIds = namedAccounts(own).some(
    (account) => images.get(needs.key)?.ids?.[account] === undefined,
  );
  const app = translatorFor(namespace, deployed)({ project, images });
  const lacksVolume = missingClaims(app, [needs.key], deployed).length > 0;
  return {
    dependencies,
    lacksImage,
    lacksAnything: lacksImage || lacksIds || lacksVolume || dependencies.length > 0,
  };
}

/** The pod of `run` has no anonymous volume. */
function missingClaims(
  app: Application,
  keys: readonly string[],
  deployed: readonly KubeObject[],
): readonly KubeObject[] {
  const names = app.services
    .filter(({ key }) => keys.includes(key))
    .flatMap(({ claims }) => claims.filter(({ isAnonymous }) => !isAnonymous));
  const isComplete = (claim: KubeObject): boolean =>
    deployed.some((one) => idOf(one) === idOf(claim) && contentStateOf(one) !== PENDING);
  return app.claims.filter(
    (claim) => names.some((one) => one.claim === claim.metadata.name) && !isComplete(claim),
  );
}

/** The part of the application with these services. All else that is deployed counts as inactive, and stays. */
function partOf(
  app: Application,
  keys: readonly string[],
  deployed: readonly KubeObject[],
): Application {
  const chosen = app.services.filter(({ key }) => keys.includes(key));
  const isChosen = (name: string): boolean => chosen.some((service) => service.name === name);
  const isMounted = ({ metadata }: KubeObject): boolean =>
    chosen.some(({ claims }) => claims.some(({ claim }) => claim === metadata.name));
  return {
    ...app,
    services: chosen.map((service): AppService => ({
      ...service,
      dependencies: service.dependencies.filter(({ name }) => isChosen(name)),
    })),
    claims: app.claims.filter(isMounted),
    folders: app.folders?.filter(({ claim }) => isMounted(claim)) ?? [],
    inactiveServices: deployed.map(serviceNameOf).filter((name) => !isChosen(name)),
    declaredClaims: deployed.map(({ metadata }) => metadata.name),
  };
}

async function createVolumes(
  { objects, terminal }: ProjectContext,
  part: Application,
  missing: readonly KubeObject[],
  timeoutMs: number,
): Promise<void> {
  const plan = await planDeployment(objects, part, { deletesVolumes: false, hasNamespace: true });
  const app = {
    ...part,
    claims: missing,
    services: part.services.map((service) => ({
      ...service,
      claims: service.claims.filter(
        ({ claim, isAnonymous }) =>
          !isAnonymous || missing.some(({ metadata }) => metadata.name === claim),
      ),
    })),
  };
  await confirmEmptyVolumes(replacedVolumes(app, plan), terminal);
  for (const claim of missing) await objects.apply(claim);
  const warnings = await withDeadline(objects.client, terminal.interrupted, timeoutMs, (signal) =>
    prepareVolumes(objects, app, plan, signal, terminal),
  );
  for (const warning of warnings) terminal.err(warningLine('volume-content', warning));
}

export async function prepareRun(
  { objects: unlocked, terminal: own }: ProjectContext,
  needs: RunNeeds,
): Promise<void> {
  const { project, key, timeoutMs } = needs;
  const { namespace } = unlocked;
  // Standard output is the command's alone.
  const terminal = { ...own, out: own.err };
  const draft = draftOf(terminal, project, namespace);
  const read = async (): Promise<{
    readonly recorded: ProjectImages;
    readonly deployed: readonly KubeObject[];
  }> => ({
    recorded: await recordedImages(unlocked, project, false),
    deployed: await unlocked.owned(),
  });
  const first = await read();
  if (!gapsOf(needs, first.recorded, first.deployed, namespace).lacksAnything) return;
  await ensureNamespace(unlocked, draft);
  await withProjectLock(unlocked, terminal, async ({ objects, origin, setOrigin }) => {
    const context = { objects, terminal };
    const { recorded, deployed } = await read();
    const { dependencies, lacksImage } = gapsOf(needs, recorded, deployed, namespace);
    await storeNameKey(context);
    const translate = await clusterTranslator(context, project);
    await withResolution(
      context,
      { project, draft, policy: undefined, passesLogins: false, timeoutMs },
      async (resolution) => {
        if (!lacksImage) return addAccounts(resolution, recorded, translate);
        const { images } = await prepareImages(resolution, {
          prefersBuild: needs.builds,
          getBuilder: () => findBuilder(terminal, undefined),
          translate,
        });
        const isWanted = (other: string): boolean =>
          !recorded.images.has(other) || (needs.builds && other === key);
        await rememberBuilds(
          objects,
          new Map([...images].filter(([other, { name }]) => isBuiltImage(name) && isWanted(other))),
        );
      },
    );
    const app = checked(terminal, translate(await recordedImages(objects, project, false)));
    const missing = missingClaims(app, [key, ...dependencies], deployed);
    if (missing.length > 0) {
      await spreadProject(context, app);
      await prepareProtection(context, app);
      await createVolumes(
        context,
        partOf(app, [key, ...dependencies], deployed),
        missing,
        timeoutMs,
      );
    }
    setOrigin(origin ?? project.directory);
    if (dependencies.length === 0) return;
    const part = partOf(app, dependencies, await objects.owned());
    const { plan, reruns } = await showPlan(
      objects,
      part,
      { deletesVolumes: false, forced: [] },
      terminal,
    );
    const isInFile = (name: string): boolean =>
      Object.keys(project.enabled.services).map(objectName).includes(name);
    const [handover] = handoversOf(plan.live, {
      ...part,
      inactiveServices: part.inactiveServices.filter((name) => isInFile(name)),
    });
    if (handover !== undefined)
      throw refused(
        `${handover.to.key} would share a volume with ${serviceNameOf(handover.from)}, which is running. Deploy the project first, or add --no-deps.`,
      );
    await rollOut({ objects, app: part, plan, reruns, terminal, timeoutMs });
  });
}
