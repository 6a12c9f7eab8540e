// Gives a copy in the trash a claim again. Each step is derived from the cluster, so a repeated run continues.
//
//   namespace ---> volume, reserved for the claim ---> its node moves the data back ---> claim ---> bound
//
// The claim comes last, so that it never exists without its data.

import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import type { DeletedVolume, VolumeUndeletion } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { delay, portsOf } from '../client/command-ports.ts';
import type { ApiObject } from '../client/watch.ts';
import { spreadCommand } from '../commands/spread.ts';
import { findOriginal } from '../federation/original-object.ts';
import { parseArguments } from '../shell/arguments.ts';
import type { Invocation } from '../shell/command.ts';
import {
  alreadyExists,
  asFailure,
  isConflict,
  isForbidden,
  isNotFound,
  isOutage,
  refused,
} from '../shell/failure.ts';
import {
  claimOfCopy,
  copyText,
  copyWithId,
  isCopyOf,
  pathOfCopy,
  readTrash,
  unknownText,
  zoneOfCopy,
} from './deleted-volumes.ts';
import type { Copy, Trash, ZoneClient } from './deleted-volumes.ts';
import { skeinPath } from './volume-reports.ts';

const POLL_INTERVAL_MS = 250;

export interface UndeleteOptions {
  readonly namespace: string;
  /** The name of the deleted claim. */
  readonly claim: string;
  /** The name of the new claim. */
  readonly name: string;
  /** The id of the copy that the user has chosen. */
  readonly id: string | undefined;
  readonly timeoutMs: number;
}

/**
 * Repeats `step`, also through an outage, until it returns nothing. Otherwise it says what is still missing, for the
 * timeout's message.
 */
type Await = (step: () => Promise<string | void>) => Promise<void>;

function awaitingUntil({ terminal }: Invocation, timeoutMs: number): Await {
  const { clock } = portsOf(terminal);
  const endMs = clock.monotonicMs() + timeoutMs;
  return async (step) => {
    const why = (): Promise<string | void> =>
      step().catch((error: unknown) => {
        if (!isOutage(error)) throw error;
        return asFailure(error).message.replace(/\.$/, '');
      });
    for (let missing = await why(); missing !== undefined; missing = await why()) {
      if (clock.monotonicMs() > endMs || terminal.interrupted.aborted)
        throw refused(`Not finished: ${missing}. Repeat this command to continue.`);
      await delay(clock, POLL_INTERVAL_MS);
    }
  };
}

/** An administrator of another zone has no rights in a namespace that the zone lacks. */
const find = <T = ApiObject>(client: Client, path: string): Promise<T | undefined> =>
  client.json<T>({ path, isOfOwnZone: true }).catch((error: unknown) => {
    if (!isNotFound(error) && !isForbidden(error)) throw error;
    return undefined;
  });

async function create(client: Client, path: string, body: object): Promise<void> {
  await client.json({ method: 'POST', path, body }).catch((error: unknown) => {
    if (!alreadyExists(error)) throw error;
  });
}

async function remove(client: Client, path: string, body?: object): Promise<void> {
  await client.json({ method: 'DELETE', path, body }).catch((error: unknown) => {
    if (!isNotFound(error) && !isConflict(error)) throw error;
  });
}

const isEnding = (object: ApiObject | undefined): boolean =>
  object?.metadata?.deletionTimestamp !== undefined;

const namespacePath = (namespace: string): string =>
  `/api/v1/namespaces/${encodeURIComponent(namespace)}`;
const claimsPath = (namespace: string): string =>
  `${namespacePath(namespace)}/persistentvolumeclaims`;
const claimPath = ({ namespace, name }: UndeleteOptions): string =>
  `${claimsPath(namespace)}/${encodeURIComponent(name)}`;

const undeletionsPath = (namespace: string): string => skeinPath(namespace, 'volumeundeletions');

const statusIn = async (
  client: Client,
  { namespace, name }: UndeleteOptions,
): Promise<VolumeUndeletion['status'] | undefined> =>
  (await find<VolumeUndeletion>(client, `${undeletionsPath(namespace)}/${name}`))?.status;

const begunCopy = (
  { copies }: Pick<Trash, 'copies'>,
  { namespace, name }: UndeleteOptions,
): Copy | undefined => copies.find(({ status }) => status.undeletingAs === `${namespace}/${name}`);

function noCopyText(
  { copies, unknown }: Pick<Trash, 'copies' | 'unknown'>,
  { namespace, claim }: UndeleteOptions,
): string {
  if (unknown.length > 0)
    return `The trash has no known copy of claim ${namespace}/${claim}. Repeat this command once all copies are known, and before you deploy again.`;
  const namesake = copies.find(({ status }) => status.origin?.claim === claim);
  const hint =
    namesake === undefined
      ? '`skein volumes trash` lists what it has'
      : `It has ${claimOfCopy(namesake)}: add -n ${namesake.status.origin?.namespace}`;
  return `The trash has no copy of claim ${namespace}/${claim}. ${hint}.`;
}

/** The copy that an earlier run has begun with, else the user's choice, else the newest. Throws if there is none. Pure. */
export function chooseCopy(
  trash: Pick<Trash, 'copies' | 'unknown'>,
  options: UndeleteOptions,
): Copy {
  const { namespace, claim, name, id } = options;
  const begun = begunCopy(trash, options);
  if (begun !== undefined && (id ?? begun.status.id) !== begun.status.id)
    throw refused(
      `Claim ${namespace}/${name} is being undeleted from copy ${begun.status.id}. Finish that without --copy, or give the other copy another name with --as NAME.`,
    );
  if (begun !== undefined) return begun;
  if (id !== undefined) return copyWithId(trash, id);
  const newest = trash.copies.find((copy) => isCopyOf(copy, namespace, claim));
  if (newest === undefined) throw refused(noCopyText(trash, options));
  // An unknown copy may be a later state of this volume, or the volume that this one has replaced.
  if (trash.unknown.length > 0)
    throw refused(
      `The newest known data is ${copyText(newest)}, but a machine or zone whose copies are unknown may have the data that you want. Retry once they are known, or add --copy ${newest.status.id}.`,
    );
  return newest;
}

const nameTaken = ({ namespace, name }: UndeleteOptions): Error =>
  refused(
    `Claim ${namespace}/${name} exists, so nothing was changed. To replace its data, choose a copy from \`skein volumes trash\`, delete the claim, and add --copy ID. To get a copy beside it, add --as ${name}-undeleted.`,
  );

/** What is left of the deleted claim in the zones. Throws if the name belongs to a claim that stays. */
async function remainsIn(
  zones: Trash['zones'],
  options: UndeleteOptions,
): Promise<string | undefined> {
  const { namespace, name } = options;
  const holders: ZoneClient[] = [];
  for (const zone of zones) {
    const { client } = zone;
    if (isEnding(await find(client, namespacePath(namespace))))
      return `namespace ${namespace} is still being deleted`;
    const claim = await find(client, claimPath(options));
    if (isEnding(claim))
      return `claim ${namespace}/${name} is still being deleted, because a pod uses it`;
    if (claim !== undefined) holders.push(zone);
  }
  for (const { client } of holders)
    if ((await findOriginal(client, claimPath(options))) !== undefined) throw nameTaken(options);
  return (
    holders[0] && `zone ${holders[0].zone} has not learned of the deletion of ${namespace}/${name}`
  );
}

/** Why it is too early to choose a copy: the newest may be on its way, or a standby still has the claim's name. Pure. */
export function whyUnsettled(
  { pending, unknown }: Pick<Trash, 'pending' | 'unknown'>,
  { namespace, claim, name, id }: UndeleteOptions,
): string | undefined {
  if (id !== undefined) return undefined;
  // A standby stays while its primary is unreachable.
  const awaited = pending.find(({ claim: of, isStandby }) =>
    isStandby
      ? of === `${namespace}/${name}` && unknown.length === 0
      : of === `${namespace}/${claim}`,
  );
  return (
    awaited &&
    `the volume of ${awaited.claim} on ${awaited.node} is not in the trash yet; --copy ID takes a copy that is`
  );
}

/** The trash, once the deletion of the claim has ended in all zones. */
async function settledTrash(
  invocation: Invocation,
  options: UndeleteOptions,
  until: Await,
): Promise<Trash> {
  let trash = await readTrash(invocation);
  if (begunCopy(trash, options) !== undefined) return trash;
  await until(() => remainsIn(trash.zones, options));
  await until(async () => {
    trash = await readTrash(invocation);
    const name = `${options.namespace}/${options.name}`;
    if (trash.pending.some(({ claim, isLive }) => isLive && claim === name))
      throw nameTaken(options);
    return whyUnsettled(trash, options);
  });
  return trash;
}

/** Creates the namespace if need be, spread as it was. Resolves with the client through which the claim is written. */
async function prepareNamespace(
  invocation: Invocation,
  trash: Trash,
  copy: Copy,
  { namespace }: UndeleteOptions,
  until: Await,
): Promise<Client> {
  const { client: own } = await invocation.session();
  const { client: holder, isOwn } = zoneOfCopy(trash, copy);
  const body = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } };
  const hasNamespace = async (client: Client): Promise<boolean> =>
    (await find(client, namespacePath(namespace))) !== undefined;
  const isSpreadIn = async (client: Client): Promise<boolean> =>
    (await find(client, `${skeinPath(namespace, 'placements')}/placement`)) !== undefined;
  const { spreadOver } = copy.status.origin ?? {};
  if (isOwn || spreadOver === undefined) {
    if (!(await hasNamespace(holder))) await create(holder, '/api/v1/namespaces', body);
    if (!isOwn) invocation.terminal.err(`Use --zone ${copy.zone} to reach the claim.\n`);
    return holder;
  }
  if (await isSpreadIn(holder)) return (await isSpreadIn(own)) ? own : holder;
  if (await hasNamespace(own))
    throw refused(
      `Namespace ${namespace} is not spread to zone ${copy.zone}, which has the copy. Run \`skein spread ${namespace}\` first, or add --zone ${copy.zone} to get the claim in that zone alone.`,
    );
  await create(own, '/api/v1/namespaces', body);
  const ownZone = trash.zones.find((zone) => zone.isOwn)!.zone;
  const zones = [...new Set([...spreadOver, ownZone, copy.zone])];
  const words = [namespace, ...(spreadOver.length > 0 ? [`--over=${zones.join()}`] : [])];
  const args = parseArguments(spreadCommand, words);
  await spreadCommand.run({ ...invocation, command: spreadCommand, args });
  await until(async () =>
    (await isSpreadIn(holder)) ? undefined : `zone ${copy.zone} lacks namespace ${namespace}`,
  );
  return own;
}

/** Under another name, the claim gets no labels or annotations, so that no Compose project takes it for its own. Pure. */
export function undeletedClaim(
  copies: readonly Copy[],
  { status }: Copy,
  { namespace, name }: Pick<UndeleteOptions, 'namespace' | 'name'>,
): PersistentVolumeClaim {
  // The node of a standby may never have seen the claim.
  const [details] = [status, ...copies.map((copy) => copy.status)].flatMap(({ volume, origin }) =>
    volume === status.volume && origin?.claim === name ? (origin.details ?? []) : [],
  );
  const { labels = {}, annotations = {} } = details ?? {};
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name, labels, annotations: { ...annotations } },
    spec: {
      accessModes: status.origin?.accessModes ?? ['ReadWriteOnce'],
      storageClassName: status.storageClassName,
      resources: { requests: { storage: status.size } },
    },
  };
}

/**
 * A pod is marked as a single writer when it is created, and only if its claim exists. Without the mark it is not
 * fenced, or never starts. Pure.
 */
export const lacksWriterMark = ({ metadata, spec, status }: Pod, claim: string): boolean =>
  status?.phase === 'Pending' &&
  metadata?.annotations?.['skein.dev/single-writer'] === undefined &&
  (spec?.volumes ?? []).some(
    ({ persistentVolumeClaim: source }) => source?.claimName === claim && source.readOnly !== true,
  );

/** Has controllers replace the pods that have waited for the claim since before it existed. */
async function replaceWaitingPods(
  { terminal }: Invocation,
  client: Client,
  { namespace, name: claim }: UndeleteOptions,
): Promise<void> {
  const path = `${namespacePath(namespace)}/pods`;
  const { items } = await client.json<{ readonly items: readonly Pod[] }>({
    path,
    isOfOwnZone: true,
  });
  for (const { metadata } of items.filter((pod) => lacksWriterMark(pod, claim))) {
    const { name, uid, ownerReferences = [] } = metadata!;
    if (ownerReferences.some(({ controller }) => controller === true))
      await remove(client, `${path}/${name}`, { preconditions: { uid } });
    else
      terminal.err(
        `Warning: pod ${name} is older than the claim, so it cannot be fenced: create it again\n`,
      );
  }
}

/** Names a zone that has the new claim, and does not know yet where its volume is. */
async function zoneUnaware(
  zones: Trash['zones'],
  holder: Client,
  options: UndeleteOptions,
): Promise<string | undefined> {
  const [holding] = (await statusIn(holder, options))?.zones ?? [];
  for (const { zone, client } of holding === undefined ? [] : zones) {
    const status = await statusIn(client, options);
    if (status?.zones.includes(holding!) === false) return `zone ${zone} does not know the volume`;
  }
  return undefined;
}

/** Resolves with the copy that the claim is bound to. */
export async function undeleteVolume(
  invocation: Invocation,
  options: UndeleteOptions,
): Promise<Copy> {
  const { terminal } = invocation;
  const { CLAIM_ZONES } = await portsOf(terminal).loadModule(import('../../actors/index.ts'));
  const { namespace, claim, name } = options;
  const until = awaitingUntil(invocation, options.timeoutMs);
  const trash = await settledTrash(invocation, options, until);
  terminal.err(unknownText(trash));
  const copy = chooseCopy(trash, options);
  terminal.out(`Taking ${copyText(copy)}.\n`);
  for (const other of trash.copies.filter((one) => one !== copy && isCopyOf(one, namespace, claim)))
    terminal.out(`  The trash keeps ${copyText(other)}.\n`);

  const { client: holder } = zoneOfCopy(trash, copy);
  const writer = await prepareNamespace(invocation, trash, copy, options, until);
  const body = {
    apiVersion: 'skein.dev/v1',
    kind: 'VolumeUndeletion',
    spec: { copy: copy.metadata.name, claim: name },
  };
  const { status } = await holder.json<VolumeUndeletion>({
    method: 'POST',
    path: undeletionsPath(namespace),
    body,
  });
  const volume = status.volume!;
  await until(async () => {
    const found = await find<DeletedVolume>(holder, pathOfCopy(copy));
    // A second run of this command may have finished meanwhile.
    if (
      found === undefined
        ? (await statusIn(holder, options))?.volume === volume
        : !found.status.hasData
    )
      return undefined;
    return `${copy.status.node} has not moved the data back: see skein describe pv ${volume}`;
  });

  // A mirror of the claim loses its `volumeName`, so the annotation keeps other zones from creating an empty volume.
  const manifest = undeletedClaim(trash.copies, copy, options);
  if (status.zones.length > 0) manifest.metadata!.annotations![CLAIM_ZONES] = status.zones.join();
  else manifest.spec!.volumeName = volume;
  await until(() => create(writer, claimsPath(namespace), manifest));
  await until(async () => {
    const found = await find<PersistentVolumeClaim>(holder, claimPath(options));
    const { volumeName = volume } = found?.spec ?? {};
    if (volumeName !== volume)
      throw refused(
        `Another claim ${namespace}/${name} was created meanwhile. Delete it, and repeat this command.`,
      );
    return found?.status?.phase === 'Bound'
      ? undefined
      : `the claim is not bound: see skein why pvc/${name} -n ${namespace}`;
  });
  if (copy.status.role !== 'volume') await replaceWaitingPods(invocation, holder, options);

  await until(() => zoneUnaware(trash.zones, holder, options));
  // From now on the volume itself ties the claim to its zone.
  const untie = {
    method: 'PATCH',
    path: claimPath(options),
    contentType: 'application/merge-patch+json',
    body: { metadata: { annotations: { [CLAIM_ZONES]: null } } },
  };
  await until(async () => void (await writer.json(untie)));
  await remove(holder, pathOfCopy(copy));
  return copy;
}
