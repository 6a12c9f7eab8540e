// Gives a copy in the trash a claim again. Each step is derived from the cluster, so a repeated run continues.
//
//   namespace ---> volume, reserved for the claim ---> its node moves the data back ---> claim ---> bound
//
// The claim comes last, so that it never exists without its data.

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import type { DeletedVolume, VolumeUndeletion } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { delay, portsOf } from '../client/command-ports.ts';
import type { ApiObject } from '../client/watch.ts';
import { findOriginal } from '../client/zones/original-object.ts';
import type { Invocation } from '../shell/command.ts';
import {
  alreadyExists,
  asFailure,
  isForbidden,
  isNotFound,
  isOutage,
  refused,
} from '../shell/failure.ts';
import {
  copyText,
  isCopyOf,
  pathOfCopy,
  readTrash,
  unknownText,
  zoneOfCopy,
} from './deleted-volumes.ts';
import type { Copy, Trash, ZoneClient } from './deleted-volumes.ts';
import { begunCopy, chooseCopy, undeletedClaim, whyUnsettled } from './undeletion-plan.ts';
import type { UndeleteOptions } from './undeletion-plan.ts';
import { skeinPath } from './volume-reports.ts';
import { printSpread, spreadNamespace } from '../zones/spreading.ts';

const POLL_INTERVAL_MS = 250;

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

async function remove(client: Client, path: string): Promise<void> {
  await client.json({ method: 'DELETE', path }).catch((error: unknown) => {
    if (!isNotFound(error)) throw error;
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

/** The trash, once the deletion of the claim has ended in all zones. */
async function settledTrash(
  invocation: Invocation,
  options: UndeleteOptions,
  until: Await,
): Promise<Trash> {
  let trash = await readTrash(invocation);
  if (begunCopy(trash, options) !== undefined) return trash;
  await until(async () => {
    // The trash is read last, so that it has the volume of a claim that is gone.
    const remains = await remainsIn(trash.zones, options);
    trash = await readTrash(invocation);
    const name = `${options.namespace}/${options.name}`;
    if (trash.pending.some(({ claim, isLive }) => isLive && claim === name))
      throw nameTaken(options);
    return remains ?? whyUnsettled(trash, options);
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
  const { terminal } = invocation;
  const { client } = await invocation.session();
  const spread = { namespace, zones: spreadOver.length > 0 ? zones : undefined };
  printSpread(terminal, await spreadNamespace({ client, terminal }, spread));
  await until(async () =>
    (await isSpreadIn(holder)) ? undefined : `zone ${copy.zone} lacks namespace ${namespace}`,
  );
  return own;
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
