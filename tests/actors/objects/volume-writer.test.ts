// Which pods must never run twice because of what they write to.

import assert from 'node:assert/strict';
import type { PersistentVolumeSpec, Pod } from 'kubernetes-types/core/v1.d.ts';
import { withWriterMark } from '../../../actors/objects/pod-admission/volume-writer.ts';
import type { PodAdmissionContext } from '../../../actors/objects/pod-admission/pod-admission.ts';
import type { KindId } from '../../../actors/kinds/kinds.ts';

const MARK = 'skein.dev/single-writer';

/** The mark of a pod whose claim has this volume. */
function markOf(
  spec: PersistentVolumeSpec,
  { accessModes = ['ReadWriteOnce'], annotations = {}, said = {}, volumeName = 'pv' } = {},
): string | undefined {
  const storageClassName = 'disks';
  const objects: Partial<Record<KindId, object>> = {
    PersistentVolumeClaim: {
      metadata: { name: 'data' },
      spec: { accessModes, volumeName, storageClassName },
    },
    PersistentVolume: {
      metadata: { name: 'pv', annotations },
      spec: { ...spec, storageClassName },
    },
    StorageClass: { metadata: { name: 'disks' }, provisioner: 'kubernetes.io/no-provisioner' },
  };
  const get = (kind: KindId, _namespace: string, name: string) =>
    name === '' ? undefined : objects[kind];
  const view = {
    get,
    list: (kind: KindId) => [objects[kind]],
  } as unknown as PodAdmissionContext['view'];
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  const pod: Pod = {
    metadata: { name: 'a', annotations: said },
    spec: { containers: [], volumes },
  };
  return withWriterMark(pod, { view }).metadata?.annotations?.[MARK];
}

describe('pods that write to a volume', () => {
  const csi = { driver: 'disks.example.com', volumeHandle: 'v' };

  it('never run twice if other machines reach it, and must not write to it', () => {
    assert.equal(markOf({ csi }), 'true');
    assert.equal(markOf({ nfs: { server: 's', path: '/' } }), 'true');
    const annotations = { 'pv.kubernetes.io/provisioned-by': 'skein.dev/replicated' };
    assert.equal(markOf({ local: { path: '/copy' } }, { annotations }), 'true');
  });

  it('never run twice if they name a disk themselves, unless they only read it', () => {
    const admitting = { view: {} } as PodAdmissionContext;
    const marks = [false, true].map((readOnly) => {
      const iscsi = { targetPortal: 'a', iqn: 'iqn.2026-01.test:disks', lun: 1, readOnly };
      const spec = { containers: [], volumes: [{ name: 'data', iscsi }] };
      return withWriterMark<Pod>({ spec }, admitting).metadata?.annotations?.[MARK];
    });
    assert.deepEqual(marks, ['true', undefined]);
  });

  it('are classified by the volumes that their claim may get', () => {
    const open = { volumeName: '' };
    assert.equal(markOf({ local: { path: '/data' } }, open), undefined);
    assert.equal(markOf({ csi }, open), 'true');
  });

  it('may run twice if it is shared, or on one machine only, or if they say so', () => {
    assert.equal(markOf({ csi }, { accessModes: ['ReadWriteMany'] }), undefined);
    assert.equal(markOf({ local: { path: '/data' } }), undefined);
    assert.equal(markOf({ csi }, { said: { [MARK]: 'false' } }), 'false');
  });
});
