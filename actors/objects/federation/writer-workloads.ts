// Which workloads use geo-replicated claims, and whether their claims let them move or fail over. Pure.

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';
import { GEO_PROVISIONER } from '../storage/geo-volumes.ts';
import { storageClassOf } from '../storage/volume-claims.ts';
import type { PrimaryRecord } from './charter.ts';
import { templateClaims } from './template-claims.ts';
import { replicatedClaim } from './primary-record.ts';
import { goalClassOf } from '../storage/survival-goal.ts';

type View = Pick<ObjectView, 'get' | 'list'>;

const DEFAULT_MARK = 'storageclass.kubernetes.io/is-default-class';

export function hasGeoClass(view: View, claim: PersistentVolumeClaim): boolean {
  const named =
    claim.spec?.storageClassName === undefined ? goalClassOf(view, claim) : storageClassOf(claim);
  return view
    .list('StorageClass')
    .some(
      ({ metadata, provisioner }) =>
        provisioner === GEO_PROVISIONER &&
        (named === undefined
          ? metadata.annotations?.[DEFAULT_MARK] === 'true'
          : metadata.name === named),
    );
}

export interface GeoWorkload {
  readonly kind: 'StatefulSet' | 'Deployment';
  readonly name: string;
  /** How many geo-replicated claims its pods use. */
  readonly count: number;
  /** The names of those claims; of each template, only the first pod's. */
  readonly claims: readonly string[];
  /** Its claims and claim templates of other classes. */
  readonly others: readonly string[];
}

export function geoWorkloads(
  view: View,
  namespace: string,
  primary: PrimaryRecord | undefined,
): readonly GeoWorkload[] {
  const isGeo = (name: string, claim: PersistentVolumeClaim | undefined): boolean =>
    replicatedClaim(primary, name) !== undefined ||
    (claim !== undefined && hasGeoClass(view, claim));
  const describe = (
    kind: GeoWorkload['kind'],
    workload: Stored<'StatefulSet'> | Stored<'Deployment'>,
  ): GeoWorkload => {
    const { name } = workload.metadata;
    const {
      volumeClaimTemplates = [],
      replicas = 1,
      ordinals,
    } = (workload as Stored<'StatefulSet'>).spec ?? {};
    const claims = [
      ...templateClaims(workload).map((claim) => ({
        name: claim,
        first: claim,
        count: Number(isGeo(claim, view.get('PersistentVolumeClaim', namespace, claim))),
      })),
      ...volumeClaimTemplates.map((template) => {
        const first = `${template.metadata?.name}-${name}-${ordinals?.start ?? 0}`;
        const claim = view.get('PersistentVolumeClaim', namespace, first) ?? {
          ...template,
          metadata: { ...template.metadata, namespace },
        };
        const count = isGeo(first, claim) ? Math.max(1, replicas) : 0;
        return { name: template.metadata?.name ?? '', first, count };
      }),
    ];
    const others = claims.flatMap((claim) => (claim.count === 0 ? claim.name : []));
    const geo = claims.flatMap((claim) => (claim.count > 0 ? claim.first : []));
    const total = claims.reduce((sum, { count }) => sum + count, 0);
    return { kind, name, count: total, claims: geo, others };
  };
  return [
    ...view.list('StatefulSet', namespace).map((one) => describe('StatefulSet', one)),
    ...view.list('Deployment', namespace).map((one) => describe('Deployment', one)),
  ].filter(({ count }) => count > 0);
}

/** Why the workloads could not run in another zone; undefined if they could. */
export function moveObstacle(workloads: readonly GeoWorkload[]): string | undefined {
  const mixed = workloads.find(({ others }) => others.length > 0);
  return (
    mixed &&
    `${mixed.kind} ${mixed.name} also uses the claim ${mixed.others.join(', ')}, which is not geo-replicated`
  );
}

/** Why failover cannot be automatic; undefined if it can. */
export function failoverObstacle(
  workloads: readonly GeoWorkload[],
  voters: readonly string[],
): string | undefined {
  if (voters.length < 3) return 'it needs three voting zones, of which one may be a witness';
  const several = workloads.find(({ count }) => count > 1);
  return (
    moveObstacle(workloads) ??
    (several &&
      `${several.kind} ${several.name} uses ${several.count} claims, whose snapshots show different moments`)
  );
}
