// The owner's commands for zones, machines and the placement of the namespace.

import { NAMESPACE } from './applications.ts';
import { readMove, readZones } from './cluster-views.ts';
import type { EndOutage } from './outages.ts';
import type { Owner, OwnerCommand } from './owner.ts';
import { ZONES } from './sequence.ts';

/** Long enough for the other zones to see that a zone is unreachable. */
const DETECTION_SECONDS = 20;
/** How long the owner lets an evacuation run before removing the zone. */
const EVACUATION_SECONDS = 30;
const FAILOVER_ATTEMPTS = 10;
/** The owner tries a former primary zone this often, lets it boot, and then watches its links for a while. */
const RETRY_SECONDS = 60;
const BOOT_SECONDS = 3;
const WATCH_SECONDS = 12;

/** A command that is one line, made from the step's arguments. */
const plain =
  (lineOf: (...args: readonly string[]) => string): OwnerCommand =>
  ({ laptop }, { args, zone }) =>
    laptop.skein(zone, lineOf(...args));
import { spreadEverywhere } from './sharing.ts';

const spreading =
  (lineOf: (...args: readonly string[]) => string): OwnerCommand =>
  ({ laptop }, { args, zone }) =>
    spreadEverywhere(laptop, zone, lineOf(...args));

/** `skein VERB MACHINE`, sent to the machine's zone. */
const onMachine =
  (verb: string): OwnerCommand =>
  ({ world, laptop, undoSteps }, { args: [name] }) => {
    const machine = world.machines.find(({ member }) => member.name === name);
    if (machine === undefined) return Promise.resolve(false);
    if (verb !== 'uncordon') undoSteps.add(`uncordon ${name}`);
    return laptop.skein(machine.zone, `${verb} ${name}`);
  };

function powerOff({ world, outages }: Owner, zone: string): EndOutage {
  world.note(`the owner turns off ${zone}`);
  const ends = world.machines.filter((machine) => machine.zone === zone).map(outages.powerOff);
  return () => ends.forEach((end) => end());
}

/** The zone to ask about another zone's removal. */
const zoneBeside = (removed: string, asked: string): string =>
  [asked, ...ZONES].find((zone) => zone !== removed) ?? asked;

const evacuate: OwnerCommand = ({ laptop, undoSteps }, { args: [evacuated], zone }) => {
  undoSteps.add(`open ${evacuated}`);
  return laptop.skein(zone, `evacuate ${evacuated}`);
};

/** Turns a former primary zone on again. As the command asks, it stays off while it can reach no other zone. */
async function bringBack(owner: Owner, zone: string, powerOn: EndOutage): Promise<void> {
  const { world, outages } = owner;
  // The wait has an end, because the owner may be keeping the other zones off for the same reason.
  await world.waitFor(() => !outages.isCutOff(zone), RETRY_SECONDS);
  powerOn();
  await world.sleep(BOOT_SECONDS);
  if (await world.waitFor(() => outages.isCutOff(zone), WATCH_SECONDS))
    await bringBack(owner, zone, powerOff(owner, zone));
}

/** Without automatic failover nothing fences the old writers, so the owner turns their zone off, as the command asks. */
const failOver: OwnerCommand = async (owner, { zone }) => {
  const { world, laptop } = owner;
  const move = await readMove(world, zone);
  const standby = move?.standbys[0]?.zone;
  if (move === undefined || standby === undefined) return false;
  const powerOn = move.maxDataLossSeconds === undefined ? powerOff(owner, move.primary) : undefined;
  const isDone = await laptop.skein(standby, `move ${NAMESPACE} --to ${standby} --failover --yes`);
  if (powerOn !== undefined) world.spawn(bringBack(owner, move.primary, powerOn));
  return isDone;
};

/** The owner gives up one zone at most, and only while the data is protected and has a replica elsewhere. */
async function mayRetire(
  { world, checker, retiredZones }: Owner,
  retired: string,
  asked: string,
): Promise<boolean> {
  const move = await readMove(world, asked);
  return (
    retiredZones.size === 0 &&
    move?.protection?.status === 'True' &&
    checker.hasReplicasOutside(retired)
  );
}

/** Whether any other zone shows that the zone is no member. A failed command may have removed it. */
async function isRemoved({ world }: Owner, removed: string): Promise<boolean> {
  const lists = await Promise.all(
    ZONES.filter((zone) => zone !== removed).map((zone) => readZones(world, zone)),
  );
  return lists.some(
    (zones) => zones.length > 0 && zones.every(({ metadata }) => metadata?.name !== removed),
  );
}

const declareLost: OwnerCommand = async (owner, { args: [lost = ''], zone }) => {
  const { world, laptop, retiredZones } = owner;
  if (!(await mayRetire(owner, lost, zone))) return false;
  retiredZones.add(lost);
  const powerOn = powerOff(owner, lost);
  await world.sleep(DETECTION_SECONDS);
  // The command asks the owner to wait for a second unreachable zone, or else to give up that one too.
  const asked = zoneBeside(lost, zone);
  const isAlone = (await readZones(world, asked)).every(
    ({ metadata, status }) => metadata?.name === lost || status?.silentSince === undefined,
  );
  const isDone = isAlone && (await laptop.skein(asked, `zones lost ${lost} --yes`));
  if (isDone || (await isRemoved(owner, lost))) return isDone;
  retiredZones.delete(lost);
  powerOn();
  return false;
};

/** If the removed zone is still the primary zone, `zones remove` tells the owner to run `zones lost`. */
async function finishRemoval(
  { world, laptop }: Owner,
  removed: string,
  asked: string,
): Promise<void> {
  for (let attempt = 0; attempt < FAILOVER_ATTEMPTS; attempt++) {
    if ((await readMove(world, asked))?.primary !== removed) return;
    if (await laptop.skein(asked, `zones lost ${removed} --yes`)) return;
    await world.sleep(DETECTION_SECONDS);
  }
}

/** Evacuates a zone, removes it, and turns it off. */
const retire: OwnerCommand = async (owner, call) => {
  const { world, laptop, checker, retiredZones } = owner;
  const [retired = ''] = call.args;
  if (!(await mayRetire(owner, retired, call.zone))) return false;
  retiredZones.add(retired);
  await evacuate(owner, call);
  await world.sleep(EVACUATION_SECONDS);
  // Another command may have ended the spread, or moved the data back.
  const beside = zoneBeside(retired, call.zone);
  const isSpare =
    (await readMove(world, beside)) !== undefined && checker.hasReplicasOutside(retired);
  const isDone = isSpare && (await laptop.skein(beside, `zones remove ${retired}`));
  if (isDone || (await isRemoved(owner, retired))) {
    powerOff(owner, retired);
    await finishRemoval(owner, retired, beside);
  } else retiredZones.delete(retired);
  return isDone;
};

export const ZONE_COMMANDS: Readonly<Record<string, OwnerCommand>> = {
  move: plain((to) => `move ${NAMESPACE} --to ${to}`),
  failover: failOver,
  evacuate,
  open: plain((zone) => `zones open ${zone}`),
  spread: spreading((zones) => `spread ${NAMESPACE} --over ${zones}`),
  unspread: plain(() => 'delete placement placement'),
  goal: spreading((goal) => `protect ${NAMESPACE} --survive ${goal} --timeout 20s`),
  writers: spreading((mode) => `spread ${NAMESPACE} --single-writers ${mode}`),
  cordon: onMachine('cordon'),
  drain: onMachine('drain'),
  uncordon: onMachine('uncordon'),
  lost: declareLost,
  retire,
  /** Any other command line. */
  skein: plain((...words) => words.join(' ')),
};
