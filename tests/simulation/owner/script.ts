// What the owner does in a run: sets the applications up, performs the steps, and then expects everything to recover.

import { followSharingRemedies } from './sharing.ts';
import { APPLICATION_COMMANDS } from './application-commands.ts';
import { claimNameOf, NAMESPACE } from './applications.ts';
import { readMove, readZones } from './cluster-views.ts';
import { secondsToWait, type Faults } from './faults.ts';
import type { Owner } from './owner.ts';
import { formatStep, parseStep, ZONES, type Setup, type Step } from './sequence.ts';
import { ZONE_COMMANDS } from './zone-commands.ts';

const COMMANDS = { ...APPLICATION_COMMANDS, ...ZONE_COMMANDS };
/** These do not concern the namespace, so the owner may ask a zone that lacks it. */
const FEDERATION_COMMANDS = ['evacuate', 'open', 'skein'];

const START_TIMEOUT_SECONDS = 60;
/** Long enough for returning zones to catch up, and to do whatever harm they would do. */
const SETTLE_SECONDS = 20;
/** The owner repeats the undoing commands in each round. All rounds together outlast a move's longest timeout. */
const RECOVERY_ROUNDS = 12;
const ROUND_SECONDS = 30;
const STOP_TIMEOUT_SECONDS = 5;
const STOP_POLL_SECONDS = 0.05;

const allWrite = ({ apps, checker }: Owner): boolean => [...apps.keys()].every(checker.isWriting);

/** `writer` is the zone, and `writer-machine` the machine, where an application started last. */
function resolveTarget({ checker }: Owner, word: string): string {
  const machine = checker.lastWriter()?.machine;
  if (word === 'writer') return machine?.zone ?? word;
  return word === 'writer-machine' ? (machine?.member.name ?? word) : word;
}

async function runCommand(owner: Owner, { action, args, via }: Step): Promise<boolean> {
  const command = COMMANDS[action];
  if (command === undefined) throw new Error(`there is no step "${action}"`);
  const wanted = via === undefined || owner.retiredZones.has(via) ? undefined : via;
  const chosen = await owner.chooseZone(wanted);
  const zone = FEDERATION_COMMANDS.includes(action) ? (wanted ?? chosen) : chosen;
  return command(owner, { args, zone });
}

/** `wait stop` ends as soon as a container of an application stops, when the volumes are about to change hands. */
async function pause({ world, checker }: Owner, faults: Faults, text: string): Promise<void> {
  if (text !== 'stop') return world.sleep(secondsToWait(faults, text));
  const before = checker.runningCount();
  await world.waitFor(
    () => checker.runningCount() < before,
    STOP_TIMEOUT_SECONDS,
    STOP_POLL_SECONDS,
  );
}

export async function setUp(owner: Owner, { apps, hasGoal }: Setup): Promise<void> {
  const { world, laptop } = owner;
  const [home] = ZONES;
  const waitUntil = async (what: string, holds: () => Promise<boolean>): Promise<void> => {
    for (let waited = 0; !(await holds()); waited++) {
      if (waited === START_TIMEOUT_SECONDS) world.fail('setup', `timed out waiting until ${what}`);
      await world.sleep(1);
    }
  };
  await laptop.skein(home, `spread ${NAMESPACE}`);
  await waitUntil('all zones vote', async () =>
    (await readZones(world, home)).every(({ status }) => status.votes),
  );
  if (hasGoal && !(await laptop.skein(home, `protect ${NAMESPACE} --survive zone`)))
    world.fail('setup', 'the goal was refused');
  for (const app of apps) await runCommand(owner, { action: 'apply', args: [app] });
  await waitUntil(
    'the applications run and are protected',
    async () => allWrite(owner) && (await readMove(world, home))?.protection?.status === 'True',
  );
  owner.undoSteps.clear();
}

/** Resolves when the last step has begun, with the commands that may still run in the background. */
export async function performSteps(
  owner: Owner,
  faults: Faults,
  steps: readonly Step[],
  onStep: () => void,
): Promise<readonly Promise<unknown>[]> {
  const background: Promise<unknown>[] = [];
  for (const written of steps) {
    onStep();
    const step = { ...written, args: written.args.map((word) => resolveTarget(owner, word)) };
    owner.world.note(`> ${formatStep(step)}`);
    if (step.action === 'wait') await pause(owner, faults, step.args[0] ?? '0');
    else if (faults.has(step.action)) faults.begin(step.action, step.args);
    else if (step.isInBackground === true) background.push(runCommand(owner, step));
    else await runCommand(owner, step);
  }
  return background;
}

/** Follows the printed remedy for a claim that had no snapshot at a failover, whose loss was thereby reported. */
async function acceptEmptyClaims({
  world,
  laptop,
  checker,
  apps,
  chooseZone,
}: Owner): Promise<void> {
  const zone = await chooseZone();
  const { withoutData = [] } = (await readMove(world, zone)) ?? {};
  for (const app of apps.keys()) {
    const line = `move ${NAMESPACE} --accept-empty ${claimNameOf(app)}`;
    if (withoutData.includes(claimNameOf(app)))
      await checker.giveUp(app, () => laptop.skein(zone, line));
  }
}

/** Two zones may each have a claim of one name after a partition. The remedy must lose no data. */
async function resolveConflicts({ world, laptop, chooseZone }: Owner): Promise<void> {
  const zone = await chooseZone();
  const remedy = `spread ${NAMESPACE} --adopt`;
  const { output: findings } = await laptop.run(zone, 'doctor');
  await followSharingRemedies(findings, laptop.run);
  if (!findings.includes(remedy)) return;
  const { output } = await laptop.run(zone, remedy);
  if (output.includes(remedy)) world.fail('down', `the remedy has left a conflict: ${output}`);
}

async function undoOwnChanges(owner: Owner): Promise<void> {
  const { undoSteps, retiredZones } = owner;
  for (const text of [...undoSteps].sort()) {
    const step = parseStep(text);
    const isOfRetiredZone = [...retiredZones].some((zone) => step.args[0]?.startsWith(zone));
    if (isOfRetiredZone || (await runCommand(owner, step))) undoSteps.delete(text);
  }
}

/** Fails the run unless all applications write in time. */
async function expectRunning(owner: Owner, when: string): Promise<void> {
  const { world, laptop, checker, apps } = owner;
  for (let round = 0; round < RECOVERY_ROUNDS; round++) {
    await undoOwnChanges(owner);
    if (await world.waitFor(() => allWrite(owner), ROUND_SECONDS)) return;
    await acceptEmptyClaims(owner);
    await resolveConflicts(owner);
  }
  // These commands explain the failure in the transcript.
  for (const zone of ZONES)
    for (const line of ['get deployments,statefulsets,pods,pvc,pv', `move ${NAMESPACE}`, 'doctor'])
      await laptop.skein(zone, line);
  const stopped = [...apps.keys()].filter((app) => !checker.isWriting(app));
  world.fail('down', `${stopped.join(' and ')} did not run ${when}`);
}

/** Call it when all faults and commands have ended. */
export async function recover(owner: Owner): Promise<void> {
  const { world, checker, apps } = owner;
  await world.sleep(SETTLE_SECONDS);
  await expectRunning(owner, 'after the faults had ended');
  for (const app of apps.keys()) owner.undoSteps.add(`delete-pods ${app}`);
  await expectRunning(owner, 'after a restart of the pods');
  await checker.finish();
}
