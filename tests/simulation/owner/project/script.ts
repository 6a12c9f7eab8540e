// What the owner of a project does in a run: installs one machine, deploys, performs the steps, and finishes its work.

import { NAMESPACE } from '../applications.ts';
import type { Disturbance } from '../command-process.ts';
import { secondsToWait } from '../faults.ts';
import { formatStep, parseStep, ZONES, type Sequence, type Step } from '../sequence.ts';
import type { OwnerScript } from '../world.ts';
import { createAttempts, dropObsolete, followRemedies, type Attempt } from './attempts.ts';
import type { ProjectSite } from './site.ts';
import { checkDoctor, checkReach } from './laptop-checks.ts';
import { findLeftovers } from './leftovers.ts';
import { MACHINE_OPERATIONS } from './machine-operations.ts';
import { watchPlannedWork } from './planned-work-checks.ts';
import { awaitScheduledBackup, BACKUP_OPERATIONS } from './backup-operations.ts';
import { PROJECT_OPERATIONS } from './project-operations.ts';
import {
  chooseMachine,
  installedMachines,
  installedZones,
  type ProjectOwner,
} from './project-owner.ts';
import { UPGRADE_OPERATIONS } from './upgrade-operations.ts';
import { createSiteFaults, SETTLE_SECONDS } from './site-faults.ts';

const OPERATIONS = {
  ...MACHINE_OPERATIONS,
  ...UPGRADE_OPERATIONS,
  ...BACKUP_OPERATIONS,
  ...PROJECT_OPERATIONS,
};
const DISTURBANCE = /^(kill|interrupt)=(\d+)$/;
const RECOVERY_SECONDS = 180;
/** Temporary objects may expire. */
const LEFTOVER_SECONDS = 300;

function disturbanceIn({ args }: Step): Disturbance | undefined {
  const [, type, count] = DISTURBANCE.exec(args.at(-1) ?? '') ?? [];
  return type === 'kill' || type === 'interrupt' ? { type, afterWrites: Number(count) } : undefined;
}

/** `again` repeats the operation that began last, if it is unfinished. */
async function performOperation(owner: ProjectOwner, attempt: Attempt, step: Step): Promise<void> {
  const plan = OPERATIONS[step.action];
  if (plan === undefined && step.action !== 'again')
    throw new Error(`there is no step "${step.action}"`);
  dropObsolete(owner);
  const args = step.args.filter((word) => !DISTURBANCE.test(word));
  const operation = plan === undefined ? [...owner.unfinished].at(-1) : plan(owner, args);
  if (operation !== undefined) await attempt(operation, disturbanceIn(step));
}

async function performStep(owner: ProjectOwner, attempt: Attempt, step: Step): Promise<void> {
  const { world, faults } = owner;
  const [target = '', ...rest] = step.args;
  world.note(`> ${formatStep(step)}`);
  if (step.action === 'wait') return world.sleep(secondsToWait(faults, target));
  if (step.action === 'doctor') return checkDoctor(owner);
  if (step.action === 'look') {
    await owner.skein('compose ps');
    return checkReach(owner);
  }
  if (!faults.has(step.action)) return performOperation(owner, attempt, step);
  const name = installedZones(owner).includes(target) ? target : chooseMachine(owner, target)?.name;
  if (name !== undefined) faults.begin(step.action, [name, ...rest]);
}

async function setUp(owner: ProjectOwner, attempt: Attempt): Promise<void> {
  for (const text of [`add ${ZONES[0]} 1`, 'deploy'])
    await performStep(owner, attempt, parseStep(text));
  if (!owner.parts.includes('budget')) return;
  const web = (await owner.list(ZONES[0], 'deployments')).find(
    ({ metadata }) => metadata?.name === 'web',
  );
  const selector = Object.entries(web?.spec?.selector.matchLabels ?? {}).map((label) =>
    label.join('='),
  );
  const line = `create pdb web --selector ${selector.join()} --max-unavailable 0 --namespace ${NAMESPACE}`;
  if (!(await owner.skein(line)).isDone) owner.world.fail('setup', 'the budget was refused');
}

/** Repeats what was cut short, undoes the drains, and replaces a broken version. */
async function finishWork(owner: ProjectOwner, attempt: Attempt): Promise<void> {
  const { world, faults, project } = owner;
  if (!faults.isCalmSince(world.clock.monotonicMs())) await world.sleep(SETTLE_SECONDS);
  await checkReach(owner);
  await followRemedies(owner);
  for (const operation of owner.unfinished) await attempt(operation);
  for (const _ of installedMachines(owner))
    await performOperation(owner, attempt, parseStep('uncordon'));
  await followRemedies(owner);
  if (project.mayBeBroken) await performOperation(owner, attempt, parseStep('deploy'));
}

async function checkEnd(owner: ProjectOwner): Promise<void> {
  const { world, database, services } = owner;
  const isWebUp = (): boolean => services.machinesOf('web').length > 0;
  const runs =
    (await database.writesWithin(RECOVERY_SECONDS)) &&
    (await world.waitFor(isWebUp, RECOVERY_SECONDS));
  await checkDoctor(owner);
  await checkReach(owner);
  if (!runs) return world.fail('down', `${isWebUp() ? 'db' : 'web'} does not run in the end`);
  for (
    let waited = 0;
    waited < LEFTOVER_SECONDS && (await findLeftovers(owner)).length > 0;
    waited += 10
  )
    await world.sleep(10);
  const leftovers = await findLeftovers(owner);
  if (leftovers.length > 0) world.fail('leftover', leftovers.join(', '));
}

export function projectScript(site: ProjectSite, { setup, steps }: Sequence): OwnerScript['run'] {
  const owner: ProjectOwner = {
    ...site,
    parts: setup.apps,
    faults: createSiteFaults(site),
    upgrades: { begun: 0, ended: 0 },
    unfinished: new Set(),
    running: new Set(),
    killed: new Set(),
    cordoned: new Set(),
    remedies: new Set(),
    removedZones: new Set(),
    project: {
      lastVersion: 0,
      workingVersion: undefined,
      mayBeBroken: false,
      isStopped: false,
      isDown: false,
      isInTrash: false,
      goal: 'nothing',
      reachedGoal: undefined,
      savedWrites: undefined,
      hasSchedule: false,
    },
  };
  const attempt = createAttempts(owner);
  watchPlannedWork(owner);

  return async (onStep) => {
    await setUp(owner, attempt);
    const background: Promise<void>[] = [];
    for (const step of steps) {
      onStep();
      const performed = performStep(owner, attempt, step);
      if (step.isInBackground === true) background.push(performed);
      else await performed;
    }
    owner.faults.endAll();
    await Promise.all(background);
    await finishWork(owner, attempt);
    await checkEnd(owner);
    // Repeated operations may have had company, so that none of their refusals was judged.
    await performStep(owner, attempt, parseStep('deploy'));
    if (await awaitScheduledBackup(owner)) await performStep(owner, attempt, parseStep('replace'));
  };
}
