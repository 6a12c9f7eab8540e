// The controller that binds claims to volumes and protects both from deletion while they are in use.

import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import type { Store } from '../../../consensus/index.ts';
import { NO_PLAN, type Controller } from '../duties/controller.ts';
import { isEnding } from '../../objects/finalizers.ts';
import type { KubernetesObject, Stored } from '../../kinds/kinds.ts';
import type { ObjectChange, ObjectView } from '../../objects/objects.ts';
import { claimNamesOf, nodeOfLocalVolume } from '../../objects/storage/volume-claims.ts';
import { templateClaims } from '../../objects/federation/template-claims.ts';
import { watchClaimRecords } from '../../objects/federation/volume-reports.ts';
import { reconcileClaim } from './claim-reconciliation.ts';
import { reconcileVolume } from './volume-reconciliation.ts';
import { expandedTemplates } from '../../kinds/apps/claim-growth.ts';

type WorkKind = 'PersistentVolume' | 'PersistentVolumeClaim';

/** The key is KIND/NAMESPACE/NAME. */
const keyOf = (kind: WorkKind, namespace = '', name = ''): string => `${kind}/${namespace}/${name}`;

const own = (kind: WorkKind, { metadata }: KubernetesObject): string =>
  keyOf(kind, metadata?.namespace, metadata?.name);

/** Claims that a new volume, class or default may help. */
const waiting = (view: ObjectView, namespace?: string): readonly string[] =>
  view
    .list('PersistentVolumeClaim', namespace)
    .filter(({ status }) => status?.phase !== 'Bound')
    .map((claim) => own('PersistentVolumeClaim', claim));

function keysOf(
  { kind, key, object, previous }: ObjectChange,
  view: ObjectView,
): readonly string[] {
  switch (kind) {
    case 'PersistentVolumeClaim': {
      const claim = (object ?? previous) as Stored<'PersistentVolumeClaim'>;
      const volume = claim.spec?.volumeName ?? '';
      return [
        keyOf(kind, key.namespace, key.name),
        ...(volume === '' ? [] : [keyOf('PersistentVolume', '', volume)]),
      ];
    }
    case 'PersistentVolume': {
      const ref = ((object ?? previous) as Stored<'PersistentVolume'>).spec?.claimRef;
      const claims =
        ref === undefined
          ? waiting(view)
          : [keyOf('PersistentVolumeClaim', ref.namespace, ref.name)];
      return [keyOf(kind, '', key.name), ...claims];
    }
    case 'StorageClass':
      return waiting(view);
    case 'Deployment':
      // The claims that a Deployment mounts are affected, because Deployments decide which zone provides a claim's
      // volume.
      return [object, previous]
        .flatMap((one) => (one === undefined ? [] : templateClaims(one)))
        .map((name) => keyOf('PersistentVolumeClaim', key.namespace, name));
    case 'StatefulSet': {
      const isChanged = object?.metadata?.generation !== previous?.metadata?.generation;
      const hasGrown = isChanged && expandedTemplates((object ?? {}) as StatefulSet).length > 0;
      const claims = hasGrown ? view.list('PersistentVolumeClaim', key.namespace) : [];
      return claims.map((claim) => own('PersistentVolumeClaim', claim));
    }
    case 'Pod':
      if (object === undefined) return endingClaims(previous as Stored<'Pod'>, view);
      return previous === undefined ? claimsOfPinnedPod(object as Stored<'Pod'>) : [];
    default:
      // Nodes matter only when they are deleted, because of the volumes that are lost with them.
      return object === undefined
        ? view
            .list('PersistentVolume')
            .filter((volume) => nodeOfLocalVolume(volume) === key.name)
            .map((volume) => own('PersistentVolume', volume))
        : [];
  }
}

const claimsOfPinnedPod = (pod: Stored<'Pod'>): readonly string[] =>
  pod.spec?.nodeName === undefined
    ? []
    : claimNamesOf(pod).map((name) => keyOf('PersistentVolumeClaim', pod.metadata.namespace, name));

/** The claims whose deletion waited for this pod. */
const endingClaims = (pod: Stored<'Pod'>, view: ObjectView): readonly string[] =>
  claimNamesOf(pod).flatMap((name) => {
    const claim = view.get('PersistentVolumeClaim', pod.metadata.namespace, name);
    return claim !== undefined && isEnding(claim) ? [own('PersistentVolumeClaim', claim)] : [];
  });

export const volumeBinder = (store: Pick<Store, 'view' | 'watch'>): Controller => ({
  name: 'persistent-volume',
  writes: { PersistentVolumeClaim: ['update', 'delete'], PersistentVolume: ['update', 'delete'] },
  kinds: [
    'PersistentVolumeClaim',
    'PersistentVolume',
    'StorageClass',
    'Pod',
    'Node',
    'Deployment',
    'StatefulSet',
  ],
  keysOf,
  watchRecords: (view, concerned) =>
    watchClaimRecords(store, (namespace) => concerned(waiting(view, namespace))),
  allKeys: (view) => [
    ...view.list('PersistentVolumeClaim').map((claim) => own('PersistentVolumeClaim', claim)),
    ...view.list('PersistentVolume').map((volume) => own('PersistentVolume', volume)),
  ],
  reconcile: (view, key, moment) => {
    const [kind, namespace, name] = key.split('/') as [WorkKind, string, string];
    if (kind === 'PersistentVolume') {
      const volume = view.get(kind, '', name);
      return volume === undefined ? NO_PLAN : reconcileVolume(view, volume, moment);
    }
    const claim = view.get(kind, namespace, name);
    return claim === undefined ? NO_PLAN : reconcileClaim(view, store.view, claim, moment);
  },
});
