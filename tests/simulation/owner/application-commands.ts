// The owner's commands for applications and their claims. The first argument is the application.

import { spreadEverywhere } from './sharing.ts';
import {
  claimManifest,
  claimNameOf,
  isStatefulSet,
  NAMESPACE,
  workloadManifest,
  workloadOf,
} from './applications.ts';
import { readMove } from './cluster-views.ts';
import type { Owner, OwnerCommand } from './owner.ts';

/** Together, the attempts outlast the longest outage. */
const DELETION_ATTEMPTS = 30;
const DELETION_RETRY_SECONDS = 30;

/** A StatefulSet's claim exists only where its pod has run. */
const zoneOfClaim = ({ checker }: Owner, app: string, asked: string): string =>
  isStatefulSet(app) ? (checker.lastWriter(app)?.machine.zone ?? asked) : asked;

const deleteWorkload: OwnerCommand = ({ laptop, apps, undoSteps }, { args: [app = ''], zone }) => {
  if (apps.has(app)) undoSteps.add(`apply ${app}`);
  return laptop.skein(zone, `delete ${workloadOf(app)} --ignore-not-found`);
};

/** Runs `volumes undelete`, and follows its advice. Resolves with whether the owner need not repeat it. */
const finishUndeletion: OwnerCommand = async (owner, { args: [app = ''], zone }) => {
  const { laptop, checker, apps, unreplicatedDeletions } = owner;
  const { isDone, output } = await checker.undelete(app, async () => {
    const result = await laptop.run(zone, `volumes undelete ${claimNameOf(app)} --timeout 30s`);
    // A repeated run succeeds, and takes nothing from the trash.
    return { ...result, isDone: result.isDone && !result.output.includes('nothing was changed') };
  });
  const hasNoCopy = output.includes('The trash has no copy of claim');
  if (hasNoCopy) checker.expectNoCopy(app);
  const isOver = isDone || hasNoCopy || output.includes('exists, so nothing was changed');
  if (isDone || hasNoCopy) unreplicatedDeletions.delete(app);
  if (isOver && apps.get(app) === 'undeleting' && !unreplicatedDeletions.has(app))
    apps.set(app, hasNoCopy ? 'absent' : 'created');
  const [, advice] =
    /(?:first run|Run) `?skein ((?:move|spread) (?:[\w -]|,\b)+)/.exec(output) ?? [];
  if (advice !== undefined) await spreadEverywhere(laptop, zone, advice);
  return isOver;
};

/** Deletes the workload, and then its claim on purpose. */
const erase: OwnerCommand = async (owner, call) => {
  const { laptop, checker, apps } = owner;
  const [app = ''] = call.args;
  if (apps.get(app) === 'undeleting' && !(await finishUndeletion(owner, call))) return false;
  if (!apps.has(app) || !(await deleteWorkload(owner, call))) return false;
  apps.set(app, 'deleting');
  const { zone } = call;
  const line = `delete pvc/${claimNameOf(app)} --ignore-not-found`;
  const isDeleted = await checker.giveUp(app, async () => {
    const { isDone, output } = await laptop.run(zone, line);
    if (output.includes('has this write')) owner.unreplicatedDeletions.add(app);
    const [, advice] = /run: skein (delete pv .+)/.exec(output) ?? [];
    return advice === undefined ? isDone : laptop.skein(zone, advice);
  });
  if (isDeleted && apps.get(app) !== 'undeleting') apps.set(app, 'absent');
  return isDeleted;
};

/** Creates the claim only if the owner has never created it, or has deleted it. A lost claim must stay missing. */
const apply: OwnerCommand = async (owner, call) => {
  const { laptop, checker, apps, undoSteps, unreplicatedDeletions } = owner;
  const [app = ''] = call.args;
  if (!apps.has(app)) apps.set(app, 'absent');
  undoSteps.add(`apply ${app}`);
  if (apps.get(app) === 'deleting' && !(await erase(owner, call))) return false;
  if (apps.get(app) === 'undeleting' && !(await finishUndeletion(owner, call))) return false;
  if (apps.get(app) === 'absent') {
    checker.forgetTrash(app);
    const hasClaim =
      isStatefulSet(app) || (await laptop.skein(call.zone, 'apply -f -', claimManifest(app)));
    if (!hasClaim) return false;
    unreplicatedDeletions.delete(app);
    if (apps.get(app) === 'absent') apps.set(app, 'created');
  }
  const isApplied = await laptop.skein(call.zone, 'apply -f -', workloadManifest(app));
  // The owner repeats this step while the claim may still disappear.
  return isApplied && !unreplicatedDeletions.has(app);
};

/** Brings an erased claim back from the trash, and then its workload. */
const undelete: OwnerCommand = async (owner, call) => {
  const { apps } = owner;
  const [app = ''] = call.args;
  if (apps.get(app) === 'deleting' && !(await erase(owner, call))) return false;
  if (apps.get(app) === 'absent') apps.set(app, 'undeleting');
  return apps.has(app) && apply(owner, call);
};

/** Repeats the deletion until it has succeeded, since a failed attempt may still delete whatever is created later. */
async function deleteNamespace({ world, laptop, chooseZone }: Owner): Promise<void> {
  for (let attempt = 0; attempt < DELETION_ATTEMPTS; attempt++) {
    if (await laptop.skein(await chooseZone(), `delete namespace ${NAMESPACE}`)) return;
    if ((await world.get(await chooseZone(), `/api/v1/namespaces/${NAMESPACE}`)).status === 404)
      return;
    await world.sleep(DELETION_RETRY_SECONDS);
  }
  world.fail('undeletable', 'the namespace could not be deleted');
}

/** Deletes the namespace on purpose, and sets the applications up again: empty, or with the argument `undelete`. */
const startOver: OwnerCommand = async (owner, { args: [how] }) => {
  const { laptop, checker, apps, undoSteps, chooseZone } = owner;
  await checker.giveUp(undefined, () => deleteNamespace(owner));
  for (const app of apps.keys()) apps.set(app, 'absent');
  const zone = await chooseZone();
  for (const app of how === 'undelete' ? apps.keys() : [])
    await undelete(owner, { args: [app], zone });
  if (!(await spreadEverywhere(laptop, zone, `spread ${NAMESPACE}`)))
    undoSteps.add(`skein spread ${NAMESPACE}`);
  for (const app of apps.keys()) await apply(owner, { args: [app], zone });
  return true;
};

/** Deletes the PersistentVolume of the application's standby, so that the standby is built again. */
const dropStandby: OwnerCommand = async ({ world, laptop, checker }, { args: [app], zone }) => {
  const move = await readMove(world, zone);
  const standby = move?.standbys[0]?.zone;
  const volume = checker.lastWriter(app)?.volume;
  if (move?.phase !== 'Replicating' || standby === undefined || volume === undefined) return false;
  return laptop.skein(standby, `delete pv ${volume} --wait=false`);
};

export const APPLICATION_COMMANDS: Readonly<Record<string, OwnerCommand>> = {
  apply,
  delete: deleteWorkload,
  erase,
  undelete,
  purge: ({ laptop, checker }, { zone }) =>
    checker.purge(() => laptop.skein(zone, 'volumes purge --all --yes')),
  'start-over': startOver,
  'drop-standby': dropStandby,
  stop: ({ laptop, apps, undoSteps }, { args: [app = ''], zone }) => {
    if (apps.has(app)) undoSteps.add(`start ${app}`);
    return laptop.skein(zone, `scale ${workloadOf(app)} --replicas 0`);
  },
  start: ({ laptop }, { args: [app = ''], zone }) =>
    laptop.skein(zone, `scale ${workloadOf(app)} --replicas 1`),
  restart: ({ laptop }, { args: [app = ''], zone }) =>
    laptop.skein(zone, `rollout restart ${workloadOf(app)}`),
  'delete-pods': ({ laptop, checker }, { args: [app = ''], zone }) =>
    laptop.skein(checker.lastWriter(app)?.machine.zone ?? zone, `delete pods -l app=${app}`),
  grow: (owner, { args: [app = '', storage], zone }) => {
    const patch = JSON.stringify({ spec: { resources: { requests: { storage } } } });
    const line = `patch pvc ${claimNameOf(app)} --type merge -p ${patch}`;
    return owner.laptop.skein(zoneOfClaim(owner, app, zone), line);
  },
};
