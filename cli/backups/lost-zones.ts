// Opens the last backup of each zone of a lost federation, and chooses the zone that the new cluster continues.

import { readBackupLabel } from '../../actors/index.ts';
import { SkeinError } from '../../runtime/index.ts';
import { relatedClusters, SAME_RUN_MS } from './backup-choice.ts';
import type { Backup } from './opened-backup.ts';
import { unlockUsable, type UsableBackup } from './usable-backup.ts';

export interface LostCluster extends UsableBackup {
  /** Present if the other zones are lost too: the last backup of each that has one. */
  readonly lostZones?: readonly Backup[];
}

/** The last backups of the zones that the federation had at the time of this one. */
async function openOtherZones(backup: Backup): Promise<readonly Backup[]> {
  const { folder, chosen, backups, passphrase, federation, untilMs = Infinity } = backup;
  const related = relatedClusters(backups, chosen.cluster);
  const others = backups.filter(
    ({ cluster, timeMs }) =>
      cluster !== chosen.cluster && related.has(cluster) && timeMs <= untilMs,
  );
  const opened: Backup[] = [];
  for (const last of new Map(others.map((one) => [one.cluster, one])).values()) {
    const file = folder.file(last.name);
    if (!federation.otherZones.includes((await readBackupLabel(file)).zone)) continue;
    try {
      opened.push(
        await unlockUsable(
          { folder, backups, untilMs: backup.untilMs, chosen: last, file },
          passphrase,
        ),
      );
    } catch (error) {
      // That zone has got a schedule of its own since.
      if (!(error instanceof SkeinError && error.code === 'unauthorized')) throw error;
    }
  }
  return opened;
}

/** With `mayChoose`, the new cluster continues the zone that was the home zone of most namespaces in the last run. */
export async function withLostZones(backup: Backup, mayChoose: boolean): Promise<LostCluster> {
  const zones = [backup, ...(await openOtherZones(backup))];
  const [best = backup] = zones
    .filter(({ chosen }) => mayChoose && chosen.timeMs >= backup.chosen.timeMs - SAME_RUN_MS)
    .toSorted((a, b) => b.federation.home.length - a.federation.home.length);
  return { ...best, lostZones: zones.filter((zone) => zone !== best) };
}

/** What the new cluster lacks, with the backup that has it. A namespace that every zone has counts if it had claims. */
export function namespacesOfOtherZones({
  federation: own,
  lostZones = [],
}: LostCluster): readonly { readonly path: string; readonly namespace: string }[] {
  return lostZones.flatMap(({ file: { path }, federation, manifest }) => {
    const hadOwnClaims = (namespace: string): boolean =>
      !own.spread.includes(namespace) &&
      manifest.claims.some((claim) => claim.startsWith(`${namespace}/`));
    return federation.namespaces
      .filter((namespace) => !own.namespaces.includes(namespace) || hadOwnClaims(namespace))
      .map((namespace) => ({ path, namespace }));
  });
}
