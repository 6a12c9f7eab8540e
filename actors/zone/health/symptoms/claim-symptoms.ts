// Symptoms of PersistentVolumeClaims that cannot be bound, or whose volume is gone.

import type { Stored } from '../../../kinds/kinds.ts';
import type { Remedy } from '../../../objects/health/finding.ts';
import {
  LOCAL_CLASS,
  LOCAL_PROVISIONER,
  SELECTED_NODE,
  storageClassOf,
} from '../../../objects/storage/volume-claims.ts';
import { PROGRESS_MS } from './container-symptoms.ts';
import { createRemedy, deleteRemedy } from './remedies.ts';
import {
  APPLY_MS,
  createdMs,
  eventsAbout,
  MINUTE_MS,
  shortened,
  subjectOf,
  subjectText,
} from './symptom.ts';
import type { Observations, Problem } from './symptom.ts';

export function claimProblems(
  claim: Stored<'PersistentVolumeClaim'>,
  { view }: Observations,
): readonly Problem[] {
  const { phase = 'Pending' } = claim.status ?? {};
  if (phase === 'Bound' || claim.metadata.deletionTimestamp !== undefined) return [];
  const subject = subjectOf('PersistentVolumeClaim', claim);
  const unbound = (
    why: string,
    normalMs: number,
    remedies: readonly Remedy[],
  ): readonly Problem[] => [
    {
      rule: 'claim-unbound',
      impact: 'degraded',
      title: `${subjectText(subject)} has no volume`,
      why: shortened(why),
      remedies,
      sinceMs: createdMs(claim),
      normalUntilMs: createdMs(claim) + normalMs,
      afterMs: PROGRESS_MS,
    },
  ];
  if (phase === 'Lost') {
    const text =
      'Create that PersistentVolume again, or restore the claim from a backup with `skein restore`';
    return unbound(`its PersistentVolume ${claim.spec?.volumeName ?? ''} is gone`, 0, [{ text }]);
  }
  const className = storageClassOf(claim) ?? '';
  const storageClass = view.get('StorageClass', '', className);
  const recreate = (change: string): Remedy =>
    deleteRemedy(
      `The claim has no data yet. Delete it, and create it again with ${change}`,
      'Delete claim',
      subject,
    );
  if (className !== '' && storageClass === undefined) {
    const known = view
      .list('StorageClass')
      .map(({ metadata }) => metadata.name)
      .join(', ');
    const alias = { provisioner: LOCAL_PROVISIONER, volumeBindingMode: 'WaitForFirstConsumer' };
    const text = `Create the class ${className}, with volumes on the machines' own disks like those of ${LOCAL_CLASS}`;
    return unbound(`there is no StorageClass ${className}`, APPLY_MS, [
      createRemedy(
        text,
        'Create class',
        { kind: 'StorageClass', namespace: '', name: className },
        alias,
      ),
      recreate(`one of these classes: ${known}`),
    ]);
  }
  const [last] = eventsAbout(view, claim);
  const waitsForPod =
    storageClass?.volumeBindingMode === 'WaitForFirstConsumer' &&
    claim.metadata.annotations?.[SELECTED_NODE] === undefined;
  if (last === undefined || (waitsForPod && last.type !== 'Warning')) return [];
  const isExternal = last.reason === 'ExternalProvisioning';
  const why = isExternal
    ? `the provisioner ${storageClass?.provisioner ?? ''} has not created a volume`
    : (last.message ?? '');
  return unbound(why, last.type === 'Warning' ? APPLY_MS : MINUTE_MS, [
    ...(isExternal ? [{ text: 'Install or start that provisioner' }] : []),
    recreate('another class or size'),
  ]);
}
