// The zone's eviction policy as an API resource: a single object named `zone`.

import { ok } from '../../../runtime/index.ts';
import { zoneSettings } from '../resources/zone-settings.ts';
import { hasLevelFeature } from '../../../consensus/index.ts';
import type { Store } from '../../../consensus/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import {
  changedPolicy,
  EVICTION_POLICIES,
  evictionPolicy,
  evictionPolicyChange,
  evictionPolicyKey,
} from '../../objects/replication/eviction-policy.ts';

export const evictionPolicies = (store: Pick<Store, 'view' | 'transact'>): ExtraResource =>
  zoneSettings(store, {
    plural: EVICTION_POLICIES,
    singular: 'evictionpolicy',
    kind: 'EvictionPolicy',
    description:
      'When the pods of an unreachable node are replaced and deleted; one object, named `zone`. ' +
      '[Safety](../concepts/safety.md) explains each time. `preset` is applied before the other ' +
      'fields.',
    key: evictionPolicyKey,
    feature: 'eviction-policy',
    spec: evictionPolicyChange,
    show: () => ({
      spec: evictionPolicy(store.view),
      status: { awaitsUpgrade: !hasLevelFeature(store.view, 'eviction-policy') },
    }),
    change: (change) => ok(changedPolicy(evictionPolicy(store.view), change)),
  });
