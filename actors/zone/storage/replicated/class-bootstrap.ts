// Creates the StorageClass `replicated` once per zone.

import {
  REPLICATED_CLASS,
  REPLICATED_PROVISIONER,
} from '../../../objects/storage/replicated-volumes.ts';
import type { BootstrapObject } from '../../duties/bootstrap-controller.ts';

export const replicatedClassBootstrap: BootstrapObject<'StorageClass'> = {
  duty: 'replicated-class',
  key: '/skein/storage/replicated-founded',
  kind: 'StorageClass',
  name: REPLICATED_CLASS,
  object: () => ({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: REPLICATED_CLASS },
    provisioner: REPLICATED_PROVISIONER,
    reclaimPolicy: 'Delete',
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  }),
};
