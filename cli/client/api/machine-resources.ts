// The API resources for the maintenance of machines, upgrades and scheduling settings.

import type { DeleteOptions } from 'kubernetes-types/meta/v1.d.ts';
import { createCollection, skeinCollection, type SendJson } from './collection.ts';
import type {
  EvictionPolicyObject,
  RebalanceObject,
  RebootObject,
  ReleaseChunk,
  ReleaseUpload,
  RolloutObject,
  UpgradeObject,
} from '../../../actors/index.ts';

/** The name of the one UpgradeRollout. */
export const CURRENT_ROLLOUT = 'current';

export const machineResources = (send: SendJson) => ({
  leaves: skeinCollection<unknown, { readonly spec: { readonly leaveData: boolean } }>(
    send,
    'Leave',
    'leaves',
  ),
  reboots: skeinCollection<RebootObject>(send, 'Reboot', 'reboots'),
  upgrades: skeinCollection<UpgradeObject>(send, 'Upgrade', 'upgrades'),
  upgradeRollouts: skeinCollection<RolloutObject, { readonly spec: object }>(
    send,
    'UpgradeRollout',
    'upgraderollouts',
  ),
  releaseUploads: skeinCollection<ReleaseUpload, { readonly spec: ReleaseChunk }>(
    send,
    'ReleaseUpload',
    'releaseuploads',
  ),
  evictionPolicies: skeinCollection<EvictionPolicyObject, { readonly spec: object }>(
    send,
    'EvictionPolicy',
    'evictionpolicies',
  ),
  rebalances: skeinCollection<RebalanceObject>(send, 'Rebalance', 'rebalances'),
  /** Throws 429 while a disruption budget forbids the eviction. */
  evictPod: (
    { namespace, name }: { readonly namespace: string; readonly name: string },
    deleteOptions: DeleteOptions,
  ): Promise<unknown> => {
    const pods = createCollection(
      send,
      { apiVersion: 'v1', kind: 'Pod', plural: 'pods' },
      namespace,
    );
    return send({
      method: 'POST',
      path: pods.path(name, { subresource: 'eviction' }),
      body: {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name, namespace },
        deleteOptions,
      },
    });
  },
});
