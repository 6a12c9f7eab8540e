// Creates the claims of generic ephemeral volumes: owned by their pod and deleted with it.

import { randomUuid } from '../../../runtime/index.ts';
import type { Controller, Moment, Plan } from '../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../duties/controller.ts';
import { isEnding } from '../../objects/finalizers.ts';
import type { ObjectView, ObjectWrite } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { claimNameOf } from '../../objects/storage/volume-claims.ts';
import { prepareCreate } from '../../kinds/write-preparation.ts';

const hasTemplates = ({ spec }: Stored<'Pod'>): boolean =>
  (spec?.volumes ?? []).some(({ ephemeral }) => ephemeral !== undefined);

function reconcilePod(view: ObjectView, key: string, { nowMs, random }: Moment): Plan {
  const { namespace, name } = parseWorkKey(key);
  const pod = view.get('Pod', namespace, name);
  if (pod === undefined || isEnding(pod)) return NO_PLAN;
  const writes: ObjectWrite[] = [];
  for (const volume of pod.spec?.volumes ?? []) {
    const template = volume.ephemeral?.volumeClaimTemplate;
    const claimName = claimNameOf(pod, volume) ?? '';
    // A claim with this name that belongs to somebody else is left alone; the pod's condition explains why it waits.
    if (template === undefined || view.get('PersistentVolumeClaim', namespace, claimName)) continue;
    const owner = { apiVersion: 'v1', kind: 'Pod', name, uid: pod.metadata.uid };
    const prepared = prepareCreate(
      'PersistentVolumeClaim',
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: {
          ...template.metadata,
          name: claimName,
          namespace,
          ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: true }],
        },
        spec: template.spec,
      },
      { nowMs, uid: randomUuid(random) },
    );
    if (!prepared.ok) {
      const note = { kind: 'Pod', about: pod, type: 'Warning', reason: 'FailedCreate' } as const;
      return { writes, notes: [{ ...note, message: prepared.message }] };
    }
    writes.push({ type: 'create', kind: 'PersistentVolumeClaim', object: prepared.object });
  }
  return { writes };
}

export const ephemeralClaims: Controller = {
  name: 'ephemeral-volume',
  writes: { PersistentVolumeClaim: ['create'] },
  kinds: ['Pod'],
  keysOf: ({ key, object }) =>
    object !== undefined && hasTemplates(object as Stored<'Pod'>)
      ? [workKey(key.namespace, key.name)]
      : [],
  *allKeys(view) {
    for (const { metadata } of view.podsMarked('volume-claims')) {
      yield workKey(metadata.namespace, metadata.name);
    }
  },
  reconcile: reconcilePod,
};
