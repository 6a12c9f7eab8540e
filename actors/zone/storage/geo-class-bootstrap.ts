// Creates the StorageClass `geo-replicated` once per zone, when the first node reports on its support for the class.

import type { StoreView } from '../../../consensus/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import type { Objects } from '../../objects/objects.ts';
import {
  GEO_CAPABLE,
  GEO_CLASS,
  GEO_MISSING_KEY,
  GEO_PROVISIONER,
} from '../../objects/storage/geo-volumes.ts';
import { bootstrapController, type BootstrapObject } from '../duties/bootstrap-controller.ts';
import { controllerDuty } from '../duties/controller-actor.ts';
import type { DutyDefinition } from '../duties/duty.ts';

export const geoClassBootstrap: BootstrapObject<'StorageClass'> = {
  duty: 'geo-replicated-class',
  key: '/skein/storage/geo-replicated-founded',
  kind: 'StorageClass',
  name: GEO_CLASS,
  object: () => ({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: GEO_CLASS },
    provisioner: GEO_PROVISIONER,
    reclaimPolicy: 'Delete',
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  }),
};

const hasReported = (node: KubernetesObject | undefined): boolean =>
  (node?.metadata?.labels?.[GEO_CAPABLE] ?? node?.metadata?.annotations?.[GEO_MISSING_KEY]) !==
  undefined;

export const geoClassDuty = (records: StoreView, objects: Objects): DutyDefinition => ({
  ...controllerDuty(bootstrapController(geoClassBootstrap, records), objects),
  need: {
    exists: () =>
      records.get(geoClassBootstrap.key) === undefined &&
      objects.view.list('Node').some(hasReported),
    watch: (changed) =>
      objects.view.watch(['Node', 'StorageClass'], ({ key, object, previous }) => {
        if (key.name === GEO_CLASS || (hasReported(object) && !hasReported(previous))) changed();
      }),
  },
});
