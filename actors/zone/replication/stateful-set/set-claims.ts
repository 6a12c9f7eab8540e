// The volume claims of a StatefulSet's pods: made with the pod, and kept or deleted by the set's retention policy.
//
//   whenScaled Delete     a pod that is scaled away owns its claims: they go after it
//   whenDeleted Delete    the set owns the claims of the others: they go after it
//   Retain                nobody owns them

import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import type { OwnerReference } from 'kubernetes-types/meta/v1.d.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { Moment } from '../../duties/controller.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { claimName } from './set-member.ts';

function claimsOf(
  view: ObjectView,
  set: StatefulSet,
  pod: string,
): readonly {
  readonly template: PersistentVolumeClaim;
  readonly name: string;
  readonly claim: Stored<'PersistentVolumeClaim'> | undefined;
}[] {
  const namespace = set.metadata?.namespace ?? 'default';
  return (set.spec?.volumeClaimTemplates ?? []).map((template) => {
    const name = claimName(template.metadata?.name ?? '', pod);
    return { template, name, claim: view.get('PersistentVolumeClaim', namespace, name) };
  });
}

/** Whether an old claim for this pod is still being deleted, so that the pod must wait for a new one. */
export const isClaimEnding = (view: ObjectView, set: Stored<'StatefulSet'>, pod: string): boolean =>
  claimsOf(view, set, pod).some(({ claim }) => claim?.metadata.deletionTimestamp !== undefined);

/** The owner that the claims of a pod should have. */
function ownerOf(set: StatefulSet, pod: Pod, isCondemned: boolean): OwnerReference | undefined {
  const { whenScaled, whenDeleted } = set.spec?.persistentVolumeClaimRetentionPolicy ?? {};
  if (isCondemned && whenScaled === 'Delete') {
    const { name = '', uid = '' } = pod.metadata ?? {};
    return { apiVersion: 'v1', kind: 'Pod', name, uid };
  }
  return whenDeleted === 'Delete' ? controllerReference('StatefulSet', set) : undefined;
}

/** Creates the missing claims of a pod, unless it is being deleted, and sets the right owner on the others. */
export function claimWrites(
  view: ObjectView,
  set: StatefulSet,
  pod: Pod,
  isCondemned: boolean,
  moment: Moment,
): readonly ObjectWrite[] {
  const owner = ownerOf(set, pod, isCondemned);
  const isOurs = ({ kind, uid, name }: OwnerReference): boolean =>
    uid === set.metadata?.uid || (kind === 'Pod' && name === pod.metadata?.name);
  return claimsOf(view, set, pod.metadata?.name ?? '').flatMap(
    ({ template, name, claim }): readonly ObjectWrite[] => {
      if (claim === undefined) {
        if (isCondemned) return [];
        const object = newClaim(set, template, name, owner, moment);
        return [{ type: 'create', kind: 'PersistentVolumeClaim', object }];
      }
      const references = claim.metadata.ownerReferences ?? [];
      const others = references.filter((reference) => !isOurs(reference));
      // If another controller owns the claim, the claim is deleted together with that owner.
      const isControlled = others.some(({ controller }) => controller === true);
      const ownerReferences = owner === undefined || isControlled ? others : [...others, owner];
      if (sameJson(references, ownerReferences)) return [];
      const object = { ...claim, metadata: { ...claim.metadata, ownerReferences } };
      return [{ type: 'update', kind: 'PersistentVolumeClaim', object }];
    },
  );
}

export function newClaim(
  set: StatefulSet,
  template: PersistentVolumeClaim,
  name: string,
  owner: OwnerReference | undefined,
  moment: Moment,
): PersistentVolumeClaim {
  return {
    ...template,
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      ...template.metadata,
      name,
      namespace: set.metadata?.namespace ?? 'default',
      uid: randomUuid(moment.random),
      creationTimestamp: timestamp(moment.nowMs),
      labels: { ...template.metadata?.labels, ...set.spec?.selector.matchLabels },
      ...(owner === undefined ? {} : { ownerReferences: [owner] }),
    },
    status: { phase: 'Pending' },
  };
}
