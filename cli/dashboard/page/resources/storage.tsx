// The tables of claims with their usage and replication, of volumes, and of storage classes.

import type { VNode } from 'preact';
import type { Subject } from '../../../../actors/objects/health/finding.ts';
import { amountOf, sizeText } from '../../amounts.ts';
import { CLAIM_USAGE_PATH, claimUsage } from '../../../storage/claim-usage.ts';
import { DISK_INTERVAL_MS, type InstantAnswer } from '../../disks.ts';
import { subjectOf } from '../../objects.ts';
import type { Claim, ClaimRow, Move, StorageClass, Volume } from '../../storage.ts';
import { claimOf, claimRows, machinesWith } from '../../storage.ts';
import { SKEIN_API } from '../cluster.ts';
import { useFollowed, usePolled, usePolledItems, type Items } from '../live.ts';
import { Bar } from '../machines.tsx';
import { Words } from '../parts.tsx';
import type { Column, ListProps } from './table.tsx';
import { healthIn, Links, Name, nameKey, State, subjectKey, Table, worstFirst } from './table.tsx';

export const VOLUMES_PATH = '/api/v1/persistentvolumes';
const DEFAULT_CLASS = 'storageclass.kubernetes.io/is-default-class';

const clusterWide = (kind: string, name: string): Subject => ({ kind, namespace: '', name });

const Machines = ({ names }: { names: readonly string[] }): VNode => (
  <Links to={names.map((name) => clusterWide('Node', name))} />
);

function Size({
  bytes,
  used,
}: {
  bytes: number | undefined;
  used?: number | undefined;
}): VNode | null {
  if (bytes === undefined) return null;
  return (
    <div class="unbroken">
      {used !== undefined && `${sizeText(used)} of `}
      {sizeText(bytes)}
      {used !== undefined && <Bar part={used / bytes} />}
    </div>
  );
}

interface ClaimsProps extends ListProps {
  readonly claims: Items<Claim>;
  readonly volumes: readonly Volume[];
  /** Further columns. */
  readonly more?: readonly Column<ClaimRow>[];
}

export function Claims({ cluster, selection, claims, volumes, more = [] }: ClaimsProps): VNode {
  const moves = usePolledItems<Move>(`${SKEIN_API}/moves`);
  const used = claimUsage(usePolled<InstantAnswer>(CLAIM_USAGE_PATH, DISK_INTERVAL_MS).value.value);
  const rows = claimRows(claims.items, volumes, moves.items, cluster.workloads.value).filter(
    ({ subject, className, phase, machines }) =>
      selection.includes([subject, clusterWide('StorageClass', className)], phase, ...machines),
  );
  return (
    <Table
      title="Claims"
      rows={worstFirst(cluster, rows)}
      keyOf={subjectKey}
      state={claims.state}
      selection={selection}
      empty="There are no PersistentVolumeClaims."
      columns={[
        ['Name', ({ subject }) => <Name subject={subject} />, nameKey],
        [
          'State',
          ({ subject, phase }) => {
            const health = healthIn(cluster, subject);
            return (
              <State of={health === 'well' && phase !== 'bound' ? 'busy' : health}>{phase}</State>
            );
          },
          ({ phase }) => phase,
        ],
        [
          'Size',
          ({ subject: { namespace, name }, sizeBytes }) => (
            <Size bytes={sizeBytes} used={used.get(`${namespace}/${name}`)} />
          ),
          ({ sizeBytes }) => sizeBytes,
        ],
        ['Class', ({ className }) => className, 'text'],
        [
          'Data',
          ({ replication, machines }) => (
            <>
              <Words text={replication} />
              {machines.length > 0 && (
                <div class="soft">
                  on <Machines names={machines} />
                </div>
              )}
            </>
          ),
        ],
        ['Used by', ({ users }) => <Links to={users} />, ({ users }) => users[0]?.name],
        ...more,
      ]}
    />
  );
}

/** Volumes and classes have no namespace, so their tables are left out for users who may not list them. */
export function StorageTables({ cluster, selection }: ListProps): VNode {
  const claims = useFollowed<Claim>(`/api/v1${cluster.within}/persistentvolumeclaims`);
  const volumes = useFollowed<Volume>(VOLUMES_PATH).items;
  const classes = useFollowed<StorageClass>('/apis/storage.k8s.io/v1/storageclasses').items;
  const volumeRows = volumes
    .map((volume) => {
      const claims = [claimOf(volume) ?? []].flat();
      return { ...volume, subject: subjectOf('PersistentVolume', volume), claims };
    })
    .filter((row) => selection.includes([row.subject, ...row.claims], ...machinesWith(row)));
  const classRows = classes
    .map((one) => ({ ...one, subject: subjectOf('StorageClass', one) }))
    .filter(({ subject }) => selection.includes([subject]));
  return (
    <>
      <Claims cluster={cluster} selection={selection} claims={claims} volumes={volumes} />
      <Table
        title="Volumes"
        rows={worstFirst(cluster, volumeRows)}
        keyOf={subjectKey}
        selection={selection}
        columns={[
          [
            'Name',
            ({ subject, spec }) => <Name subject={subject} note={spec?.storageClassName} />,
            nameKey,
          ],
          ['State', ({ status }) => status?.phase?.toLowerCase(), 'text'],
          [
            'Size',
            ({ spec }) => <Size bytes={amountOf(spec?.capacity?.storage)} />,
            ({ spec }) => amountOf(spec?.capacity?.storage),
          ],
          [
            'Claim',
            ({ claims: [claim] }) => claim && <Name subject={claim} />,
            ({ claims: [subject] }) => subject && nameKey({ subject }),
          ],
          [
            'Machines',
            (row) => <Machines names={machinesWith(row)} />,
            (row) => machinesWith(row)[0],
          ],
          ['Reclaim policy', ({ spec }) => spec?.persistentVolumeReclaimPolicy, 'text'],
        ]}
      />
      <Table
        title="Classes"
        rows={worstFirst(cluster, classRows)}
        keyOf={subjectKey}
        selection={selection}
        columns={[
          [
            'Name',
            ({ subject, metadata }) => (
              <Name
                subject={subject}
                note={metadata?.annotations?.[DEFAULT_CLASS] === 'true' ? 'default' : ''}
              />
            ),
            nameKey,
          ],
          ['Provisioner', ({ provisioner }) => provisioner, 'text'],
          ['Reclaim policy', ({ reclaimPolicy }) => reclaimPolicy],
          ['Expandable', ({ allowVolumeExpansion }) => (allowVolumeExpansion ? 'yes' : 'no')],
        ]}
      />
    </>
  );
}
