// Finds or creates a pod that has a claim mounted, so that the peer of its node can read or write the files.

import type { Client } from '../client/client.ts';
import { isNotFound, refused, isForbidden } from '../shell/failure.ts';
import {
  isPodActive,
  podProblem,
  volumeNameIn,
  type HeldClaim,
  type NamedClaim,
} from './claim-pods.ts';
import type { OperationContext } from '../client/session.ts';
import { nodeOfLocalVolume, holderPod, TEMPORARY_LABEL, type Stored } from '../../actors/index.ts';
import { undo } from './storage-context.ts';
import { asTemporary, whileRenewed } from '../client/temporary-objects.ts';
import { waitFor } from '../client/waiting.ts';
import { randomHex } from '../../runtime/index.ts';

/** A pod, and the name that the claim's volume has in it. */
export interface ClaimMount {
  readonly pod: string;
  readonly volume: string;
}

/** Rejects with NotFound, and has no effect, while the volume is not mounted. */
type MountAction<T> = (mount: ClaimMount) => Promise<T>;

/** Volumes may have to be provisioned, attached and checked first. */
const MOUNT_TIMEOUT_MS = 180_000;
const NO_RESOURCES = { cpu: '0', memory: '0' };

/** A volume that cannot be provisioned or mounted says why only in Events. */
async function lastWarning(
  { api }: Client,
  { namespace, name }: NamedClaim,
  pod: Stored<'Pod'>,
): Promise<string | undefined> {
  const events = await api
    .events(namespace)
    .list({ query: { fieldSelector: 'type=Warning' } })
    .catch(() => []);
  const claim = await api.persistentVolumeClaims(namespace).find(name);
  const about = (uid: string | undefined): string | undefined =>
    events.findLast(({ involvedObject }) => involvedObject.uid === uid)?.message;
  return (claim && about(claim.metadata.uid)) ?? about(pod.metadata.uid);
}

/** The pods that name the claim. */
export async function podsWith(
  client: Client,
  { namespace, name }: NamedClaim,
): Promise<readonly Stored<'Pod'>[]> {
  const pods = await client.api.pods(namespace).list();
  return pods.filter((pod) => volumeNameIn(pod, name) !== undefined);
}

/**
 * Uses an existing pod of the application if possible, so that quotas, Pod Security and access modes do not matter.
 * Otherwise a temporary holder pod exists while `act` runs.
 */
export async function withMountedClaim<T>(
  context: OperationContext,
  claim: HeldClaim,
  act: MountAction<T>,
): Promise<T> {
  const { client } = context;
  const active = (await podsWith(client, claim)).filter(isPodActive);
  // The holder of another command ends with that command, or has outlived it.
  const users = active.filter(({ metadata }) => metadata.labels?.[TEMPORARY_LABEL] === undefined);
  const running = users.filter(({ status }) => status?.phase === 'Running');
  // A lost machine may still have pods that are listed as running.
  const user = running.find((pod) => podProblem(pod) === undefined) ?? running[0];
  if (!claim.isReadOnly && users[0] !== undefined) {
    return untilMounted(context, claim, user ?? users[0], act);
  }
  try {
    if (user !== undefined) return await act(mountIn(user, claim));
  } catch (error) {
    // The pod may have ended meanwhile.
    if (!isNotFound(error)) throw error;
  }
  const node = user?.spec?.nodeName ?? (await nodeOf(client, claim));
  const holder = await createHolder(client, claim, node);
  try {
    const renew = (patch: object): Promise<unknown> =>
      client.api.pods(claim.namespace).patch(holder.metadata.name, patch);
    return await whileRenewed(client.clock, renew, () => untilMounted(context, claim, holder, act));
  } finally {
    await undo(client, () =>
      client.api.pods(claim.namespace).deleteIfPresent(holder.metadata.name),
    );
  }
}

const mountIn = (pod: Stored<'Pod'>, claim: HeldClaim): ClaimMount => ({
  pod: pod.metadata.name,
  volume: volumeNameIn(pod, claim.name) ?? '',
});

/** The node with the directory of a local volume. */
async function nodeOf(client: Client, { volumeName }: HeldClaim): Promise<string | undefined> {
  if (volumeName === undefined) return undefined;
  return nodeOfLocalVolume(await client.api.persistentVolumes.get(volumeName));
}

async function createHolder(
  client: Client,
  claim: HeldClaim,
  node: string | undefined,
): Promise<Stored<'Pod'>> {
  const name = `skein-holds-${randomHex(client.random, 4)}`;
  const { namespace, isReadOnly, volumeName } = claim;
  const isFirstConsumer = volumeName === undefined && !isReadOnly;
  const companions = (isFirstConsumer && claim.companions) || [];
  const holder = {
    name,
    namespace,
    claim: claim.name,
    isReadOnly,
    node,
    isFirstConsumer,
    companions,
  };
  const create = (resources: object): Promise<Stored<'Pod'>> =>
    client.api
      .pods(namespace)
      .create(asTemporary(holderPod({ ...holder, resources }), 'holder'), { isQuiet: true });
  // Tries without resources first, since a LimitRange may refuse zero; then with zero, since a ResourceQuota may refuse
  // anything else.
  return create({}).catch((error: unknown) => {
    if (!isForbidden(error)) throw error;
    return create({ requests: NO_RESOURCES, limits: NO_RESOURCES });
  });
}

type MountAttempt<T> =
  | { readonly type: 'done'; readonly value: T }
  | { readonly type: 'failed'; readonly error: unknown }
  | { readonly type: 'not-mounted'; readonly pod: Stored<'Pod'> };

/** The pod's containers need not start: volumes are mounted before that. */
export async function untilMounted<T>(
  { client, terminal }: OperationContext,
  claim: HeldClaim,
  pod: Stored<'Pod'>,
  act: MountAction<T>,
): Promise<T> {
  const mount = mountIn(pod, claim);
  const attempt = async (): Promise<MountAttempt<T>> => {
    try {
      return { type: 'done', value: await act(mount) };
    } catch (error) {
      // Not thrown, because the wait would repeat `act` after an outage, when it may have written a part of the data.
      if (!isNotFound(error)) return { type: 'failed', error };
    }
    const current = await client.api.pods(claim.namespace).get(mount.pod);
    const problem = podProblem(current);
    if (current.spec?.nodeName === undefined && problem !== undefined)
      client.note(`Waiting for claim ${claim.name}: ${problem}`);
    return { type: 'not-mounted', pod: current };
  };
  const last = await waitFor(client, terminal.interrupted, attempt, {
    until: (outcome) => outcome.type !== 'not-mounted' || !isPodActive(outcome.pod),
    timeoutMs: MOUNT_TIMEOUT_MS,
  });
  if (last.type === 'done') return last.value;
  if (last.type === 'failed') throw last.error;
  const why =
    (await lastWarning(client, claim, last.pod)) ?? podProblem(last.pod) ?? 'the pod has ended';
  throw refused(`Claim ${claim.name} is not mounted for pod ${mount.pod}: ${why}`);
}
