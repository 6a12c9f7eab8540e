// Gives a copy in the trash a claim again. Each step is derived from the cluster, so a repeated run continues.
//
//   namespace ---> volume, reserved for the claim ---> its node moves the data back ---> claim ---> bound
//
// The claim comes last, so that it never exists without its data.

import {
  CLAIM_ZONES,
  UNDELETED_CLAIM,
  undeletedVolumeName,
  type VolumeUndeletion,
  type Stored,
} from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { findOriginal } from '../client/zones/original-object.ts';
import {
  alreadyExists,
  asFailure,
  isOutage,
  refused,
  unlessUnavailable,
} from '../shell/failure.ts';
import {
  copyText,
  isCopyOf,
  readTrash,
  unknownText,
  zoneOfCopy,
  type TrashContext,
} from './deleted-volumes.ts';
import type { Copy, Trash, ZoneClient } from './deleted-volumes.ts';
import {
  begunCopy,
  chooseCopy,
  isWaitingFor,
  undeletedClaim,
  whyUnsettled,
} from './undeletion-plan.ts';
import type { UndeleteOptions } from './undeletion-plan.ts';
import { printSpread, spreadNamespace } from '../zones/spreading.ts';
import type { Collection } from '../client/api/collection.ts';
import type { OperationContext } from '../client/session.ts';
import { waitFor } from '../client/waiting.ts';
import { isInOtherZone } from './claim-zone.ts';

/**
 * Repeats `step`, also through an outage, until it returns nothing. Otherwise it says what is still missing, for the
 * timeout's message.
 */
type Await = (step: () => Promise<string | void>) => Promise<void>;

function awaitingUntil(
  { client, terminal: { interrupted } }: OperationContext,
  timeoutMs: number,
): Await {
  const endMs = client.clock.monotonicMs() + timeoutMs;
  return async (step) => {
    let missing: string | void = undefined;
    // An outage counts as something missing, so that it may last until the deadline.
    const check = async (): Promise<void> => {
      missing = await step().catch((error: unknown) => {
        if (!isOutage(error)) throw error;
        return asFailure(error).message.replace(/\.$/, '');
      });
    };
    await waitFor(client, interrupted, check, {
      until: () => missing === undefined,
      timeoutMs: endMs - client.clock.monotonicMs(),
    }).catch((error: unknown) => {
      // After Ctrl-C, too, the user must learn how to continue.
      if (missing === undefined || error !== interrupted.reason) throw error;
    });
    if (missing !== undefined)
      throw refused(`Not finished: ${String(missing)}. Repeat this command to continue.`);
  };
}

/** An administrator of another zone has no rights in a namespace that the zone lacks. */
const findInZone = <T>(
  collection: Pick<Collection<T>, 'get'>,
  name: string,
): Promise<T | undefined> => unlessUnavailable(collection.get(name, { isOfOwnZone: true }));

const isSpreadIn = async (client: Client, namespace: string): Promise<boolean> =>
  (await findInZone(client.api.placements(namespace), 'placement')) !== undefined;

async function unlessExisting(creation: Promise<unknown>): Promise<void> {
  await creation.catch((error: unknown) => {
    if (!alreadyExists(error)) throw error;
  });
}

const isEnding = (object: Stored<'Namespace' | 'PersistentVolumeClaim'> | undefined): boolean =>
  object?.metadata.deletionTimestamp !== undefined;

const statusIn = async (
  client: Client,
  { namespace, name }: UndeleteOptions,
): Promise<VolumeUndeletion['status'] | undefined> =>
  (await findInZone(client.api.volumeUndeletions(namespace), name))?.status;

const nameTaken = ({ namespace, name }: UndeleteOptions): Error =>
  refused(
    `Claim ${namespace}/${name} exists, so nothing was changed. To replace its data, stop its pods (\`skein compose stop SERVICE\`, or scale its workload to 0), delete the claim, and add --copy ID with a copy from \`skein volumes trash\`. To get a copy beside it, add --as ${name}-undeleted.`,
  );

/** A zone that is cut off does not know whether another has taken over, and has deleted the claim. */
const nameInDoubt = ({ namespace, name }: UndeleteOptions): Error =>
  refused(
    `Nothing was changed: claim ${namespace}/${name} is still here, but a zone that does not respond may have deleted it. Repeat this command once \`skein zones\` shows all as reachable. To get a copy beside it, add --as ${name}-undeleted.`,
  );

const NAME_TAKEN = 'a claim of this name exists';

/** A zone that returns from an outage takes itself for the home zone for a moment, and shows what was deleted since. */
async function hasTwoHomeZones(zones: Trash['zones'], namespace: string): Promise<boolean> {
  const placements = await Promise.all(
    zones.map(({ client }) => findInZone(client.api.placements(namespace), 'placement')),
  );
  return zones.filter(({ zone }, index) => placements[index]?.status?.home === zone).length > 1;
}

/** What is left of the deleted claim in the zones, or `NAME_TAKEN` for a claim that nobody seems to have deleted. */
async function remainsIn(
  zones: Trash['zones'],
  options: UndeleteOptions,
): Promise<string | undefined> {
  const { namespace, name } = options;
  const holders: (ZoneClient & { readonly isLeftOver: boolean })[] = [];
  for (const zone of zones) {
    const { client } = zone;
    if (isEnding(await findInZone(client.api.namespaces, namespace)))
      return `namespace ${namespace} is still being deleted`;
    const claim = await findInZone(client.api.persistentVolumeClaims(namespace), name);
    if (isEnding(claim))
      return `claim ${namespace}/${name} is still being deleted, because a pod uses it: stop that pod's workload, unless it is stopping`;
    if (claim === undefined) continue;
    // A zone that has left the namespace keeps the claim of its standby until it drops that standby.
    const isLeftOver = isInOtherZone(claim) && !(await isSpreadIn(client, namespace));
    holders.push({ ...zone, isLeftOver });
  }
  if (holders.length > 0 && (await hasTwoHomeZones(zones, namespace)))
    return `a zone has not learned that namespace ${namespace} has another home zone`;
  for (const { client } of holders.filter(({ isLeftOver }) => !isLeftOver)) {
    const path = client.api.persistentVolumeClaims(namespace).path(name);
    if ((await findOriginal(client, path)) !== undefined) return NAME_TAKEN;
  }
  return (
    holders[0] && `zone ${holders[0].zone} has not learned of the deletion of ${namespace}/${name}`
  );
}

/** The id of the copy to which an earlier run has bound the claim, unless this run asks for another. */
async function earlierCopy(
  zones: Trash['zones'],
  { namespace, claim, name, id }: UndeleteOptions,
): Promise<string | undefined> {
  // A claim of another name may have the data of any claim.
  if (id === undefined && name !== claim) return undefined;
  const prefix = undeletedVolumeName('');
  for (const { client } of zones) {
    const { spec, status } =
      (await findInZone(client.api.persistentVolumeClaims(namespace), name)) ?? {};
    if (status?.phase !== 'Bound' || spec?.volumeName?.startsWith(prefix) !== true) continue;
    const found = spec.volumeName.slice(prefix.length);
    if (found === id) return found;
    if (id !== undefined) continue;
    const volume = await findInZone(client.api.persistentVolumes, spec.volumeName);
    const origin = volume?.metadata.annotations?.[UNDELETED_CLAIM];
    if (origin === undefined || origin === `${namespace}/${claim}`) return found;
  }
  return undefined;
}

/** The trash, once the deletion of the claim has ended in all zones. Undefined if the claim exists and stays. */
async function settledTrash(
  context: TrashContext,
  options: UndeleteOptions,
  until: Await,
): Promise<Trash | undefined> {
  let trash = await readTrash(context);
  if (begunCopy(trash, options) !== undefined) return trash;
  let remains: string | undefined;
  await until(async () => {
    const previous = remains;
    remains = await remainsIn(trash.zones, options);
    // A zone that learns of the deletion between two requests shows a claim that stays, but only once.
    if (remains === NAME_TAKEN && previous === NAME_TAKEN) return undefined;
    if (remains === NAME_TAKEN) return remains;
    // The trash is read last, so that it has the volume of a claim that is gone.
    trash = await readTrash(context);
    const name = `${options.namespace}/${options.name}`;
    if (trash.pending.some(({ claim, isLive }) => isLive && claim === name))
      throw refused(
        `The volume of claim ${name} still exists, so nothing was changed. It waits for its StatefulSet to create the claim again.`,
      );
    return remains ?? whyUnsettled(trash, options);
  });
  return remains === NAME_TAKEN ? undefined : trash;
}

/** Creates the namespace if need be, spread as it was. Resolves with the client through which the claim is written. */
async function prepareNamespace(
  context: TrashContext,
  trash: Trash,
  copy: Copy,
  { namespace }: UndeleteOptions,
  until: Await,
): Promise<Client> {
  const { client: own, terminal } = context;
  const { client: holder, isOwn } = zoneOfCopy(trash, copy);
  const createNamespace = (client: Client): Promise<void> =>
    unlessExisting(client.api.namespaces.create({ metadata: { name: namespace } }));
  const hasNamespace = async (client: Client): Promise<boolean> =>
    (await findInZone(client.api.namespaces, namespace)) !== undefined;
  const { spreadOver } = copy.status.origin ?? {};
  const useHolderAlone = async (): Promise<Client> => {
    if (!(await hasNamespace(holder))) await createNamespace(holder);
    if (!isOwn) terminal.err(`Use --zone ${copy.zone} to reach the claim.\n`);
    return holder;
  };
  const notSpread = (zoneFlag: string): Error =>
    refused(
      `Namespace ${namespace} is not spread to zone ${copy.zone}, which has the copy. Run \`skein spread ${namespace}${zoneFlag}\` first, or add --zone ${copy.zone} to get the claim in that zone alone.`,
    );
  if (isOwn || spreadOver === undefined) return useHolderAlone();
  if (await isSpreadIn(holder, namespace)) return (await isSpreadIn(own, namespace)) ? own : holder;
  if (await hasNamespace(own)) throw notSpread('');
  // A new namespace would conflict with one that has stayed in another zone when its spread ended.
  if (await hasNamespace(holder)) return useHolderAlone();
  for (const { zone, client } of trash.zones)
    if (await hasNamespace(client)) throw notSpread(` --zone ${zone}`);
  await createNamespace(own);
  const [{ zone: ownZone }] = trash.zones;
  const zones = [...new Set([...spreadOver, ownZone, copy.zone])];
  const spread = { namespace, zones: spreadOver.length > 0 ? zones : undefined };
  printSpread(terminal, await spreadNamespace(context, spread));
  await until(async () =>
    (await isSpreadIn(holder, namespace))
      ? undefined
      : `zone ${copy.zone} lacks namespace ${namespace}`,
  );
  return own;
}

/** Like `until`, but fails once the namespace has been deleted. One of the same name has nothing to do with the volume. */
async function whileNamespaceLasts(
  until: Await,
  client: Client,
  namespace: string,
): Promise<Await> {
  const readUid = async (): Promise<string | undefined> =>
    (await findInZone(client.api.namespaces, namespace))?.metadata.uid;
  let uid: string | undefined;
  await until(async () => void (uid = await readUid()));
  return (step) =>
    until(async () => {
      if ((await readUid()) !== uid)
        throw refused(
          `Namespace ${namespace} was deleted meanwhile. Repeat this command to continue.`,
        );
      return step();
    });
}

/** A move that was under way may have taken the volume from the holder to another zone. */
async function whyUnbound(
  zones: Trash['zones'],
  holder: Client,
  volume: string,
  { namespace, name }: UndeleteOptions,
): Promise<string | undefined> {
  for (const client of new Set([holder, ...zones.map((zone) => zone.client)])) {
    const found = await findInZone(client.api.persistentVolumeClaims(namespace), name);
    const { volumeName = volume } = found?.spec ?? {};
    if (volumeName === volume && found?.status?.phase === 'Bound') return undefined;
    if (volumeName !== volume && client === holder)
      throw refused(
        `Another claim ${namespace}/${name} was created meanwhile. Delete it, and repeat this command.`,
      );
  }
  return `the claim is not bound: see skein why pvc/${name} -n ${namespace}`;
}

/** The deletion of a namespace takes with it the volume that an earlier run had reserved. */
const isDeletedAgain = async (context: TrashContext, volume: string): Promise<boolean> =>
  (await readTrash(context)).copies.some(
    ({ status }) => status.volume === volume && status.hasData && status.role !== 'standby',
  );

/** Names a zone that has the new claim, and does not know yet where its volume is. */
async function zoneUnaware(
  zones: Trash['zones'],
  holder: Client,
  options: UndeleteOptions,
): Promise<string | undefined> {
  const [holding] = (await statusIn(holder, options))?.zones ?? [];
  if (holding === undefined) return undefined;
  for (const { zone, client } of zones) {
    const status = await statusIn(client, options);
    if (status?.zones.includes(holding) === false) return `zone ${zone} does not know the volume`;
  }
  return undefined;
}

/** Resolves with the copy that the claim is bound to, or with its id if an earlier run has done that. */
export async function undeleteVolume(
  context: TrashContext,
  options: UndeleteOptions,
): Promise<Copy | string> {
  const { terminal } = context;
  const { namespace, claim, name } = options;
  const untilTimeout = awaitingUntil(context, options.timeoutMs);
  const trash = await settledTrash(context, options, untilTimeout);
  if (trash === undefined) {
    const { zones, lacksZones } = await readTrash(context);
    if (lacksZones && (await isSpreadIn(context.client, namespace))) throw nameInDoubt(options);
    const earlier = await earlierCopy(zones, options);
    if (earlier === undefined) throw nameTaken(options);
    return earlier;
  }
  terminal.err(unknownText(trash));
  const copy = chooseCopy(trash, options);
  terminal.out(`Taking ${copyText(copy)}.\n`);
  for (const other of trash.copies)
    if (other !== copy && isCopyOf(other, namespace, claim))
      terminal.out(`  The trash keeps ${copyText(other)}.\n`);

  const { client: holder } = zoneOfCopy(trash, copy);
  const writer = await prepareNamespace(context, trash, copy, options, untilTimeout);
  const until = await whileNamespaceLasts(untilTimeout, writer, namespace);
  const { status } = await holder.api
    .volumeUndeletions(namespace)
    .create<VolumeUndeletion & { readonly status: { readonly volume: string } }>({
      spec: { copy: copy.metadata.name, claim: name },
    });
  const { volume } = status;
  await until(async () => {
    const found = await findInZone(holder.api.deletedVolumes, copy.metadata.name);
    if (found !== undefined && !found.status.hasData) return undefined;
    // A second run of this command may have finished meanwhile.
    if (found === undefined && (await statusIn(holder, options))?.volume === volume)
      return undefined;
    return `${copy.status.node} has not moved the data back: see skein describe pv ${volume}`;
  });

  // A mirror of the claim loses its `volumeName`, so the annotation keeps other zones from creating an empty volume.
  const { metadata, spec } = undeletedClaim(trash.copies, copy, options);
  const annotations = { ...metadata?.annotations, [CLAIM_ZONES]: status.zones.join() };
  const manifest =
    status.zones.length > 0
      ? { metadata: { ...metadata, annotations }, spec }
      : { metadata, spec: { ...spec, volumeName: volume } };
  const claims = writer.api.persistentVolumeClaims(namespace);
  await until(() => unlessExisting(claims.create(manifest)));
  await until(async () => {
    const why = await whyUnbound(trash.zones, holder, volume, options);
    if (why === undefined || !(await isDeletedAgain(context, volume))) return why;
    // Without its volume, the claim would get an empty one.
    const found = await claims.find(name);
    if (found !== undefined && isWaitingFor(found, status))
      await claims.deleteIfPresent(name, { body: { preconditions: { uid: found.metadata.uid } } });
    throw refused(
      `The volume for claim ${namespace}/${name} was deleted meanwhile, and its data is in the trash again. Repeat this command to continue.`,
    );
  });

  await until(() => zoneUnaware(trash.zones, holder, options));
  // From now on the volume itself ties the claim to its zone.
  const untie = { metadata: { annotations: { [CLAIM_ZONES]: null } } };
  await until(async () => void (await claims.patch(name, untie)));
  await holder.api.deletedVolumes.deleteIfPresent(copy.metadata.name);
  return copy;
}
