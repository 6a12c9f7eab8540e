// The fields of a StorageVersionMigration.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import type { Condition } from '../meta/conditions.ts';

/** Declared here because the published Kubernetes type declarations have only an older version. */
export interface StorageVersionMigration {
  readonly apiVersion?: 'storagemigration.k8s.io/v1';
  readonly kind?: 'StorageVersionMigration';
  metadata?: ObjectMeta;
  spec: { resource: { group?: string; resource: string } };
  status?: { conditions?: Condition[]; resourceVersion?: string };
}
