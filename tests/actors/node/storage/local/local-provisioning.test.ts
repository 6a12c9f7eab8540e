// When a node deletes the data of a local volume.

import { deepEqual } from 'node:assert/strict';
import type { PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import { timestamp } from '../../../../../actors/kinds/meta/meta.ts';
import { stepForVolume } from '../../../../../actors/node/storage/local/local-provisioning.ts';
import {
  GEO_PROVISIONER,
  geoVolume,
  PREVIOUS_NODE,
  VACATED_NODE,
} from '../../../../../actors/objects/storage/geo-volumes.ts';
import { viewOf } from '../../../objects/view-of.ts';
import { asStored } from '../../../../stored-objects.ts';

const claimRef = { namespace: 'shop', name: 'data', uid: 'claim' };

const volumeWith = (reclaimPolicy: string): PersistentVolume =>
  geoVolume({
    id: 'v',
    node: 'one',
    storage: '1Gi',
    className: '',
    accessModes: [],
    reclaimPolicy,
    claimRef,
  });

function deletesData({ hasClaim = false, reclaimPolicy = 'Delete', isEnding = false }): boolean {
  const volume = volumeWith(reclaimPolicy);
  const metadata = { ...volume.metadata, ...(isEnding && { deletionTimestamp: timestamp(0) }) };
  const claim = { metadata: claimRef, spec: { volumeName: 'v' } };
  const view = viewOf(hasClaim ? [{ kind: 'PersistentVolumeClaim', object: claim }] : []);
  const step = stepForVolume(view, asStored({ ...volume, metadata }), 'one', GEO_PROVISIONER);
  return step?.type === 'remove' && !step.keepsData;
}

describe('the data of a local volume', () => {
  it('is deleted only once its claim is gone', () => {
    const cases = [{}, { hasClaim: true }, { hasClaim: true, isEnding: true }];
    deepEqual(cases.map(deletesData), [true, false, false]);
  });

  it("is deleted on a standby's former node only once that is vacated", () => {
    const stepWith = (mark: string) => {
      const { metadata, ...volume } = volumeWith('Delete');
      const annotations = { ...metadata?.annotations, [mark]: 'two' };
      const marked = { ...volume, metadata: { ...metadata, annotations } };
      return stepForVolume(viewOf([]), asStored(marked), 'two', GEO_PROVISIONER)?.type;
    };
    deepEqual([PREVIOUS_NODE, VACATED_NODE].map(stepWith), [undefined, 'vacate']);
  });

  it('is never deleted under the policy Retain', () => {
    const cases = [{ reclaimPolicy: 'Retain' }, { reclaimPolicy: 'Retain', isEnding: true }];
    deepEqual(cases.map(deletesData), [false, false]);
  });
});
