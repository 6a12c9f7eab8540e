// The dependencies with which the doctor examines the cluster, for API requests and for alerts.

import { epochOf, foundingEpoch, type Store } from '../../../consensus/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import type { ExaminationDependencies } from '../../node/health/examination.ts';
import { FRESH_MS, PERIODIC_MS } from '../../node/images/supply-actor.ts';
import { proxyReport } from '../../objects/ingress/proxy-report.ts';
import { storedPeers, type PeerRecord } from '../../zone/pki/records.ts';
import { backupProblemOf } from '../../zone/backup/backup-findings.ts';
import { pendingRollbacks } from '../../zone/federation/mirroring/rollback.ts';
import { lossesExceedingCapacity } from '../../zone/federation/distribution/zone-loss-forecast.ts';
import { federationFindings } from '../federation/federation-findings.ts';
import type { OpenedParts } from '../peer-parts.ts';
import { ownZone } from '../../objects/federation/charter.ts';
import { primaryOf, replicatedClaim } from '../../objects/federation/primary-record.ts';
import { failoverOutlook } from '../../objects/federation/writer-status.ts';
import { isAuxiliaryClaim } from '../../objects/storage/volume-moves.ts';
import { pendingMigrations } from '../../objects/upgrade/migration.ts';
import { MIGRATIONS } from '../upgrade/migrations.ts';
import { imageFindings } from '../protection/image-findings.ts';
import { survivalFindings } from '../protection/survival.ts';
import { openAccessFindings } from './open-access.ts';

export const membersIn = (store: Pick<Store, 'view'>): readonly PeerRecord[] =>
  storedPeers(store.view).filter(({ endedAtMs }) => endedAtMs === undefined);

interface Examiner {
  readonly system: ExaminationDependencies['system'];
  readonly mesh: ExaminationDependencies['mesh'] & Pick<OpenedParts['mesh'], 'memberNamed'>;
  readonly store: Pick<Store, 'status' | 'view'>;
  readonly objects: Pick<OpenedParts['objects'], 'view'>;
  readonly federation: Pick<OpenedParts['federation'], 'zones' | 'open'>;
}

export const examinationDependencies = (
  { system, mesh, store, objects, federation }: Examiner,
  clock: Clock,
): ExaminationDependencies => ({
  system,
  mesh,
  clock,
  view: objects.view,
  register: {
    status: store.status,
    members: () => membersIn(store),
    wasRecovered: () => epochOf(store.view) !== foundingEpoch,
  },
  backup: () => backupProblemOf(objects.view, store.view, clock.wallMs()),
  losses: () => lossesExceedingCapacity(objects.view, store.view, federation),
  federation: () =>
    federationFindings(
      objects.view,
      store.view,
      federation.zones(),
      clock.monotonicMs(),
      clock.wallMs(),
    ),
  survival: async (isFresh) => {
    const maxAgeMs = isFresh ? FRESH_MS : PERIODIC_MS;
    const deps = { system, store, objects, mesh, federation, clock };
    const found = [survivalFindings(deps, maxAgeMs), imageFindings(deps, maxAgeMs)];
    return (await Promise.all(found)).flat();
  },
  isOnlyCopy: ({ namespace, claim }) => {
    const primary = primaryOf(store.view, namespace);
    const isCopied =
      replicatedClaim(primary, claim) !== undefined &&
      (primary!.zone !== ownZone(store.view) ||
        failoverOutlook(objects.view, store.view, namespace, primary!).copied.includes(claim));
    return (
      !isCopied && !isAuxiliaryClaim(objects.view.get('PersistentVolumeClaim', namespace, claim))
    );
  },
  records: store.view,
  rollbacks: () => pendingRollbacks(store.view),
  migrations: () => pendingMigrations(store.view, MIGRATIONS),
  openAccess: () => openAccessFindings(objects.view, store.view, clock.wallMs()),
  proxy: () => proxyReport(objects.view, store.view),
});
