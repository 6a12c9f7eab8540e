// Volumes are replicated unencrypted only on a LAN that was declared trusted. Elsewhere a replica waits for WireGuard.

import type { Store, StoreView } from '../../../../consensus/index.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { networkOf, networkRecord } from '../../../objects/routing/zone-network.ts';
import { replicationAddress } from '../../../objects/storage/replicated-volumes.ts';
import {
  hasMigrated,
  migrationMarker,
  type Migration,
} from '../../../objects/upgrade/migration.ts';
import { familyOf } from '../services/frontends.ts';
import type { Ruleset } from '../nftables/ruleset.ts';
import { createWrittenElements } from './pod-elements.ts';
import { areOnLan } from './remote-machines.ts';
import { replicaHostOf, SEALED_REPLICAS } from './replica-tunnel.ts';

/** It converts nothing. Until it has run, a peer of the previous release may not use the tunnel when this one does. */
export const replicaEncryptionMigration: Migration = {
  name: 'replica-encryption',
  description:
    'Replicated volumes connect only through WireGuard, or on a trusted LAN. `skein doctor` lists the machines that have neither.',
  offUntilThen: 'replicated volumes still fall back to unencrypted connections',
  plan: () => [],
};

type Records = Pick<StoreView, 'get'>;

export const mayReplicateUnencrypted = (records: Records, from: string, to: string): boolean =>
  !hasMigrated(records, replicaEncryptionMigration) ||
  (networkOf(records).trustsLan && areOnLan(from, to));

export interface ReplicaSeal {
  /** Resolves when no packet to this address can leave unencrypted, unless it may. */
  readonly protect: (to: string) => Promise<Result<void>>;
}

export interface ReplicaSealOptions {
  readonly store: Pick<Store, 'view' | 'watch'>;
  readonly view: Pick<ObjectView, 'list' | 'watch'>;
  /** Undefined if the machine cannot use nftables. */
  readonly rules: Pick<Ruleset, 'change' | 'settled'> | undefined;
  /** The address of this machine's replicas. */
  readonly address: () => string;
}

/** Keeps the kernel's set of sealed machines up to date, for as long as the store is open. */
export function sealReplicas({ store, view, rules, address }: ReplicaSealOptions): ReplicaSeal {
  const written = createWrittenElements();
  const sync = (): void => {
    const own = address();
    const { pods } = networkOf(store.view);
    const elements = view
      .list('Node')
      .flatMap((node) => replicaHostOf(node, pods) ?? [])
      .filter((host) => host !== own && !mayReplicateUnencrypted(store.view, own, host))
      .map((host) => `${familyOf(host)} ${SEALED_REPLICAS} ${host}`);
    for (const { family, change } of written.assign('', elements)) rules?.change(family, [change]);
  };
  view.watch(['Node'], ({ object, previous }) => {
    const [now, before] = [object, previous].map(
      (node) => node && replicationAddress(node as Stored<'Node'>),
    );
    if (now !== before) sync();
  });
  networkRecord.watch(store, sync);
  migrationMarker.watch(store, sync);
  sync();
  return {
    protect: async (to) => {
      if (mayReplicateUnencrypted(store.view, address(), to)) return ok(undefined);
      const why = `replication to ${to} would be unencrypted, because this machine cannot use nftables: install it, or run \`skein network set --trusted-lan yes\``;
      return rules?.settled() ?? failed(new SkeinError('unsupported', why));
    },
  };
}
