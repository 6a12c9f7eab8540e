// `skein compose pull`, `history` and `rollback`: move a project to newer images, and back to an earlier version.

import { confirmRemoval } from '../deploy/checks.ts';
import { carryOut, showPlan } from '../deploy/deployment.ts';
import { resolveImages } from '../deploy/image-resolution.ts';
import { rememberImages } from '../deploy/known-images.ts';
import { isChanged, type Plan } from '../deploy/plan.ts';
import { pulledServices, recordedImages } from '../deploy/project-images.ts';
import { withProjectLock } from '../deploy/project-lock.ts';
import type { ProjectObjects } from '../deploy/project-objects.ts';
import { printSummary } from '../deploy/summary.ts';
import { applicationAt, previousVersion, readVersions, type Version } from '../deploy/versions.ts';
import { confirmProject, inProject, selectionFlags } from '../service-flags.ts';
import { connectProject, projectFlags, projectOf } from '../project-flags.ts';
import type { Application } from '../translate/context.ts';
import type { ServiceImage } from '../translate/service-image.ts';
import { idOf } from '../translate/translate.ts';
import { templateOf, writesData } from '../translate/workload.ts';
import { formatTable } from '../../output/table.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { confirm } from '../../shell/confirmation.ts';
import { agoText } from '../../shell/durations.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { deployCommand, draftOf, ensureNamespace, timeoutOf, withResolution } from './deploy.ts';

const digestOf = (image: ServiceImage | undefined): string | undefined =>
  image?.loadedDigest ?? image?.name.split('@')[1];

const pull: Command = {
  name: 'compose pull',
  summary: 'Pull the newest images of the tags, which the next `up` deploys',
  usage: '[SERVICE…]',
  flags: {
    ...selectionFlags,
    'with-registry-auth': deployCommand.flags['with-registry-auth']!,
    timeout: deployCommand.flags['timeout']!,
  },
  asksPeer: true,
  examples: ['skein compose pull', 'skein compose pull web'],
  run: inProject(async (invocation) => {
    const { terminal, keys } = invocation;
    const draft = draftOf(invocation, invocation.project);
    await ensureNamespace(invocation.objects, draft);
    await withProjectLock(invocation.objects, terminal, async ({ objects }) => {
      const { project, images: before } = await recordedImages(objects, invocation.project, false);
      const pulled = pulledServices(project).filter(
        (key) => keys.includes(key) && project.model.services[key]!.pull_policy !== 'never',
      );
      const images = await withResolution(
        invocation,
        { objects, project, draft, policy: 'always' },
        (resolution) => resolveImages(resolution, pulled),
      );
      const rows = keys.map((key) => {
        const digest = digestOf(images.get(key));
        if (!pulled.includes(key)) return [key, 'skipped'];
        const state =
          digest === undefined
            ? 'pulled'
            : digest === digestOf(before.get(key))
              ? 'unchanged'
              : 'new';
        return [key, state, project.model.services[key]!.image!, digest?.slice(0, 19) ?? ''];
      });
      terminal.out(formatTable(rows));
    });
  }),
};

async function versionsOf(objects: ProjectObjects): Promise<readonly Version[]> {
  const versions = await readVersions(objects);
  if (versions.length > 0) return versions;
  throw refused(
    `Project ${objects.project} has no version in namespace ${objects.namespace}: each successful \`skein compose up\` adds one.`,
  );
}

const history: Command = {
  name: 'compose history',
  summary: 'List the last versions of the project',
  usage: '',
  flags: projectFlags,
  asksPeer: true,
  run: inProject(async ({ args, objects, terminal }) => {
    if (args.positionals.length > 0)
      throw wrongUsage('A version is of the whole project.', history.name);
    const rows = (await versionsOf(objects)).map(({ number, deployedAt, summary }) => [
      String(number),
      agoText(deployedAt, Date.now()),
      summary,
    ]);
    terminal.out(formatTable([['VERSION', 'AGE', 'CHANGES'], ...rows]));
  }),
};

/** Volumes are not rolled back, so these services will find data that another image has written. */
async function confirmDowngrade(
  { terminal }: Invocation,
  { services }: Application,
  plan: Plan,
): Promise<void> {
  const imageOf = (workload: { readonly spec?: unknown }): string | undefined =>
    templateOf(workload).spec!.containers[0]!.image;
  const keys = services
    .filter(({ workload }) => isChanged(plan, workload) && writesData(workload))
    .filter(
      ({ workload }) => imageOf(plan.live.get(idOf(workload)) ?? workload) !== imageOf(workload),
    )
    .map(({ key }) => key);
  if (keys.length === 0) return;
  const risk = `Volumes keep their data, which the earlier image of ${keys.join(', ')} may not read.`;
  if (terminal.isInteractive) await confirm(terminal, `${risk} Type yes to continue: `);
  else terminal.err(`Warning: ${risk}\n`);
}

async function checkClaims(
  objects: ProjectObjects,
  { services }: Application,
  number: number,
): Promise<void> {
  for (const { claim } of services.flatMap(({ claims }) => claims)) {
    if ((await objects.get('PersistentVolumeClaim', claim)) === undefined)
      throw refused(
        `Version ${number} needs the volume ${claim}, which was deleted. Nothing was changed. First bring it back with \`skein volumes undelete\`, or from a backup.`,
      );
  }
}

const rollback: Command = {
  name: 'compose rollback',
  summary: 'Return all services to the previous version of the project, or to this one',
  usage: '[VERSION]',
  flags: {
    ...projectFlags,
    timeout: deployCommand.flags['timeout']!,
    'dry-run': { help: 'show the plan, and change nothing' },
  },
  asksPeer: true,
  examples: ['skein compose rollback', 'skein compose rollback 3'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const [wanted, ...more] = args.positionals;
    if (more.length > 0 || !/^\d+$/.test(wanted ?? '1'))
      throw wrongUsage(
        `${args.positionals.join(' ')} is not a number from \`skein compose history\`. For one service, use \`skein rollout undo\`.`,
        rollback.name,
      );
    const timeoutMs = timeoutOf(invocation);
    const project = projectOf(invocation, []);
    const unlocked = await connectProject(invocation, project.model);
    await versionsOf(unlocked);
    await withProjectLock(unlocked, terminal, async (lock) => {
      const { objects } = lock;
      await confirmProject(invocation, project, lock);
      const versions = await versionsOf(objects);
      const owned = await objects.owned();
      const version =
        wanted === undefined
          ? previousVersion(versions, owned)
          : versions.find(({ number }) => number === Number(wanted));
      if (version === undefined)
        throw refused(
          `There is no ${wanted === undefined ? 'earlier version' : `version ${wanted}`}. The project has: ${versions.map(({ number }) => number).join(', ')}.`,
        );
      const app = applicationAt(objects, version, versions.at(-1)!, owned);
      await checkClaims(objects, app, version.number);
      const { plan, reruns } = await showPlan(
        objects,
        app,
        { deletesVolumes: false, forced: [] },
        terminal,
      );
      if (args.isSet('dry-run') === true) return;
      await confirmRemoval(
        plan,
        app,
        { origin: undefined, directory: project.directory },
        terminal,
      );
      await confirmDowngrade(invocation, app, plan);
      const rollout = { objects, app, plan, reruns, terminal, timeoutMs };
      const images = new Map(Object.entries(version.images));
      await carryOut(rollout, images, `rollback to ${version.number}`);
      // Otherwise the next deployment would return to the digests that were just rolled back.
      await rememberImages(objects, images);
      await printSummary(rollout);
    });
  },
};

export const composeVersionCommands: readonly Command[] = [pull, history, rollback];
