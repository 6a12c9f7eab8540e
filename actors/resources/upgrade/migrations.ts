// The ordered list of migrations. Append new ones, and never remove one: the data of every release must still open.

import type { Migration } from '../../objects/upgrade/migration.ts';
import { backupPauseMigration } from '../../zone/backup/pause-migration.ts';
import { externalIpsMigration } from '../../objects/routing/external-ips.ts';

export const MIGRATIONS: readonly Migration[] = [backupPauseMigration, externalIpsMigration];
