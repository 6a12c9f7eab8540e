// Which pods rebalancing may move.

import { deepEqual } from 'node:assert/strict';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { timestamp } from '../../../../../actors/kinds/meta/meta.ts';
import { isMovable } from '../../../../../actors/zone/scheduling/rebalance/movable.ts';
import { viewOf } from '../../../objects/view-of.ts';

const metadata = { namespace: 'shop', name: 'web', uid: 'web' };
const selector = { matchLabels: { app: 'web' } };
const owner = {
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  name: 'web',
  uid: 'web',
  controller: true,
};
const pod: Stored<'Pod'> = {
  metadata: { ...metadata, uid: 'pod', labels: selector.matchLabels, ownerReferences: [owner] },
  spec: { nodeName: 'one', containers: [] },
  status: {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: timestamp(0) }],
  },
};

describe('rebalancing in a zone', () => {
  it('moves a pod only while its disruption budget allows that', () => {
    const isMovableWith = (disruptionsAllowed: number): boolean => {
      const set = {
        metadata,
        spec: { replicas: 1, selector },
        status: { replicas: 1, readyReplicas: 1 },
      };
      const status = { disruptionsAllowed, currentHealthy: 1, desiredHealthy: 0, expectedPods: 1 };
      const view = viewOf([
        { kind: 'Pod', object: pod },
        { kind: 'ReplicaSet', object: set },
        { kind: 'PodDisruptionBudget', object: { metadata, spec: { selector }, status } },
      ]);
      return isMovable(view, pod, 3_600_000);
    };
    deepEqual([1, 0].map(isMovableWith), [true, false]);
  });
});
