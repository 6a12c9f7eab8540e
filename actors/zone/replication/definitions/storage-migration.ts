// Finds the remaining work of a StorageVersionMigration, and computes its final status. Pure.

import { isMigrated } from '../../../kinds/storagemigration/storage-version-migration.ts';
import { apiVersionOf } from '../../../kinds/kind-table.ts';
import { isCustom, type KindId, type KubernetesObject, type Stored } from '../../../kinds/kinds.ts';
import { withCondition, type Condition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import type { ServedKind } from '../../../kinds/served-kinds.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';

type Migration = Stored<'StorageVersionMigration'>;

/** How many objects are converted and written at once. */
const BATCH_LIMIT = 100;

export interface Batch {
  /** The objects' kind, in the storage version that they are migrated to. */
  readonly kind: ServedKind;
  readonly objects: readonly KubernetesObject[];
}

/** The first unfinished migration, by name. */
export const openMigration = (view: ObjectView): Migration | undefined =>
  view.list('StorageVersionMigration').find((migration) => !isMigrated(migration));

const kindOf = (view: ObjectView, { spec }: Migration): ServedKind | undefined => {
  const { group = '', resource } = spec.resource;
  const served = view
    .kinds()
    .all.find(({ names }) => names.group === group && names.plural === resource);
  return served && view.kinds().stored(served.id);
};

/**
 * The next objects in an older version; none when all are migrated. Returns an error message if migration is
 * impossible.
 */
export function nextBatch(view: ObjectView, migration: Migration): Batch | string {
  const kind = kindOf(view, migration);
  if (kind === undefined) return 'no such resource is served';
  // Built-in kinds have one version in the store.
  if (!isCustom(kind.id)) return { kind, objects: [] };
  const wanted = apiVersionOf(kind.names);
  const old = view.list(kind.id).filter(({ apiVersion }) => apiVersion !== wanted);
  return { kind, objects: old.slice(0, BATCH_LIMIT) };
}

/** Once all objects are in the storage version, the definition lists no other stored version. */
export function forgetVersions(view: ObjectView, kind: KindId): readonly ObjectWrite[] {
  const definition = isCustom(kind) ? view.get('CustomResourceDefinition', '', kind) : undefined;
  const storage = definition?.spec.versions.find((version) => version.storage)?.name;
  const { status } = definition ?? {};
  if (definition === undefined || storage === undefined || status === undefined) return [];
  if (status.storedVersions?.length === 1) return [];
  const object = { ...definition, status: { ...status, storedVersions: [storage] } };
  return [{ type: 'update', kind: 'CustomResourceDefinition', object }];
}

/** The migration with its updated status. */
export function withMigrationStatus(
  migration: Migration,
  type: 'Running' | 'Succeeded' | 'Failed',
  message: string,
  { nowMs, revision }: { readonly nowMs: number; readonly revision: number },
): ObjectWrite | undefined {
  const now = timestamp(nowMs);
  const condition = (of: Condition['type'], status: string): Condition => ({
    type: of,
    status,
    reason: `StorageVersionMigration${of === 'Running' ? 'InProgress' : of}`,
    message,
  });
  const before = migration.status?.conditions;
  const running = withCondition(
    before,
    condition('Running', type === 'Running' ? 'True' : 'False'),
    now,
  );
  const conditions =
    type === 'Running' ? running : withCondition(running, condition(type, 'True'), now);
  if (conditions === before) return undefined;
  const status = { conditions: [...conditions], resourceVersion: String(revision) };
  return {
    type: 'update',
    kind: 'StorageVersionMigration',
    object: { ...migration, status },
  };
}
