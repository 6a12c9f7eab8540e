// Returns all services of a Compose project to one of its recorded versions.

import { confirmRemoval, confirmProject } from './checks.ts';
import { carryOut, showPlan } from './deployment.ts';
import { forgetBuilds, rememberImages } from './known-images.ts';
import { isChanged, type Plan } from './plan.ts';
import { withProjectLock } from './project-lock.ts';
import type { ProjectObjects, ProjectContext } from './project-objects.ts';
import { printSummary } from './summary.ts';
import { imagesText } from './version-text.ts';
import { applicationAt, originalNumber, previousVersion, versionsOf } from './versions.ts';
import { agoText } from '../../shell/ages.ts';
import type { Application } from '../translate/context.ts';
import { idOf } from '../translate/translate.ts';
import { templateOf, writesData } from '../translate/pod-template.ts';
import { confirm } from '../../shell/confirmation.ts';
import { refused } from '../../shell/failure.ts';
import type { ComposeProject } from '../project.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { warningLine } from '../../shell/warnings.ts';

export interface RollbackOptions {
  readonly project: ComposeProject;
  /** The user has named the project, so it cannot be mistaken for another application. */
  readonly isNamed: boolean;
  /** The number of the version, as digits. Default: the version before the running one. */
  readonly wanted: string | undefined;
  readonly isDryRun: boolean;
  readonly timeoutMs: number;
}

/** Volumes are not rolled back, so these services will find data that another image has written. */
async function confirmDowngrade(
  terminal: Terminal,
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
  else terminal.err(warningLine('data-stays', risk));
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

export async function rollBackProject(
  { objects: unlocked, terminal }: ProjectContext,
  { project, isNamed, wanted, isDryRun, timeoutMs }: RollbackOptions,
): Promise<void> {
  await versionsOf(unlocked);
  await withProjectLock(unlocked, terminal, async (lock) => {
    const { objects } = lock;
    if (!isNamed) await confirmProject(lock, terminal, project);
    const versions = await versionsOf(objects);
    const owned = await objects.owned();
    const version =
      wanted === undefined
        ? previousVersion(versions, owned)
        : versions.find(({ number }) => number === Number(wanted));
    if (version === undefined)
      throw refused(
        `There is no ${wanted === undefined ? 'earlier version' : `version ${wanted}`}. The project has: ${versions.map(({ number }) => number).join(', ')}. \`skein compose history\` describes them.`,
      );
    const app = applicationAt(objects, version, versions.at(-1)!, owned);
    await checkClaims(objects, app, version.number);
    const { number, commit, deployedAt } = version;
    const facts = [
      `${agoText(deployedAt, objects.client.clock.wallMs())} old`,
      commit && `commit ${commit}`,
      imagesText(version, versions.at(-1)),
    ];
    terminal.err(`Going back to version ${number} (${facts.filter(Boolean).join(', ')}).\n`);
    const { plan, reruns } = await showPlan(
      objects,
      app,
      { deletesVolumes: false, forced: [], isRollback: true },
      terminal,
    );
    if (isDryRun) return;
    await confirmRemoval(plan, app, { origin: undefined, directory: project.directory }, terminal);
    await confirmDowngrade(terminal, app, plan);
    const rollout = { objects, app, plan, reruns, terminal, timeoutMs };
    const images = new Map(Object.entries(version.images));
    await carryOut(rollout, images, {
      summary: `rollback to ${number}`,
      commit,
      restores: originalNumber(version),
    });
    // Otherwise the next deployment would return to the digests that were just rolled back.
    await rememberImages(objects, images);
    await forgetBuilds(objects);
    await printSummary(rollout);
  });
}
