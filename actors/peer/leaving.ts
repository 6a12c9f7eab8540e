// Takes a peer out of its zone permanently: drains its node, hands over its images and its vote, ends its membership.
//
//   images handed over -> cordoned -> drained -> Node removed -> out of the zone's log -> left the mesh

import type { PeerParts } from '../resources/peer-parts.ts';
import { failed, ok, SkeinError, wait, type Clock, type Result } from '../../runtime/index.ts';
import type { ApiHandler } from '../api/api-server.ts';
import { bodyOf } from '../api/request/api-request.ts';
import type { Status } from '../api/status.ts';
import type { Objects } from '../objects/objects.ts';
import { handOverFromPeer } from '../resources/images/handover-resource.ts';
import { soleReplicaRefusal } from '../objects/storage/replicated-volumes.ts';
import { soleSnapshotRefusal } from '../objects/storage/volume-replicas.ts';

/** How long the Node of a peer that has just started may take to appear in the log. */
const REGISTRATION_TIMEOUT_MS = 10_000;
/** For each of the two handovers: before the node is drained, and after it. */
const HANDOVER_TIMEOUT_MS = 60_000;
const DRAIN_TIMEOUT_MS = 90_000;
const REPLICA_REMOVAL_TIMEOUT_MS = 20_000;
const POLL_INTERVAL_MS = 100;
/**
 * A pod that does not end is evicted again, because the first request may have been lost, for example without a
 * leader.
 */
const EVICT_RETRY_MS = 3_000;
const ATTEMPTS_LIMIT = 20;
/** An error message names at most this many pods. */
const LISTED_PODS_LIMIT = 5;

/** Asks the API to evict a pod. Resolves with the reason if a disruption budget forbids it. */
export type Evict = (pod: {
  readonly namespace: string;
  readonly name: string;
}) => Promise<string | undefined>;

/** Evicts pods through this peer's own API, as the user of its node. So grace periods and disruption budgets apply. */
export const evictThrough =
  (gateway: ApiHandler, node: string): Evict =>
  async ({ namespace, name }) => {
    const eviction = {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { namespace, name },
    };
    const response = await gateway.handle({
      method: 'POST',
      path: `/api/v1/namespaces/${namespace}/pods/${name}/eviction`,
      query: new URLSearchParams(),
      headers: { 'content-type': 'application/json' },
      body: Buffer.from(JSON.stringify(eviction)),
      certificateUser: { name: `system:node:${node}`, groups: ['system:nodes'] },
    });
    if (response.status !== 429) return undefined;
    const { message, details } = bodyOf(response) as Partial<Status>;
    return details?.causes?.[0]?.message ?? message;
  };

/**
 * Errors: forbidden (the last peer, or the last one that is no witness), timeout (pods did not end), unavailable (no
 * other full peer that runs pods is alive to take over, or it has the only copy of an image and `leavesData` is false).
 * Completed steps are not undone, and the next call continues from there.
 */
export async function leaveZone(
  name: string,
  {
    objects,
    zoneLog,
    mesh,
    store,
    work,
  }: Pick<PeerParts, 'objects' | 'zoneLog' | 'mesh' | 'store' | 'work'>,
  evict: Evict,
  clock: Clock,
  leavesData = false,
): Promise<Result<void>> {
  const { voters, learners, witnesses } = store.status();
  if (voters.length === 0) {
    const sentence = 'this peer has not synced with its zone yet: try again once it is Ready';
    return failed(new SkeinError('unavailable', sentence));
  }
  const others = [...voters, ...learners].filter((peer) => peer !== mesh.self);
  if (others.length === 0) {
    const sentence = mesh.members().some(({ status, facts }) => status !== 'left' && facts.isLight)
      ? 'this is the only full peer of its zone: join a peer with enough memory, or raise the count in FullPeerSettings'
      : 'this is the last peer of its zone: stop it instead of leaving';
    return failed(new SkeinError('forbidden', sentence));
  }
  const full = others.filter((peer) => !witnesses.includes(peer));
  if (full.length === 0) {
    const sentence =
      'the other peers of this zone are witnesses, which run no pods: join another peer first, or stop this one instead of leaving';
    return failed(new SkeinError('forbidden', sentence));
  }
  if (!full.some((peer) => mesh.member(peer)?.status === 'alive')) {
    const names = full.map((peer) => mesh.member(peer)?.facts.name ?? peer).join(', ');
    const sentence = `none of the other peers that run pods is alive (${names}): bring one back before this one leaves`;
    return failed(new SkeinError('unavailable', sentence));
  }
  // If the Node were registered after its removal, it would stay forever.
  const isKnown = work?.registered ?? Promise.resolve(true);
  const isLate = wait(clock, REGISTRATION_TIMEOUT_MS).then(() => false);
  if (!(await Promise.race([isKnown, isLate]))) {
    const sentence = 'the Node of this peer is not registered yet: try again once it is Ready';
    return failed(new SkeinError('unavailable', sentence));
  }
  const handOver = async (): Promise<Result<void>> => {
    if (work?.images === undefined) return ok(undefined);
    const parts = { objects, mesh, store, work };
    const self = { peer: mesh.self, name };
    const { message } = await handOverFromPeer(parts, clock, self, HANDOVER_TIMEOUT_MS);
    return message === undefined || leavesData
      ? ok(undefined)
      : failed(new SkeinError('unavailable', `${message}. --leave-data leaves without them`));
  };
  const handedOver = await handOver();
  if (!handedOver.ok) return handedOver;
  const cordoned = await cordon(objects, name);
  if (!cordoned.ok) return cordoned;
  const drained = await drain(objects, name, evict, clock);
  if (!drained.ok) return drained;
  const why =
    soleReplicaRefusal(objects.view.list('PersistentVolume'), name) ??
    soleSnapshotRefusal(store.view, name);
  if (why !== undefined) {
    return failed(new SkeinError('unavailable', `${why}: try again then, or delete the data`));
  }
  // Meanwhile an image may have been loaded, or its new holder may have begun to leave.
  const handedOverAgain = await handOver();
  if (!handedOverAgain.ok) return handedOverAgain;
  // Removes the volume replicas, or their DRBD devices would keep running without a Skein peer. A hung disk does not
  // block leaving.
  await Promise.race([work?.evacuateReplicas(), wait(clock, REPLICA_REMOVAL_TIMEOUT_MS)]);
  work?.letGo();
  const removed = await removeNode(objects, name);
  if (!removed.ok) return removed;
  const left = await zoneLog.leave();
  if (!left.ok) return left;
  await mesh.leave();
  await work?.nftables?.remove();
  return ok(undefined);
}

async function cordon(objects: Objects, name: string): Promise<Result<unknown>> {
  return again(() => {
    const node = objects.view.get('Node', '', name);
    if (node === undefined || node.spec?.unschedulable === true) return undefined;
    const object = { ...node, spec: { ...node.spec, unschedulable: true } };
    return objects.write([{ type: 'update', kind: 'Node', object }]);
  });
}

async function drain(
  objects: Objects,
  name: string,
  evict: Evict,
  clock: Clock,
): Promise<Result<void>> {
  const untilMs = clock.monotonicMs() + DRAIN_TIMEOUT_MS;
  const askedAtMs = new Map<string, number>();
  const held = new Map<string, string>();
  for (;;) {
    const pods = objects.view.podsOnNode(name);
    if (pods.length === 0) return ok(undefined);
    if (clock.monotonicMs() > untilMs) {
      const reasons = pods.flatMap(({ metadata }) => held.get(metadata.uid) ?? []);
      const sentence =
        reasons.length > 0
          ? `${reasons.length} pods cannot be evicted now: ${reasons.slice(0, LISTED_PODS_LIMIT).join('; ')}. Add replicas or change the disruption budget, and try again`
          : `${pods.length} pods did not terminate within ${DRAIN_TIMEOUT_MS / 1000} s; delete them with --grace-period=0 and try again`;
      return failed(new SkeinError('timeout', sentence));
    }
    for (const { metadata } of pods) {
      const { namespace, name: pod, uid, deletionTimestamp } = metadata;
      const nowMs = clock.monotonicMs();
      const isAsked = nowMs - (askedAtMs.get(uid) ?? Number.NEGATIVE_INFINITY) < EVICT_RETRY_MS;
      if (isAsked || deletionTimestamp !== undefined) continue;
      askedAtMs.set(uid, nowMs);
      const why = await evict({ namespace, name: pod });
      if (why === undefined) held.delete(uid);
      else held.set(uid, `${namespace}/${pod}: ${why}`);
    }
    await wait(clock, POLL_INTERVAL_MS);
  }
}

async function removeNode(objects: Objects, name: string): Promise<Result<unknown>> {
  return again(() => {
    const object = objects.view.get('Node', '', name);
    return object && objects.write([{ type: 'delete', kind: 'Node', object }]);
  });
}

/** Retries a write after conflicts with other writers. `write` returns undefined if there is nothing to do. */
async function again(write: () => Promise<Result<unknown>> | undefined): Promise<Result<unknown>> {
  let last: Result<unknown> = ok(undefined);
  for (let attempt = 0; attempt < ATTEMPTS_LIMIT; attempt++) {
    last = (await write()) ?? ok(undefined);
    if (last.ok || last.error.code !== 'conflict') return last;
  }
  return last;
}
