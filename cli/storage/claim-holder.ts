// Finds or creates a pod that has a claim mounted, so that the peer of its node can read or write the files.

import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { Client } from '../client/client.ts';
import type { Invocation } from '../shell/command.ts';
import { asFailure, isNotFound, refused } from '../shell/failure.ts';
import type { ApiList, ApiObject } from '../client/watch.ts';
import { isPodActive, podProblem, volumeNameIn, type HeldClaim } from './claim-pods.ts';

/** A pod, and the name that the claim's volume has in it. */
export interface ClaimMount {
  readonly pod: string;
  readonly volume: string;
}

/** Rejects with NotFound, and has no effect, while the volume is not mounted. */
type MountAction<T> = (mount: ClaimMount) => Promise<T>;

/** Volumes may have to be provisioned, attached and checked first. */
const MOUNT_TIMEOUT_MS = 180_000;
export const POLL_INTERVAL_MS = 250;
const NO_RESOURCES = { cpu: '0', memory: '0' };

const podsPath = (namespace: string): string => `/api/v1/namespaces/${namespace}/pods`;

/** The pods that name the claim. */
export async function podsWith(
  client: Client,
  { namespace, name }: Pick<HeldClaim, 'namespace' | 'name'>,
): Promise<readonly ApiObject[]> {
  const { items } = await client.json<ApiList>({ path: podsPath(namespace) });
  return items.filter((pod) => volumeNameIn(pod, name) !== undefined);
}

/**
 * Uses an existing pod of the application if possible, so that quotas, Pod Security and access modes do not matter.
 * Otherwise a temporary holder pod exists while `act` runs.
 */
export async function withMountedClaim<T>(
  invocation: Invocation,
  claim: HeldClaim,
  act: MountAction<T>,
): Promise<T> {
  const { client } = await invocation.session();
  const users = (await podsWith(client, claim)).filter(isPodActive);
  const running = users.filter(({ status }) => status?.['phase'] === 'Running');
  // A lost machine may still have pods that are listed as running.
  const user = running.find((pod) => podProblem(pod) === undefined) ?? running[0];
  if (!claim.isReadOnly && users[0] !== undefined) {
    return untilMounted(invocation, claim, user ?? users[0], act);
  }
  try {
    if (user !== undefined) return await act(mountIn(user, claim));
  } catch (error) {
    // After a restart, a peer of 0.2.0 does not know the mounts of running pods.
    if (!isNotFound(error)) throw error;
  }
  const node = (user?.spec?.['nodeName'] as string | undefined) ?? (await nodeOf(client, claim));
  const holder = await createHolder(client, claim, node);
  try {
    return await untilMounted(invocation, claim, holder, act);
  } finally {
    const path = `${podsPath(claim.namespace)}/${holder.metadata?.name}`;
    await client.json({ method: 'DELETE', path }).catch((error: unknown) => {
      if (!isNotFound(error)) throw error;
    });
  }
}

const mountIn = (pod: ApiObject, claim: HeldClaim): ClaimMount => ({
  pod: pod.metadata?.name ?? '',
  volume: volumeNameIn(pod, claim.name)!,
});

/** The node with the directory of a local volume. */
async function nodeOf(client: Client, { volumeName }: HeldClaim): Promise<string | undefined> {
  if (volumeName === undefined) return undefined;
  const { nodeOfLocalVolume } = await import('../../actors/index.ts');
  return nodeOfLocalVolume(await client.json({ path: `/api/v1/persistentvolumes/${volumeName}` }));
}

async function createHolder(
  client: Client,
  claim: HeldClaim,
  node: string | undefined,
): Promise<ApiObject> {
  const name = `skein-holds-${randomBytes(4).toString('hex')}`;
  const { holderPod } = await import('../../actors/index.ts');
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
  const create = (resources: object): Promise<ApiObject> =>
    client.json({
      method: 'POST',
      path: podsPath(claim.namespace),
      body: holderPod({ ...holder, resources }),
      isQuiet: true,
    });
  // Tries without resources first, since a LimitRange may refuse zero; then with zero, since a ResourceQuota may refuse
  // anything else.
  return create({}).catch((error: unknown) => {
    if (asFailure(error).status?.code !== 403) throw error;
    return create({ requests: NO_RESOURCES, limits: NO_RESOURCES });
  });
}

/** The pod's containers need not start: volumes are mounted before that. */
async function untilMounted<T>(
  { session, terminal }: Invocation,
  claim: HeldClaim,
  pod: ApiObject,
  act: MountAction<T>,
): Promise<T> {
  const { client } = await session();
  const mount = mountIn(pod, claim);
  for (const deadlineMs = Date.now() + MOUNT_TIMEOUT_MS; ;) {
    try {
      return await act(mount);
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
    const current = await client.json<ApiObject>({
      path: `${podsPath(claim.namespace)}/${mount.pod}`,
    });
    const isPending = current.spec?.['nodeName'] === undefined && podProblem(current) !== undefined;
    if (isPending) client.note(`Waiting for claim ${claim.name}: ${podProblem(current)}`);
    if (!isPodActive(current) || Date.now() > deadlineMs) {
      const why = podProblem(current) ?? 'the pod has ended';
      throw refused(`Claim ${claim.name} is not mounted for pod ${mount.pod}: ${why}`);
    }
    await delay(POLL_INTERVAL_MS, undefined, { signal: terminal.interrupted });
  }
}
