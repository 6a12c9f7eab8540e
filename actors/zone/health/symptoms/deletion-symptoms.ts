// The symptom of an object that was deleted and is held by a finalizer. Pods and namespaces have their own.

import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { claimNamesOf } from '../../../objects/storage/volume-claims.ts';
import { describeRemedy, patchRemedy } from './remedies.ts';
import { MINUTE_MS, shortened, subjectOf, subjectText } from './symptom.ts';
import type { Observations, Problem } from './symptom.ts';

export function deletionProblems(
  kind: string,
  object: KubernetesObject,
  { view }: Observations,
): readonly Problem[] {
  const { deletionTimestamp, finalizers = [] } = object.metadata ?? {};
  const sinceMs = parseTimestamp(deletionTimestamp);
  if (sinceMs === undefined || finalizers.length === 0 || ['Pod', 'Namespace'].includes(kind))
    return [];
  const subject = subjectOf(kind, object);
  const users = (kind === 'PersistentVolumeClaim' ? view.list('Pod', subject.namespace) : [])
    .filter((pod) => !isPodTerminal(pod) && claimNamesOf(pod).includes(subject.name))
    .map(({ metadata }) => metadata.name);
  const isUsed = users.length > 0;
  const volumeName = (object as Stored<'PersistentVolumeClaim'>).spec?.volumeName ?? '';
  const isErased =
    isUsed &&
    view.get('PersistentVolume', '', volumeName)?.spec?.persistentVolumeReclaimPolicy === 'Delete';
  const retain = patchRemedy(
    'To keep the data, retain its volume',
    'Retain volume',
    { kind: 'PersistentVolume', namespace: '', name: volumeName },
    { spec: { persistentVolumeReclaimPolicy: 'Retain' } },
  );
  return [
    {
      rule: 'stuck-terminating',
      impact: 'risk',
      title: `${subjectText(subject)} is being deleted`,
      why: shortened(
        isUsed
          ? `it is still used by pod ${users.join(', ')}${isErased ? ', and its volume is deleted when no pod uses it' : ''}`
          : `it waits for the finalizer ${finalizers.join(', ')}`,
      ),
      remedies: [
        ...(isErased ? [retain] : []),
        isUsed
          ? { text: 'Copy any data that you still need: the claim is deleted when these pods end' }
          : describeRemedy(
              'Start the controller of that finalizer. If it is gone, remove the finalizer',
              subject,
            ),
      ],
      sinceMs,
      normalUntilMs: sinceMs + (isUsed ? 1 : 2) * MINUTE_MS,
      afterMs: (isErased ? 5 : 60) * MINUTE_MS,
    },
  ];
}
