// The scheduler at work on one peer's replica of a real log: a large zone that is full of pods, and pods that wait.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { OPERATIONS_LIMIT, type Operation, type Store } from '../../../consensus/index.ts';
import type { ActorSystem } from '../../../runtime/index.ts';
import type { KindName, KubernetesObject } from '../../../actors/kinds/kinds.ts';
import { podRequests } from '../../../actors/kinds/pod/pod-requests.ts';
import { allocationKey } from '../../../actors/objects/scheduling/allocation.ts';
import { encodeObject } from '../../../actors/objects/store/object-codec.ts';
import { objectKey, storeKey } from '../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { schedulingDuties } from '../../../actors/zone/scheduling/scheduler-actor.ts';
import { quantile } from '../consensus/contender.ts';
import { nodesOf, runningPods, waitingPod, waitingPods } from './crowded-zone.ts';
import type { PlacementLoad } from './crowded-zone.ts';

export interface PlacementAnswer {
  readonly perSecond: number;
  /** The time of this peer's processor for each of them, which other work on the machine changes little. */
  readonly cpuMs: number;
  /** From the answer to the creation of a single pod until this peer knows its node. */
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export async function place(
  system: ActorSystem,
  mesh: Pick<Mesh, 'member' | 'memberNamed'>,
  store: Store,
  load: PlacementLoad,
): Promise<PlacementAnswer> {
  const objects = createObjects(store);
  const put = (kind: KindName, object: KubernetesObject): Operation => ({
    type: 'put',
    key: storeKey(objectKey(kind, object)),
    value: encodeObject(kind, object),
  });
  const write = async (operations: readonly Operation[]): Promise<void> => {
    for (let at = 0; at < operations.length; at += OPERATIONS_LIMIT) {
      const success = operations.slice(at, at + OPERATIONS_LIMIT);
      const result = await store.transact({ compare: [], success });
      if (!result.ok) throw result.error;
    }
  };
  const running = runningPods(load);
  const records = new Map<string, Record<string, object>>();
  for (const pod of running) {
    const held = records.get(pod.spec!.nodeName!) ?? {};
    held[pod.metadata!.uid!] = podRequests(pod);
    records.set(pod.spec!.nodeName!, held);
  }
  await write([
    ...nodesOf(load).map((node) => put('Node', node)),
    ...running.map((pod) => put('Pod', pod)),
    ...[...records].map(([node, held]): Operation => ({
      type: 'put',
      key: allocationKey(node),
      value: JSON.stringify(held),
    })),
    ...waitingPods(load).map((pod) => put('Pod', pod)),
  ]);

  const lock = '/skein/duties/scheduler';
  await write([{ type: 'put', key: lock, value: '{}' }]);
  const fence = { key: lock, createRevision: store.view.get(lock)!.createRevision };
  const placed = placementsOf(objects.view, load.waiting);
  const [duty] = schedulingDuties(store, objects, mesh);
  duty!.spawn(system.spawn, fence);
  const { perSecond, cpuMs } = await placed;

  const latencies: number[] = [];
  for (let at = 0; at < load.single; at++) {
    const name = `single-${at}`;
    const known = new Promise<number>((resolve) => {
      const stop = objects.view.watch(['Pod'], ({ key, object }) => {
        if (key.name !== name || (object as Pod | undefined)?.spec?.nodeName === undefined) return;
        stop();
        resolve(performance.now());
      });
    });
    await write([put('Pod', waitingPod(load, name, at))]);
    const createdMs = performance.now();
    latencies.push(Math.max(0, (await known) - createdMs));
  }
  latencies.sort((a, b) => a - b);
  return { perSecond, cpuMs, p50Ms: quantile(latencies, 0.5), p99Ms: quantile(latencies, 0.99) };
}

/** From the first to the last of them, so that the start of the scheduler does not count. */
const placementsOf = (
  view: ReturnType<typeof createObjects>['view'],
  wanted: number,
): Promise<Pick<PlacementAnswer, 'perSecond' | 'cpuMs'>> =>
  new Promise((resolve) => {
    let count = 0;
    let startedMs = 0;
    let before = process.cpuUsage();
    const stop = view.watch(['Pod'], ({ object, previous }) => {
      const isPlaced = (pod: unknown): boolean => (pod as Pod)?.spec?.nodeName !== undefined;
      if (!isPlaced(object) || isPlaced(previous)) return;
      count += 1;
      if (count === 1) {
        startedMs = performance.now();
        before = process.cpuUsage();
      }
      if (count < wanted) return;
      stop();
      const { user, system } = process.cpuUsage(before);
      const seconds = (performance.now() - startedMs) / 1_000;
      resolve({ perSecond: (wanted - 1) / seconds, cpuMs: (user + system) / 1_000 / wanted });
    });
  });
