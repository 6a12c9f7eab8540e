// The API resources for the maintenance of machines, upgrades and scheduling settings.

import { skeinCollection, type SendJson } from './collection.ts';
import type {
  EvictionPolicyObject,
  MaintenanceObject,
  MaintenanceSpec,
  OperationObject,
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
  leaves: skeinCollection<
    unknown,
    { readonly spec: { readonly peer: string; readonly leaveData: boolean } }
  >(send, 'Leave', 'leaves'),
  maintenances: skeinCollection<MaintenanceObject, { readonly spec: MaintenanceSpec }>(
    send,
    'Maintenance',
    'maintenances',
  ),
  operations: skeinCollection<OperationObject>(send, 'Operation', 'operations'),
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
});
