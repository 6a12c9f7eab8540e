// Takes a peer out of its zone permanently: drains its node, hands over its images and its vote, ends its membership.
//
//   images handed over -> cordoned -> drained -> Node removed -> out of the zone's log -> left the mesh

import type { PeerParts } from '../resources/peer-parts.ts';
import { failed, ok, SkeinError, wait, type Clock, type Result } from '../../runtime/index.ts';
import type { ApiHandler } from '../api/api-server.ts';
import { callOwnApi } from '../api/request/own-calls.ts';
import { performThroughApi } from '../objects/maintenance/maintenance-api.ts';
import { isMaintenanceOver, newMaintenance } from '../objects/maintenance/maintenance-record.ts';
import {
  stepMaintenance,
  type MaintenanceHost,
  type MaintenanceProgress,
} from '../objects/maintenance/maintenance-step.ts';
import { cordonOwnerOf } from '../objects/maintenance/node-marks.ts';
import { viewFacts } from '../objects/maintenance/view-facts.ts';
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
const ATTEMPTS_LIMIT = 20;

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
  gateway: Pick<ApiHandler, 'handle'>,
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
  const drained = await drain(objects, name, gateway, clock);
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

/**
 * A maintenance has drained the node before, unless a client has asked this peer directly. This runs the same plan for
 * the pods that are left, as the user of the node.
 */
async function drain(
  objects: Objects,
  name: string,
  gateway: Pick<ApiHandler, 'handle'>,
  clock: Clock,
): Promise<Result<void>> {
  const node = objects.view.get('Node', '', name);
  if (node === undefined) return ok(undefined);
  const user = { name: `system:node:${name}`, groups: ['system:nodes'] };
  const host: MaintenanceHost = {
    nowMs: () => clock.monotonicMs(),
    observe: async () => ({
      ...viewFacts(objects.view),
      mayMark: () => false,
      unplaceable: (pods) => pods,
    }),
    perform: async (action, maintenance) => {
      if (action.type === 'evict' || action.type === 'check-eviction')
        return performThroughApi(callOwnApi(gateway, user), action, maintenance);
      if (action.type !== 'update-node') return { type: 'ok' };
      const written = await objects.write([{ type: 'update', kind: 'Node', object: action.node }]);
      return written.ok ? { type: 'ok' } : { type: 'retry', why: written.error.message };
    },
  };
  const spec = {
    type: 'leave',
    machines: [name],
    timeoutSeconds: DRAIN_TIMEOUT_MS / 1_000,
    force: true,
    ignoresDaemonSets: true,
    deletesEmptyDirs: true,
  } as const;
  let progress: MaintenanceProgress = {
    maintenance: newMaintenance(cordonOwnerOf(node) ?? name, spec, user, host.nowMs()),
    results: new Map(),
    delayMs: 0,
  };
  while (progress.maintenance.phase !== 'leaving' && !isMaintenanceOver(progress.maintenance)) {
    if (progress.delayMs > 0) await wait(clock, progress.delayMs);
    progress = await stepMaintenance(host, progress.maintenance, progress.results);
  }
  const { failure } = progress.maintenance;
  return failure === undefined
    ? ok(undefined)
    : failed(new SkeinError('timeout', `${name} was not drained: ${failure.message}`));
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
