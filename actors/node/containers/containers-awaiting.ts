// Retries the start of a pod as soon as a missing object that it refers to is created or changed.

import type { KindName } from '../../kinds/kinds.ts';
import type { ObjectChange } from '../../objects/objects.ts';
import type { ContainersState } from './containers-state.ts';
import { refersTo, startReferences } from './pod/pod-references.ts';
import { isRefused } from './pod/pod-state.ts';

/** Objects that the start of a pod may wait for. */
export const AWAITED_KINDS: readonly KindName[] = [
  'ConfigMap',
  'Secret',
  'ClusterTrustBundle',
  'PodCertificateRequest',
  'ServiceAccount',
  'PersistentVolumeClaim',
];

/** Pods that failed to start because of a missing object try again at once, without waiting for their back-off. */
export function awaitedChanged({ objects, pods }: ContainersState, { key }: ObjectChange): void {
  for (const [uid, { ref, lifecycle }] of pods) {
    if (!isRefused(lifecycle)) continue;
    const pod = objects.view.getByUid('Pod', uid);
    if (pod !== undefined && refersTo(pod, key, startReferences)) {
      ref.tell({ type: 'happened', event: { type: 'awaited-changed' } });
    }
  }
}
