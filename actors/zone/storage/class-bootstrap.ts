// Creates the StorageClass `skein-local` once per zone.

import type { BootstrapObject } from '../duties/bootstrap-controller.ts';
import { LOCAL_CLASS, LOCAL_PROVISIONER } from '../../objects/storage/volume-claims.ts';
import { defaultClass } from './storage-classes.ts';

export const storageClassBootstrap: BootstrapObject<'StorageClass'> = {
  duty: 'storage-class',
  key: '/skein/storage/founded',
  kind: 'StorageClass',
  name: LOCAL_CLASS,
  object: (view) => ({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: {
      name: LOCAL_CLASS,
      annotations: {
        'storageclass.kubernetes.io/is-default-class': String(defaultClass(view) === undefined),
      },
    },
    provisioner: LOCAL_PROVISIONER,
    reclaimPolicy: 'Delete',
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  }),
};
