// The ordered list of migrations. Append new ones, and never remove one: the data of every release must still open.

import type { Migration } from '../../objects/upgrade/migration.ts';
import { backupPauseMigration } from '../../zone/backup/pause-migration.ts';
import { externalIpsMigration } from '../../objects/routing/external-ips.ts';
import { machineAccessMigration } from '../../admission/machine-access/access-migration.ts';
import { metadataMigration } from '../../objects/access/metadata-access.ts';
import { firewallMigration } from '../../node/health/firewall-exceptions.ts';
import { replicaEncryptionMigration } from '../../node/routing/pod-network/replica-encryption.ts';
import { imageOwnersMigration } from '../../objects/images/loaded-images.ts';
import { namedZonesMigration } from '../../objects/federation/named-zones.ts';
import { hostnamesMigration } from '../../zone/replication/replica-set/lasting-hostname.ts';

export const MIGRATIONS: readonly Migration[] = [
  backupPauseMigration,
  externalIpsMigration,
  machineAccessMigration,
  metadataMigration,
  firewallMigration,
  replicaEncryptionMigration,
  imageOwnersMigration,
  namedZonesMigration,
  hostnamesMigration,
];
