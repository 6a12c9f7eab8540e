// `skein deploy` and `skein undeploy`: run a Compose project in the cluster, and remove it.
//
//   read --> translate --> lock --> pull and build --> translate with the images --> compose/deploy/deployment.ts

import { abortWithin } from '../../../runtime/index.ts';
import { confirmRemoval } from '../deploy/checks.ts';
import { carryOut, hasNamespace, showPlan, type PlanRequest } from '../deploy/deployment.ts';
import type { Resolution } from '../deploy/image-resolution.ts';
import { architecturesOf, builtServices } from '../deploy/images.ts';
import { readKnownImages } from '../deploy/known-images.ts';
import { readLocalContent } from '../deploy/local-files.ts';
import { claimText, isClaim, isUpload, serviceNameOf } from '../deploy/plan.ts';
import {
  prepareImages,
  pulledServices,
  recordedImages,
  type ProjectImages,
  type Translate,
} from '../deploy/project-images.ts';
import { withProjectLock } from '../deploy/project-lock.ts';
import type { ProjectObjects } from '../deploy/project-objects.ts';
import { removeRecords } from '../deploy/project-records.ts';
import { awaitStoppedPods, removeObsolete } from '../deploy/removal.ts';
import { printSummary } from '../deploy/summary.ts';
import { confirmProject } from '../service-flags.ts';
import {
  connectProject,
  optionalProjectOf,
  projectFlags,
  projectNamespace,
  projectOf,
} from '../project-flags.ts';
import type { ComposeProject } from '../project.ts';
import type { Application, KubeObject } from '../translate/context.ts';
import { manifestsOf, translateProject } from '../translate/translate.ts';
import { documentOf, formatValue } from '../../output/object-output.ts';
import { formatTable, visible } from '../../output/table.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { alreadyExists, isForbidden, refused, wrongUsage } from '../../shell/failure.ts';
import { finishProtection, prepareProtection } from '../deploy/protection.ts';
import { printSpread, spreadNamespace } from '../../zones/spreading.ts';

const DEPLOY = 'deploy';
const UNDEPLOY = 'undeploy';
const DEFAULT_TIMEOUT = '10m';
const PULL_POLICIES = ['always', 'missing', 'never'];

const translatorOf =
  (invocation: Invocation, deployed: readonly KubeObject[] = []): Translate =>
  ({ project, images }) =>
    translateProject({
      project,
      images,
      deployed,
      namespace: projectNamespace(invocation, project.model),
      readPath: readLocalContent,
    });

/** Prints the warnings, and throws if a key cannot be honoured. */
function checked({ terminal }: Invocation, app: Application): Application {
  for (const warning of app.warnings) terminal.err(`Warning: ${visible(warning)}\n`);
  if (app.errors.length > 0) throw refused(app.errors.map(visible).join('\n'));
  return app;
}

/** The translation before any image is known, which finds the mistakes in the file. Its warnings are not final. */
export function draftOf(invocation: Invocation, project: ComposeProject): Application {
  const draft = translatorOf(invocation)({ project, images: new Map() });
  return draft.errors.length > 0 ? checked(invocation, draft) : draft;
}

export function timeoutOf({ args, command }: Invocation): number {
  const timeout = args.text('timeout') ?? DEFAULT_TIMEOUT;
  const seconds = parseSeconds(timeout);
  if (!seconds) throw wrongUsage(`--timeout ${timeout} is not a time such as 2m.`, command.name);
  return seconds * 1_000;
}

/** Runs `work` with what it needs to pull the project's images, and explains its interruption. */
export async function withResolution<T>(
  invocation: Invocation,
  given: Pick<Resolution, 'objects' | 'project' | 'draft' | 'policy'>,
  work: (resolution: Resolution) => Promise<T>,
): Promise<T> {
  const { args, terminal } = invocation;
  const timeoutMs = timeoutOf(invocation);
  const architectures = await architecturesOf(given.objects, given.draft.zones.length > 0);
  const passesLogins = args.isSet('with-registry-auth') === true;
  const signal = (): AbortSignal => abortWithin(terminal.interrupted, timeoutMs);
  try {
    return await work({ ...given, terminal, architectures, passesLogins, signal });
  } catch (error) {
    if (terminal.interrupted.aborted) throw refused('Interrupted. No service was changed.');
    if ((error as Error).name !== 'AbortError') throw error;
    throw refused(
      `An image is not pulled after ${timeoutMs / 1_000} s (--timeout). No service was changed.`,
    );
  }
}

export async function ensureNamespace(objects: ProjectObjects, app: Application): Promise<void> {
  if (await hasNamespace(objects)) return;
  await objects.create(manifestsOf(app)[0]!).catch((error: unknown) => {
    if (!alreadyExists(error)) throw error;
  });
}

async function spreadProject(
  invocation: Invocation,
  objects: ProjectObjects,
  app: Application,
): Promise<void> {
  if (app.zones.length === 0) return;
  const placement = await objects.get('Placement', 'placement');
  if (String(placement?.spec?.['zones']) === String(app.zones)) return;
  const { terminal } = invocation;
  const { client } = await invocation.session();
  await spreadNamespace({ client, terminal }, { namespace: app.namespace, zones: app.zones })
    .then((outcome) => printSpread(terminal, outcome))
    .catch((error: unknown) => {
      if (!isForbidden(error)) throw error;
      throw refused(
        `You may not spread namespace ${app.namespace}, as x-skein.zones asks. An administrator can: skein spread ${app.namespace} --over ${app.zones.join()}`,
      );
    });
}

/** Needs no cluster. If one answers, services with `build` get the images that they run there. */
async function printManifests(
  invocation: Invocation,
  project: ComposeProject,
  format: 'yaml' | 'json',
): Promise<void> {
  const { terminal } = invocation;
  draftOf(invocation, project);
  const built = builtServices(project);
  const recorded =
    built.length === 0
      ? undefined
      : await connectProject(invocation, project.model)
          .then((objects) => recordedImages(objects, project, true))
          .catch(() => undefined);
  const pulled = pulledServices(project);
  const images = new Map([...(recorded?.images ?? [])].filter(([key]) => !pulled.includes(key)));
  const objects = manifestsOf(checked(invocation, translatorOf(invocation)({ project, images })));
  if (built.length > 0)
    terminal.err(
      `A dry run builds nothing. To use these manifests elsewhere, push the images of: ${built.join(', ')}.\n`,
    );
  terminal.out(
    format === 'json'
      ? formatValue(
          documentOf(
            objects.map((object) => ({ object })),
            false,
          ),
          format,
        )
      : objects.map((object) => formatValue(object, format)).join('---\n'),
  );
}

/** A one-shot service runs again if the command line names it. */
function planRequestOf({ args }: Invocation, { services }: Application): PlanRequest {
  const isNamed = (key: string): boolean => args.positionals.includes(key);
  const isForced = (key: string): boolean =>
    args.isSet('force-recreate') === true && (args.positionals.length === 0 || isNamed(key));
  const forced = services.filter(
    ({ key, workload }) => isForced(key) || (workload.kind === 'Job' && isNamed(key)),
  );
  return {
    deletesVolumes: args.isSet('delete-volumes') === true,
    forced: forced.map(({ key }) => key),
  };
}

/** `skein compose up` tries a published image first, as Compose does without `--build`. */
const prefersBuild = ({ args, command }: Invocation): boolean =>
  command.name === DEPLOY || args.isSet('build') === true;

async function dryRun(
  invocation: Invocation,
  objects: ProjectObjects,
  given: ComposeProject,
): Promise<void> {
  const { terminal } = invocation;
  const { project, images } = await recordedImages(objects, given, prefersBuild(invocation));
  const translate = translatorOf(invocation, await objects.owned());
  const app = checked(invocation, translate({ project, images }));
  await showPlan(objects, app, planRequestOf(invocation, app), terminal);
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

/** The services' lines of a plan as one line. */
const summaryOf = (plan: string): string =>
  plan
    .trim()
    .replaceAll(/ +/g, ' ')
    .replaceAll(/; .*/g, '')
    .split('\n')
    .filter((line) => !/^(copy|upload|mount|\w+ volume) /.test(line))
    .join('; ');

async function deploy(invocation: Invocation, project: ComposeProject): Promise<void> {
  const { args, terminal } = invocation;
  const timeoutMs = timeoutOf(invocation);
  const policy = args.text('pull');
  if (policy !== undefined && !PULL_POLICIES.includes(policy))
    throw wrongUsage(
      `--pull ${policy} is not one of ${PULL_POLICIES.join(', ')}.`,
      invocation.command.name,
    );
  const draft = draftOf(invocation, project);
  const unlocked = await connectProject(invocation, project.model);
  if (args.isSet('dry-run') === true) return dryRun(invocation, unlocked, project);
  await ensureNamespace(unlocked, draft);
  // The lock covers the build, because the end of another deployment unloads the images that nothing uses yet.
  await withProjectLock(unlocked, terminal, async ({ objects, origin, setOrigin }) => {
    const translate = translatorOf(invocation, await objects.owned());
    const options = {
      prefersBuild: prefersBuild(invocation),
      builder: args.text('builder'),
      translate,
    };
    const resolved: ProjectImages = await withResolution(
      invocation,
      { objects, project, draft, policy },
      (resolution) => prepareImages(resolution, options),
    );
    const app = checked(invocation, translate(resolved));
    await spreadProject(invocation, objects, app);
    await prepareProtection(invocation, objects, app);
    const { plan, reruns, text } = await showPlan(
      objects,
      app,
      planRequestOf(invocation, app),
      terminal,
    );
    const { directory } = project;
    if (args.isSet('remove-orphans') !== true)
      await confirmRemoval(plan, app, { origin, directory }, terminal);
    const rollout = { objects, app, plan, reruns, terminal, timeoutMs };
    // A deployment from another folder that fails has replaced nothing, so a second attempt is checked again.
    setOrigin(origin ?? directory);
    await carryOut(rollout, await readKnownImages(objects), summaryOf(text));
    setOrigin(directory);
    await printSummary(rollout);
    await finishProtection(invocation, objects, app, timeoutMs);
  });
}

async function undeploy({ args, terminal }: Invocation, objects: ProjectObjects): Promise<void> {
  const owned = await objects.owned();
  const keepsVolumes = args.isSet('delete-volumes') !== true;
  // The digests stay with the volumes: a newer image may not read their data.
  const keepsImages = keepsVolumes && owned.some(isClaim);
  await removeRecords(objects, [
    'version',
    'registry-login',
    ...(keepsImages ? [] : (['images'] as const)),
  ]);
  await removeObsolete(
    objects,
    owned.filter((object) => !(keepsVolumes && isClaim(object))),
    [],
  );
  if (!keepsVolumes && owned.some(isClaim)) await awaitStoppedPods(objects, terminal);
  const services = new Set(
    owned.filter((object) => !isClaim(object) && !isUpload(object)).map(serviceNameOf),
  );
  const rows = [
    ...[...services].map((name) => ['removed', name]),
    ...owned.filter(isClaim).map((claim) => [keepsVolumes ? 'kept' : 'deleted', claimText(claim)]),
  ];
  terminal.out(
    formatTable(rows) ||
      `Project ${objects.project} has nothing in namespace ${objects.namespace}.\n`,
  );
  if (!keepsVolumes && owned.some(isClaim))
    terminal.err('`skein volumes trash` shows administrators what can still be undeleted.\n');
}

export const deployCommand: Command = {
  name: DEPLOY,
  summary: 'Build and run the Compose project in this folder, and print its URLs',
  usage: '[SERVICE…]',
  flags: {
    ...projectFlags,
    profile: { value: 'NAME', repeatable: true, help: 'also deploy the services of this profile' },
    builder: {
      value: 'PROGRAM',
      help: 'docker, podman or buildah (default: the first that works)',
    },
    pull: { value: 'POLICY', help: 'always, missing or never, in place of `pull_policy`' },
    'with-registry-auth': {
      help: "store your logins for the project's registries in its namespace",
    },
    'force-recreate': { help: 'also restart unchanged services, and run one-shot services again' },
    timeout: {
      value: 'TIME',
      help: `how long a pull, and the rollout, may take (default: ${DEFAULT_TIMEOUT})`,
    },
    'delete-volumes': {
      help: 'delete the volumes that the file no longer has; their data goes to the trash',
    },
    'remove-orphans': { help: 'remove the services that the file no longer has, without asking' },
    'dry-run': { help: 'show the plan, and build and change nothing' },
    output: {
      short: 'o',
      value: 'FORMAT',
      help: 'with --dry-run, print the manifests as yaml or json',
    },
  },
  asksPeer: true,
  examples: [
    'skein deploy',
    'skein deploy -f compose.yaml -f compose.production.yaml',
    'skein deploy --dry-run -o yaml',
  ],
  run: async (invocation) => {
    const { args } = invocation;
    const format = args.text('output');
    if (format === undefined) return deploy(invocation, projectOf(invocation));
    if (format !== 'yaml' && format !== 'json')
      throw wrongUsage(`-o ${format} is not a format: use yaml or json.`, DEPLOY);
    if (args.isSet('dry-run') !== true)
      throw wrongUsage('-o prints the manifests, and needs --dry-run.', DEPLOY);
    return printManifests(invocation, projectOf(invocation), format);
  },
};

export const undeployCommand: Command = {
  name: UNDEPLOY,
  summary: 'Remove the services of a Compose project, and keep its volumes',
  usage: '',
  flags: {
    ...projectFlags,
    'delete-volumes': { help: 'also delete the volumes; their data goes to the trash' },
  },
  asksPeer: true,
  examples: ['skein undeploy', 'skein undeploy -p shop --delete-volumes'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    if (args.positionals.length > 0)
      throw wrongUsage(
        'To remove one service, delete it from the file and deploy. Name a project with -p.',
        UNDEPLOY,
      );
    const name = args.text('project-name');
    // With a name, the files are optional, but they may say in which cluster the project is.
    const project = name === undefined ? projectOf(invocation) : optionalProjectOf(invocation);
    const objects = await connectProject(invocation, project?.model ?? { name: name! });
    if (!(await hasNamespace(objects))) return undeploy(invocation, objects);
    return withProjectLock(objects, terminal, async (lock) => {
      if (project !== undefined) await confirmProject(invocation, project, lock);
      await undeploy(invocation, lock.objects);
      lock.setOrigin(undefined);
    });
  },
};
