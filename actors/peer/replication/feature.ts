// The replication feature: the workload controllers, and the node lifecycle that replaces the pods of lost nodes.

import { maxStoreBytes, sharesOf, type Store } from '../../../consensus/index.ts';
import { createUsageCollection } from '../../node/metrics/telemetry/usage-collection.ts';
import {
  changedPolicy,
  EVICTION_POLICIES,
  evictionPolicy,
  evictionPolicyChange,
  evictionPolicyRecord,
  evictionPolicyRule,
} from '../../objects/replication/eviction-policy.ts';
import { clusterRecord } from '../../zone/pki/records.ts';
import { publishedApis } from '../../zone/pki/rotation/rotation.ts';
import { storageMigrationDuty } from '../../zone/replication/definitions/storage-migration-actor.ts';
import { nodeLifecycleActor } from '../../zone/replication/node-lifecycle/node-lifecycle-actor.ts';
import { silenceActor } from '../../zone/replication/node-lifecycle/silence-actor.ts';
import { replicationDuties } from '../../zone/replication/replication-duties.ts';
import type { Feature } from '../feature.ts';
import type { PeerOptions } from '../peer-options.ts';
import { supervision } from '../supervision.ts';
import { ok } from '../../../runtime/index.ts';
import { zoneSettings, type SettingsObject } from '../../resources/zone-settings.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';

const showEvictionPolicy = (store: Pick<Store, 'view'>) => ({
  spec: evictionPolicy(store.view),
});

export type EvictionPolicyObject = SettingsObject<ReturnType<typeof showEvictionPolicy>>;

/** The zone's eviction policy as an API resource: a single object named `zone`. */
const evictionPolicies = (store: Pick<Store, 'view' | 'transact'>): ExtraResource =>
  zoneSettings(store, {
    plural: EVICTION_POLICIES,
    singular: 'evictionpolicy',
    kind: 'EvictionPolicy',
    description:
      'When the pods of an unreachable node are replaced and deleted; one object, named `zone`. ' +
      '[Safety](../concepts/safety.md) explains each time. `preset` is applied before the other ' +
      'fields.',
    record: evictionPolicyRecord,
    spec: evictionPolicyChange,
    show: () => showEvictionPolicy(store),
    change: (change) => ok(changedPolicy(evictionPolicy(store.view), change)),
  });

export const replicationFeature: Feature = {
  duties: ({
    options,
    ports,
    parts: { system, mesh, store, objects, federation },
    series,
    ask,
    convert,
  }) => {
    const apiAuthority = (): string | undefined => {
      const cluster = clusterRecord.read(store.view);
      return cluster === undefined ? undefined : publishedApis(cluster);
    };
    return [
      ...replicationDuties(
        store,
        objects,
        createUsageCollection({ system, mesh, clock: ports.clock }),
        apiAuthority,
        { series, ask, federation },
        options.hasControllers === false,
        Math.min(maxStoreBytes, sharesOf(ports.zoneLog.memory).stateBytes),
      ),
      storageMigrationDuty(objects, convert),
    ];
  },
  recordRules: () => [evictionPolicyRule],
  start: ({ options, ports, parts: { system, mesh, store, objects } }) => {
    if (!hasNodeLifecycleCrashed(options)) {
      const { sparesForeignNodes = options.hasControllers === false } = options;
      const lifecycle = { store, objects, mesh, sparesForeignNodes };
      system.spawn('node-lifecycle', nodeLifecycleActor, lifecycle, supervision);
      const { probeKernel } = ports.mesh;
      system.spawn('silence', silenceActor, { store, objects, mesh, probeKernel }, supervision);
    }
    return { resources: [evictionPolicies(store)] };
  },
};

/**
 * No other peer marks lost nodes while this peer leads, so the node lifecycle actors also run in safe mode, unless
 * their crash caused safe mode.
 */
const hasNodeLifecycleCrashed = ({ safeMode }: PeerOptions): boolean =>
  /\b(node-lifecycle|silence)\b/.test(safeMode?.cause ?? '');
