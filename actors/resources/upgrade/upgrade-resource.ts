// The upgrade of the cluster as an API resource: a read shows each peer's format level, and a create finishes the
// upgrade.

import { failed, SkeinError, type Result } from '../../../runtime/index.ts';
import {
  featuresAbove,
  levelOf,
  NEWEST_LEVEL,
  type Store,
  type StoreView,
} from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import type { ExtraReply, ExtraResource } from '../../api/extra-resources.ts';
import type { Behalf } from '../../objects/store/write-origin.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import type { PeerRecord } from '../../zone/pki/records.ts';
import { supportedLevel } from '../../objects/supported-level.ts';
import { pendingMigrations } from '../../objects/upgrade/migration.ts';
import { MIGRATIONS } from './migrations.ts';
import { finishing, missingFor, type UpgradingPeer } from './upgrade.ts';
import { apiVersion, reply, type BuiltBy } from '../extra-replies.ts';

const BARRIER_MS = 3_500;

export interface UpgradeDependencies {
  readonly store: Pick<Store, 'view' | 'barrier' | 'transact'>;
  readonly mesh: Pick<Mesh, 'member'>;
  /** The present members. */
  readonly members: () => readonly PeerRecord[];
}

function upgradeObject(view: StoreView, peers: readonly UpgradingPeer[]) {
  const level = levelOf(view);
  const missing = missingFor(NEWEST_LEVEL, peers);
  return {
    kind: 'Upgrade',
    apiVersion,
    metadata: { name: 'self' },
    status: {
      /** The format level of the cluster, and the newest level that this peer supports. */
      level,
      newest: NEWEST_LEVEL,
      peers,
      /** The features that finishing the upgrade enables. */
      brings: featuresAbove(level),
      /** The conversions of stored data that have not completed. They run once the level is raised. */
      migrations: pendingMigrations(view, MIGRATIONS).map(({ description }) => description),
      /** The steps that are still required before the upgrade can be finished. */
      ...(level < NEWEST_LEVEL && missing !== undefined && { missing }),
    },
  };
}

export type UpgradeObject = BuiltBy<typeof upgradeObject>;

export function upgrades({ store, mesh, members }: UpgradeDependencies): ExtraResource {
  const peers = (): readonly UpgradingPeer[] =>
    members().map(({ peer, name }) => {
      const { facts = {}, status } = mesh.member(peer) ?? {};
      const level = supportedLevel(facts);
      return { name, version: facts.version, level, isAlive: status === 'alive' };
    });
  const show = (): Promise<Result<ExtraReply>> => reply(upgradeObject(store.view, peers()));
  const finish = async (behalf: Behalf): Promise<Result<ExtraReply>> => {
    const current = await store.barrier(BARRIER_MS);
    if (!current.ok) return current;
    if (levelOf(store.view) >= NEWEST_LEVEL) return show();
    const transaction = finishing(store.view, NEWEST_LEVEL);
    const missing = missingFor(NEWEST_LEVEL, peers());
    if (missing !== undefined) {
      const sentence = `the upgrade cannot be finished yet: ${missing}`;
      return failed(new SkeinError('conflict', sentence));
    }
    const written = await store.transact(transaction, inNameOf(behalf));
    if (!written.ok) return written;
    if (written.value.succeeded) return show();
    return failed(new SkeinError('conflict', 'a peer joined concurrently: try again'));
  };
  return {
    plural: 'upgrades',
    singular: 'upgrade',
    kind: 'Upgrade',
    description:
      'The format level of the zone and of each peer. A create finishes the upgrade, after which ' +
      'peers cannot be downgraded.',
    verbs: ['get', 'create'],
    handler: ({ verb, behalf }) => (verb === 'create' ? finish(behalf) : show()),
  };
}
