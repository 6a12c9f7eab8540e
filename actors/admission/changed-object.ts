// Prepares an object again after webhooks or policies have mutated it, by all rules of its kind.

import type { PartName, Requester, StatusSubresource } from '../kinds/kind-definition.ts';
import type { KindId, KubernetesObject } from '../kinds/kinds.ts';
import { parseTimestamp } from '../kinds/meta/meta.ts';
import type { Prepared } from '../kinds/object-reading.ts';
import type { ServedKind } from '../kinds/served-kinds.ts';
import { prepareCreateOf, prepareUpdateOf } from '../kinds/write-preparation.ts';

export interface Change {
  readonly changed: KubernetesObject;
  /** The stored object; undefined if the object is being created. */
  readonly old: KubernetesObject | undefined;
  /** The subresource that is written; undefined if the whole object is written. */
  readonly part?: PartName | StatusSubresource | undefined;
  readonly user: Requester;
  readonly nowMs: number;
}

/** The object keeps its field managers, so fields that mutations added have no owner. */
export function prepareMutated(
  { stored }: ServedKind,
  { changed, old, part, user, nowMs }: Change,
): Prepared<KindId> {
  if (old === undefined) {
    const { uid = '', creationTimestamp } = changed.metadata ?? {};
    const creation = { nowMs: parseTimestamp(creationTimestamp) ?? nowMs, uid, user };
    return prepareCreateOf<KindId>(stored, changed, creation, 'Ignore');
  }
  return prepareUpdateOf<KindId>(stored, old, changed, part, 'Ignore', nowMs);
}
