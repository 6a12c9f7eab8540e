// Plans an object that every namespace must have: it is created where missing, unless the namespace is being deleted.

import { atRevision } from '../../../../consensus/index.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import { NO_PLAN, type Moment, type Plan } from '../../duties/controller.ts';
import type { ObjectTypes } from '../../../kinds/kinds.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';

/** The plan that creates `given`; empty when the namespace is being deleted or does not exist. */
export function contentPlan<K extends 'ConfigMap' | 'ServiceAccount' | 'Service'>(
  view: ObjectView,
  kind: K,
  given: ObjectTypes[K],
  namespaceName: string,
  moment: Moment,
): Plan {
  const namespace = view.get('Namespace', '', namespaceName);
  if (namespace === undefined || namespace.metadata.deletionTimestamp !== undefined) {
    return NO_PLAN;
  }
  const made = { nowMs: moment.nowMs, uid: randomUuid(moment.random) };
  const prepared = prepareCreate(kind, given, made);
  if (!prepared.ok)
    throw new Error(`a default object of the namespace is not valid: ${prepared.message}`);
  const key = storeKey({ kind: 'Namespace', namespace: '', name: namespaceName });
  const to = Number(namespace.metadata.resourceVersion);
  return {
    writes: [{ type: 'create', kind, object: prepared.object }],
    also: { compare: [atRevision(key, to)], success: [] },
  };
}
