// Sets the schedule of a zone's automatic backups.

import { refused } from '../shell/failure.ts';
import { volumeReports } from './volume-reports.ts';
import type { BackupScheduleObject } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';

/** The format level from which a schedule may include volumes. */
const VOLUMES_LEVEL = 3;

/** Checks the format level, because a peer of 0.2.0 would drop the volumes field and still accept the schedule. */
async function assertVolumesLevel(client: Client): Promise<void> {
  const { status } = await client.api.upgrades.get('self');
  if (status.level >= VOLUMES_LEVEL) return;
  throw refused(
    `--volumes needs format level ${VOLUMES_LEVEL}, and the cluster has level ${status.level}: upgrade all peers, then run skein upgrade finish. The schedule was not changed.`,
  );
}

/** Names the claims whose data is in another zone. */
export async function unsavedText(client: Client): Promise<string> {
  const reports = await volumeReports(client, '').catch(() => []);
  return reports
    .filter(({ status }) => status.otherZone !== undefined)
    .map(
      ({ metadata, status }) =>
        `Warning: this schedule does not save claim ${metadata.namespace}/${metadata.name}, whose data is in zone ${status.otherZone}. That zone needs a schedule of its own.\n`,
    )
    .join('');
}

/** Resolves with the schedule that was replaced, if the user may read it. */
export async function scheduleBackups(
  client: Client,
  spec: BackupScheduleObject['spec'],
): Promise<BackupScheduleObject | undefined> {
  if (spec.volumes === true) await assertVolumesLevel(client);
  const [replaced] = await client.api.backupSchedules.list().catch(() => []);
  await client.api.backupSchedules.create({ spec });
  return replaced;
}
