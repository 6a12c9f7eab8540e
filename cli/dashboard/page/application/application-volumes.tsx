// The tab with an application's volumes, and their backups.

import type { VNode } from 'preact';
import { objectsOf, type Application } from '../../applications.ts';
import type { AnyObject } from '../../objects.ts';
import { plainText } from '../../plain-text.ts';
import type { Claim, ClaimRow, Volume } from '../../storage.ts';
import { SKEIN_API, type Cluster } from '../cluster.ts';
import { useFollowed, usePolledItems } from '../live.ts';
import { Ago, Command } from '../parts.tsx';
import { Claims, VOLUMES_PATH } from '../resources/storage.tsx';
import { EVERYTHING } from '../resources/table.tsx';

interface VolumeReport extends AnyObject {
  readonly status: { readonly lastBackup?: string };
}

interface BackupSchedule {
  readonly spec: { readonly to: string; readonly everySeconds: number; readonly volumes?: boolean };
  readonly status: { readonly madeAt?: string; readonly why?: string };
}

/** The schedule covers the whole zone, and only administrators may read it. */
function Backups({ nowMs }: { nowMs: number }): VNode | null {
  const {
    items: [schedule],
    state,
  } = usePolledItems<BackupSchedule>(`${SKEIN_API}/backupschedules`);
  if (state !== 'live') return null;
  const { spec, status } = schedule ?? {};
  return (
    <section aria-labelledby="backups">
      <h2 id="backups">Backups</h2>
      <p>
        {spec === undefined
          ? 'No backups are scheduled.'
          : `The cluster is backed up to ${plainText(spec.to)} every ${Number((spec.everySeconds / 3_600).toFixed(2))} h, ${spec.volumes === true ? 'with' : 'but without'} the data of volumes.`}{' '}
        {status?.madeAt !== undefined && (
          <>
            The last backup was made <Ago time={status.madeAt} nowMs={nowMs} />.
          </>
        )}
      </p>
      {status?.why !== undefined && <p>The last attempt failed: {plainText(status.why)}.</p>}
      {spec?.volumes !== true && (
        <Command line="skein backup schedule DIRECTORY --volumes > passphrase" />
      )}
    </section>
  );
}

export function ApplicationVolumes({
  cluster,
  application,
}: {
  cluster: Cluster;
  application: Application;
}): VNode {
  const within = `namespaces/${application.namespace}`;
  const nowMs = cluster.nowMs.value;
  const claims = useFollowed<Claim>(`/api/v1/${within}/persistentvolumeclaims`);
  const volumes = useFollowed<Volume>(VOLUMES_PATH).items;
  const reports = usePolledItems<VolumeReport>(`${SKEIN_API}/${within}/volumereports`);
  // Each zone of a spread namespace reports its own backups.
  const lastBackupOf = ({ subject }: ClaimRow): string | undefined =>
    reports.items
      .flatMap(({ metadata, status }) =>
        metadata?.name === subject.name ? (status.lastBackup ?? []) : [],
      )
      .sort()
      .at(-1);
  const lastBackup = (row: ClaimRow): VNode | string => {
    const time = lastBackupOf(row);
    if (time !== undefined) return <Ago time={time} nowMs={nowMs} />;
    return reports.state === 'live' ? 'never' : 'unknown';
  };
  return (
    <>
      <Claims
        cluster={cluster}
        selection={EVERYTHING}
        claims={{ ...claims, items: objectsOf(application, claims.items) }}
        volumes={volumes}
        more={[['Last backup', lastBackup, lastBackupOf]]}
      />
      <Backups nowMs={nowMs} />
    </>
  );
}
