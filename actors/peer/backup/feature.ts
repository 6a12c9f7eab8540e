// The backup feature: scheduled backups, and access to the files of this node's volumes.

import { backupDuty } from '../../zone/backup/backup-actor.ts';
import { backupRule } from '../../zone/backup/backup-schedule.ts';
import type { Feature } from '../feature.ts';
import { backupSchedules } from '../../resources/backup/schedule-resource.ts';
import { volumeData } from '../../resources/backup/volume-data-resource.ts';
import { serveVolumes } from '../../resources/backup/volume-reading.ts';
import { removeStaleSnapshots, serveSnapshots } from '../../resources/backup/volume-snapshots.ts';

export const backupFeature: Feature = {
  duties: ({
    parts,
    ports: {
      api: { backups },
    },
  }) => (backups === undefined ? [] : [backupDuty(parts.store, parts.objects, backups(parts))]),
  recordRules: () => [backupRule],
  start: ({ parts, ports, node }) => {
    const { clock } = ports;
    if (node !== undefined) serveVolumes(parts, node, ports);
    const geo = node?.geoVolumes;
    if (geo !== undefined) serveSnapshots(parts, geo, ports);
    return {
      ...(geo !== undefined && { stop: removeStaleSnapshots(parts.store, geo.snapshots) }),
      resources: [volumeData({ ...parts, clock }), backupSchedules({ store: parts.store, clock })],
    };
  },
};
