// The evidence on which the pods of an unreachable node are deleted, and which pod stays when the node returns.

import { deepEqual, equal } from 'node:assert/strict';
import type { Node, Pod, PodCondition } from 'kubernetes-types/core/v1.d.ts';
import { timestamp } from '../../../../actors/kinds/meta/meta.ts';
import { SUPERSEDED } from '../../../../actors/kinds/pod/pod-status.ts';
import {
  extensionKey,
  fenceKey,
  SINGLE_WRITER,
} from '../../../../actors/kinds/pod/single-writer.ts';
import { geoVolume } from '../../../../actors/objects/storage/geo-volumes.ts';
import type { Plan } from '../../../../actors/zone/duties/controller.ts';
import { reconcileEviction } from '../../../../actors/zone/replication/node-lifecycle/eviction-controller.ts';
import { UNREACHABLE } from '../../../../actors/zone/replication/node-lifecycle/node-health.ts';
import {
  silenceOf,
  withSilence,
} from '../../../../actors/zone/replication/node-lifecycle/node-silence.ts';
import { silenceActor } from '../../../../actors/zone/replication/node-lifecycle/silence-actor.ts';
import {
  asReplacements,
  redundantPods,
} from '../../../../actors/zone/replication/replica-set/replacements.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { recordsOf, viewOf } from '../../objects/view-of.ts';
import { createZone } from '../duties/zone.ts';
import { asStored, type TestObject } from '../../../stored-objects.ts';

const NOW_MS = 86_400_000;
const READY: PodCondition = { type: 'Ready', status: 'True' };

function lostNode(seconds: number, name = 'one'): Node {
  const taints = ['NoSchedule', 'NoExecute'].map((effect) => ({
    key: UNREACHABLE,
    effect,
    timeAdded: timestamp(0),
  }));
  return withSilence(asStored({ metadata: { name }, spec: { taints } }), {
    kernelResponds: false,
    seconds,
  });
}

function podOf(name: string, conditions: PodCondition[] = [], nodeName = 'one'): Pod {
  const owner = {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    name: 'web',
    uid: 'web',
    controller: true,
  };
  const metadata = { namespace: 'default', name, uid: name, ownerReferences: [owner] };
  return { metadata, spec: { nodeName, containers: [] }, status: { phase: 'Running', conditions } };
}

function planFor(node: Node, pod: Pod, records = {}, ...more: readonly TestObject[]): Plan {
  const view = viewOf([{ kind: 'Node', object: node }, { kind: 'Pod', object: pod }, ...more]);
  const moment = { nowMs: NOW_MS, random: createSeededRandom(1) };
  return reconcileEviction(view, recordsOf({ ...records }), 'one', moment);
}

const deletes = ({ writes }: Plan): boolean => writes.some(({ type }) => type === 'delete');

describe('a pod of an unreachable node', () => {
  it('is deleted only after its wait', () => {
    deepEqual(
      [149, 150].map((seconds) => deletes(planFor(lostNode(seconds), podOf('web')))),
      [false, true],
    );
  });

  it('is never deleted if it has a local volume', () => {
    const claim = { namespace: 'default', name: 'data' };
    const volume = geoVolume({
      id: 'v',
      node: 'one',
      storage: '1Gi',
      className: '',
      accessModes: [],
      reclaimPolicy: 'Delete',
      claimRef: claim,
    });
    const pod = podOf('web');
    pod.spec!.volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    const plan = planFor(
      lostNode(86_400),
      pod,
      {},
      { kind: 'PersistentVolume', object: volume },
      { kind: 'PersistentVolumeClaim', object: { metadata: claim, spec: { volumeName: 'v' } } },
    );
    equal(deletes(plan), false);
  });

  it('is deleted as a single writer only if neither lease exists when the deletion commits', () => {
    const pod = podOf('db');
    pod.metadata!.annotations = { [SINGLE_WRITER]: 'true' };
    const leases = [fenceKey('one'), extensionKey('one')];
    for (const key of leases)
      equal(deletes(planFor(lostNode(600), pod, { [key]: 'peer' })), false, key);
    const plan = planFor(lostNode(600), pod);
    equal(deletes(plan), true);
    deepEqual(
      plan.also?.compare.filter(({ key }) => leases.includes(key)),
      leases.map((key) => ({ target: 'create', key, is: '=', to: 0 })),
    );
  });

  it('is released for deletion on one node every ten seconds', async () => {
    const zone = createZone(1, ['leader']);
    const { store, objects, mesh, system } = zone.peers[0]!;
    zone.setLeader('leader');
    for (const name of ['one', 'two', 'three']) {
      void objects.write([
        { type: 'create', kind: 'Node', object: lostNode(0, name) },
        { type: 'create', kind: 'Pod', object: podOf(name, [], name) },
      ]);
    }
    system.spawn('silence', silenceActor, {
      store,
      objects,
      mesh,
      probeKernel: () => Promise.resolve(false),
    });
    const released: number[] = [];
    for (const passMs of [145_000, 10_000, 10_000, 10_000]) {
      await zone.run(passMs);
      released.push(objects.view.list('Node').filter((node) => silenceOf(node).seconds > 0).length);
    }
    deepEqual(released, [0, 1, 2, 3]);
  });
});

describe('a superseded pod whose node has returned', () => {
  it('counts again once it is ready, or after a minute', () => {
    const countsAgain = (backMs: number, ...conditions: PodCondition[]): boolean => {
      const ready = { ...READY, lastTransitionTime: timestamp(NOW_MS - backMs) };
      const node = { metadata: { name: 'one' }, status: { conditions: [ready] } };
      const pod = podOf('web', [{ type: SUPERSEDED, status: 'True' }, ...conditions]);
      return planFor(node, pod).writes.length > 0;
    };
    deepEqual(
      [countsAgain(59_000), countsAgain(1_000, READY), countsAgain(60_000)],
      [false, true, true],
    );
  });

  it('stays, unless only its replacement is ready', () => {
    const redundant = (original: Pod, replacement: Pod): string =>
      redundantPods([...asReplacements([replacement], [original], []), original])
        .map(({ metadata }) => metadata?.name)
        .join();
    equal(redundant(podOf('old', [READY]), podOf('new', [READY])), 'new');
    equal(redundant(podOf('old'), podOf('new')), 'new');
    equal(redundant(podOf('old'), podOf('new', [READY])), 'old');
  });
});
