// Makes a chain of scheduled backups without waiting for the schedule's period, for tests.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { BackupLock } from '../../actors/zone/backup/backup-key.ts';
import type { Client } from '../../cli/client/client.ts';
import { eventually } from '../until.ts';

const PATH = '/apis/skein.dev/v1/backupschedules';

/** Setting the schedule starts a backup at once, and the same lock continues the chain. Returns the backup's path. */
export async function backUpNow(client: Client, to: string, lock: BackupLock): Promise<string> {
  // Backups are named after their second.
  if (readdirSync(to).length > 0) await delay(1_000);
  const spec = { to, everySeconds: 86_400, atSeconds: 0, keep: 1, lock, volumes: true };
  const body = { apiVersion: 'skein.dev/v1', kind: 'BackupSchedule', spec };
  await client.json({ method: 'POST', path: PATH, body });
  const { status } = await eventually(
    () => client.json<{ readonly status: { readonly name?: string } }>({ path: `${PATH}/zone` }),
    (schedule) => schedule.status.name !== undefined,
  );
  return join(to, status.name!);
}
